using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Networking.Ports;

/// <summary>Forwards TCP connections. Half-closed connections and resets are passed on as such.</summary>
internal sealed class StreamProxy(Socket listener, NetworkNamespace host, TimeProvider time, ILogger logger)
    : PortProxy(listener, host, time, logger)
{
    /// <summary>Maximum number of connections. Other clients wait in the listener's queue.</summary>
    private const int MaxConnections = 4096;

    /// <summary>
    /// A container that has just started may not listen yet. The client is already connected to the proxy and cannot
    /// retry, so the proxy does it.
    /// </summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromMilliseconds(500),
        RetryDelay = TimeSpan.FromMilliseconds(20);
    private readonly SemaphoreSlim _free = new(MaxConnections);

    protected override async Task ServeAsync()
    {
        while (true)
        {
            await _free.WaitAsync(Ending);
            try
            {
                _ = ForwardAsync(await Listener.AcceptAsync(Ending));
            }
            catch
            {
                _free.Release();
                throw;
            }
        }
    }

    private async Task ForwardAsync(Socket client)
    {
        try
        {
            await StreamRelay.RunAsync(client, ConnectAsync, Ending);
        }
        finally
        {
            _free.Release();
        }
    }

    private Task<Socket> ConnectAsync(CancellationToken cancellation)
    {
        var retry = new Retry(Time, RetryDelay, e => e is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
        {
            Limit = ConnectTimeout,
        };
        return retry.RunAsync(() => ConnectAsync(SocketType.Stream, ProtocolType.Tcp, cancellation), cancellation);
    }
}
