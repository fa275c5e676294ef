using System.Net;
using System.Net.Sockets;

namespace Swarm.Linux;

/// <summary>
/// Connects to a host by trying its addresses side by side (RFC 8305). .NET waits for each until the kernel gives up, so one address that
/// leads nowhere would make the host unreachable.
/// </summary>
public static class TcpDialer
{
    /// <summary>The head start of each attempt (RFC 8305, section 5).</summary>
    private static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>For <see cref="SocketsHttpHandler.ConnectCallback"/>.</summary>
    public static async ValueTask<Stream> OpenAsync(SocketsHttpConnectionContext context, CancellationToken cancellation) =>
        new NetworkStream(await ConnectAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, cancellation), ownsSocket: true);

    /// <exception cref="SocketException">The name is unknown, or no address accepts.</exception>
    public static async Task<Socket> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        if (IPAddress.TryParse(host, out var address))
        {
            return await AttemptAsync(address, port, cancellation);
        }

        return await ConnectAsync(await HostNames.ResolveAsync(host, cancellation), port, cancellation);
    }

    /// <param name="addresses">In the order of preference.</param>
    /// <exception cref="SocketException">No address accepts. It is the error of the last one.</exception>
    public static async Task<Socket> ConnectAsync(IEnumerable<IPAddress> addresses, int port, CancellationToken cancellation)
    {
        var waiting = new Queue<IPAddress>(Alternating(addresses));
        using var losers = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<Task<Socket>> attempts = [];
        try
        {
            while (waiting.Count + attempts.Count > 0)
            {
                if (waiting.TryDequeue(out var next))
                {
                    attempts.Add(AttemptAsync(next, port, losers.Token));
                }

                var headStart = Task.Delay(waiting.Count > 0 ? AttemptDelay : Timeout.InfiniteTimeSpan, TimeProvider.System, losers.Token);
                await Task.WhenAny([.. attempts, headStart]);
                cancellation.ThrowIfCancellationRequested();
                if (attempts.Find(attempt => attempt.IsCompleted) is { } ended)
                {
                    attempts.Remove(ended);
                    if (ended.IsCompletedSuccessfully || waiting.Count + attempts.Count == 0)
                    {
                        return await ended;
                    }
                }
            }

            throw new SocketException((int)SocketError.NoData);
        }
        finally
        {
            await losers.CancelAsync();
            await CloseAsync(attempts);
        }
    }

    /// <summary>Takes the families in turns, so that the dead addresses of one delay the other only once.</summary>
    private static IEnumerable<IPAddress> Alternating(IEnumerable<IPAddress> addresses) =>
        addresses
            .GroupBy(address => address.AddressFamily)
            .SelectMany(family => family.Index())
            .OrderBy(one => one.Index)
            .Select(one => one.Item);

    private static async Task<Socket> AttemptAsync(IPAddress address, int port, CancellationToken cancellation)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(address, port, cancellation);

            // HttpClient reads this later, and lets a SocketException escape if the peer has reset the connection. The socket caches it.
            _ = socket.RemoteEndPoint;
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>An attempt may have succeeded before it was cancelled.</summary>
    private static async Task CloseAsync(List<Task<Socket>> attempts)
    {
        await Task.WhenAll(attempts.Cast<Task>()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var attempt in attempts.Where(attempt => attempt.IsCompletedSuccessfully))
        {
            (await attempt).Dispose();
        }
    }
}
