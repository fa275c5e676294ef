using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Swarm.Linux;
using Swarm.Networking.Sandboxes;

namespace Swarm.Networking.Dns;

/// <summary>
/// Forwards queries to the upstream servers of a container, one server after the other. Each query has its own socket.
/// </summary>
/// <param name="inside">The container's namespace.</param>
/// <param name="outside">The host's namespace.</param>
internal sealed class Upstream(ResolverSettings settings, NetworkNamespace inside, NetworkNamespace outside, TimeProvider time)
{
    /// <summary>Maximum number of concurrent queries of one container. Others fail.</summary>
    private const int MaxQueries = 256;

    private const int Port = 53,
        LargestDatagram = 4096;

    /// <summary>Timeout per server if there are several. Clients repeat their query after 5 s.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly (IPAddress Server, NetworkNamespace From)[] _servers =
    [
        .. settings.Servers.Select(server => (server, inside)),
        .. settings.HostServers.Select(server => (server, outside)),
    ];

    private int _queries;

    /// <returns>`null` if no server answers.</returns>
    public async Task<byte[]?> AskAsync(DnsQuery query, bool stream, CancellationToken cancellation)
    {
        if (Interlocked.Increment(ref _queries) > MaxQueries)
        {
            Interlocked.Decrement(ref _queries);
            return null;
        }

        try
        {
            byte[]? last = null;
            foreach (var (server, from) in _servers)
            {
                var answer = await AskOneAsync(server, from, query, stream, cancellation);
                if (answer is not null && (DnsCode)(answer[3] & 0x0f) is not (DnsCode.ServerFailure or DnsCode.Refused))
                {
                    return answer;
                }

                last = answer ?? last;
            }

            return last;
        }
        finally
        {
            Interlocked.Decrement(ref _queries);
        }
    }

    private async Task<byte[]?> AskOneAsync(
        IPAddress server,
        NetworkNamespace from,
        DnsQuery query,
        bool stream,
        CancellationToken cancellation
    )
    {
        using var deadline = new CancellationTokenSource(_servers.Length == 1 ? Timeout * 2 : Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        try
        {
            using var socket = from.Run(() =>
                new Socket(
                    server.AddressFamily,
                    stream ? SocketType.Stream : SocketType.Dgram,
                    stream ? ProtocolType.Tcp : ProtocolType.Udp
                )
            );
            await socket.ConnectAsync(new IPEndPoint(server, Port), either.Token);

            // With a new random id, a forged answer has to guess both the id and the port.
            var copy = query.Message.ToArray();
            RandomNumberGenerator.Fill(copy.AsSpan(0, 2));
            var answer = stream ? await AskByStreamAsync(socket, copy, either.Token) : await AskByDatagramAsync(socket, copy, either.Token);
            if (!stream && answer.Length > LargestDatagram)
            {
                return query.TruncatedAnswer();
            }

            query.Message.Span[..2].CopyTo(answer);
            return answer;
        }
        catch (Exception error) when (error is SocketException or IOException or ObjectDisposedException)
        {
            return null; // the next server may answer
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    private static async Task<byte[]> AskByDatagramAsync(Socket socket, byte[] query, CancellationToken cancellation)
    {
        await socket.SendAsync(query, cancellation);
        var buffer = new byte[LargestDatagram + 1]; // the last byte reveals that the kernel cut the answer off
        while (true)
        {
            var count = await socket.ReceiveAsync(buffer, cancellation);
            if (IsAnswer(buffer.AsSpan(0, count), query))
            {
                return buffer[..count];
            }
        }
    }

    private static async Task<byte[]> AskByStreamAsync(Socket socket, byte[] query, CancellationToken cancellation)
    {
        await using var connection = new NetworkStream(socket);
        await DnsStream.WriteAsync(connection, query, cancellation);
        var answer = await DnsStream.ReadAsync(connection, cancellation);
        return answer is not null && IsAnswer(answer, query) ? answer : throw new IOException("the server answered another query");
    }

    private static bool IsAnswer(ReadOnlySpan<byte> answer, ReadOnlySpan<byte> query) =>
        answer.Length >= DnsQuery.HeaderBytes
        && BinaryPrimitives.ReadUInt16BigEndian(answer) == BinaryPrimitives.ReadUInt16BigEndian(query)
        && (answer[2] & 0x80) != 0;
}
