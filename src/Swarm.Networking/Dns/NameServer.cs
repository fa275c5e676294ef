using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Security.Strangers;

namespace Swarm.Networking.Dns;

/// <summary>
/// Serves DNS at 127.0.0.11 in one container. Its sockets belong to the container's namespace, but it runs in the
/// daemon and restarts with it (decision 0025).
/// </summary>
internal sealed partial class NameServer : IAsyncDisposable
{
    /// <summary>Maximum number of concurrent TCP connections. Others are closed.</summary>
    private const int MaxConnections = 64;

    private const int MaxQueryBytes = 1500;

    /// <summary>The memory of a query with its answer: over TCP, where each may have 64 KiB, and over UDP.</summary>
    private const int ConnectionBytes = 128 << 10,
        DatagramBytes = 8 << 10;

    public static readonly IPAddress Address = new([127, 0, 0, 11]);

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(10);

    private readonly NetworkNamespace _ns;
    private readonly Socket _datagrams;
    private readonly Socket _listener;
    private readonly NameResolver _resolver;
    private readonly Func<long, Action, IDisposable> _enter;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _ended = new();
    private readonly Task _loops;
    private int _connections;

    private NameServer(
        NetworkNamespace ns,
        Socket datagrams,
        Socket listener,
        NameResolver resolver,
        Func<long, Action, IDisposable> enter,
        TimeProvider time,
        ILogger logger
    )
    {
        (_ns, _datagrams, _listener, _resolver, _enter, _time, _logger) = (ns, datagrams, listener, resolver, enter, time, logger);
        _loops = Task.WhenAll(ServeDatagramsAsync(), ServeConnectionsAsync());
    }

    /// <param name="enter">Adds a query to this container's <see cref="FairShare"/> of the node's memory.</param>
    /// <exception cref="IOException">The kernel refuses a socket or the redirect rule.</exception>
    public static NameServer Start(
        string namespacePath,
        Func<NetworkNamespace, NameResolver> resolver,
        Func<long, Action, IDisposable> enter,
        TimeProvider time,
        ILogger logger
    )
    {
        const int backlog = 16;
        var ns = NetworkNamespace.Open(namespacePath);
        try
        {
            var (datagrams, listener) = ns.Run(() =>
            {
                var udp = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
                var tcp = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                try
                {
                    udp.Bind(new IPEndPoint(Address, 0));
                    tcp.Bind(new IPEndPoint(Address, 0));
                    tcp.Listen(backlog);
                    PortRedirect.Set(Address, ((IPEndPoint)udp.LocalEndPoint!).Port, ((IPEndPoint)tcp.LocalEndPoint!).Port);
                    return (udp, tcp);
                }
                catch
                {
                    udp.Dispose();
                    tcp.Dispose();
                    throw;
                }
            });
            return new NameServer(ns, datagrams, listener, resolver(ns), enter, time, logger);
        }
        catch
        {
            ns.Dispose();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        // The sockets and the handle keep the namespace alive, so they are closed before the first await.
        _datagrams.Dispose();
        _listener.Dispose();
        _ns.Dispose();
        await _ended.CancelAsync();
        await _loops;
        _ended.Dispose();
    }

    private async Task ServeDatagramsAsync()
    {
        var buffer = new byte[MaxQueryBytes];
        var anyClient = new IPEndPoint(IPAddress.Any, 0);
        while (!_ended.IsCancellationRequested)
        {
            try
            {
                var received = await _datagrams.ReceiveFromAsync(buffer, SocketFlags.None, anyClient, _ended.Token);
                _ = AnswerDatagramAsync(buffer.AsSpan(0, received.ReceivedBytes).ToArray(), received.RemoteEndPoint);
            }
            catch (Exception error) when (IsEnd(error))
            {
                return;
            }
            catch (SocketException error)
            {
                LogFailed(_logger, error.Message);
            }
        }
    }

    private async Task AnswerDatagramAsync(byte[] query, EndPoint client)
    {
        // An eviction may come after the answer, so this source is never disposed.
        var stop = new CancellationTokenSource();
        try
        {
            await using var ending = _ended.Token.Register(stop.Cancel);
            using var place = _enter(DatagramBytes, stop.Cancel);
            if (await _resolver.AnswerAsync(query, stream: false, stop.Token) is { } answer)
            {
                await _datagrams.SendToAsync(answer, SocketFlags.None, client, stop.Token);
            }
        }
        catch (Exception error) when (IsEnd(error))
        {
            // The container's network is being taken down, or it has too many open queries.
        }
        catch (Exception error) when (error is SocketException or IOException)
        {
            LogFailed(_logger, error.Message);
        }
    }

    private async Task ServeConnectionsAsync()
    {
        while (!_ended.IsCancellationRequested)
        {
            try
            {
                _ = ServeConnectionAsync(await _listener.AcceptAsync(_ended.Token));
            }
            catch (Exception error) when (IsEnd(error))
            {
                return;
            }
            catch (SocketException error)
            {
                LogFailed(_logger, error.Message);
            }
        }
    }

    private async Task ServeConnectionAsync(Socket socket)
    {
        await using var connection = new NetworkStream(socket, ownsSocket: true);
        try
        {
            if (Interlocked.Increment(ref _connections) > MaxConnections)
            {
                return;
            }

            using var place = _enter(ConnectionBytes, socket.Dispose);
            while (true)
            {
                using var idle = new CancellationTokenSource(IdleTimeout, _time);
                using var either = CancellationTokenSource.CreateLinkedTokenSource(idle.Token, _ended.Token);
                if (
                    await DnsStream.ReadAsync(connection, either.Token) is not { } query
                    || await _resolver.AnswerAsync(query, stream: true, either.Token) is not { } answer
                )
                {
                    return;
                }

                await DnsStream.WriteAsync(connection, answer, either.Token);
            }
        }
        catch (Exception error) when (error is OperationCanceledException or IOException or SocketException or ObjectDisposedException)
        {
            // The client is idle or gone, or the server ends. The connection is closed in any case.
        }
        finally
        {
            Interlocked.Decrement(ref _connections);
        }
    }

    private static bool IsEnd(Exception error) =>
        error is OperationCanceledException or ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted };

    [LoggerMessage(7110, LogLevel.Warning, "Could not answer a DNS query: {Reason}")]
    private static partial void LogFailed(ILogger logger, string reason);
}
