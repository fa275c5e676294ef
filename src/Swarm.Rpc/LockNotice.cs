using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Swarm.Linux;

namespace Swarm.Rpc;

/// <summary>
/// Sends one line to each client of the port of a locked manager, which has no key for TLS. The line proves nothing, so it may only
/// choose advice. Nothing is read and no connection is kept, so strangers need no guard. Calls fail in their handshake.
/// </summary>
public sealed class LockNotice : IAsyncDisposable
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(2),
        PauseAfterFailure = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Socket _listener;
    private readonly Task _serving;

    /// <exception cref="SocketException">The address is in use or does not belong to this host.</exception>
    public LockNotice(IPEndPoint listen, string nodeId, TimeProvider time)
    {
        _listener = SocketTransportOptions.CreateDefaultBoundListenSocket(listen);
        _listener.Listen();
        _serving = Task.Run(() => ServeAsync(LineOf(nodeId), time));
    }

    internal EndPoint Endpoint => _listener.LocalEndPoint!;

    /// <summary>Returns whether this node says at that host:port that it is locked.</summary>
    public static async Task<bool> IsAtAsync(string address, string nodeId, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(AnswerTimeout);
        try
        {
            var (peer, expected) = (new Uri("tcp://" + address), LineOf(nodeId));
            await using var stream = new NetworkStream(
                await TcpDialer.ConnectAsync(peer.IdnHost, peer.Port, limit.Token),
                ownsSocket: true
            );
            var line = new byte[expected.Length];
            await stream.ReadExactlyAsync(line, limit.Token);
            return line.SequenceEqual(expected);
        }
        catch (Exception error) when (error is SocketException or IOException or OperationCanceledException or UriFormatException)
        {
            cancellation.ThrowIfCancellationRequested();
            return false;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _serving;
        _listener.Dispose();
        _stopping.Dispose();
    }

    private static byte[] LineOf(string nodeId) => Encoding.UTF8.GetBytes($"swarm node {nodeId} is locked\n");

    private async Task ServeAsync(byte[] line, TimeProvider time)
    {
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                using var caller = await _listener.AcceptAsync(_stopping.Token);
                await caller.SendAsync(line, _stopping.Token);
            }
            catch (SocketException)
            {
                // The caller has left, or this process is out of descriptors. Neither concerns later callers.
                await Task.Delay(PauseAfterFailure, time);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }
}
