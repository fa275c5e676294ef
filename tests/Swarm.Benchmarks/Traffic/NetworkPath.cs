using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Swarm.Linux;

namespace Swarm.Benchmarks.Traffic;

/// <summary>Measures TCP from the network namespace of one process to that of another.</summary>
/// <param name="target">What the client connects to.</param>
internal sealed class NetworkPath(int clientPid, int serverPid, IPEndPoint target)
{
    /// <summary>The port on which the server listens.</summary>
    public const int Port = 5001;

    private const int WriteBytes = 128 << 10;
    private static readonly TimeSpan StreamTime = TimeSpan.FromMilliseconds(250),
        PingTime = TimeSpan.FromMilliseconds(100),
        PingInterval = TimeSpan.FromMilliseconds(2),
        ConnectLimit = TimeSpan.FromSeconds(10);

    /// <summary>Returns the rate of a short stream in Gbit/s.</summary>
    /// <exception cref="OperationCanceledException">The path carries nothing.</exception>
    public async Task<double> StreamAsync()
    {
        using var listener = Listen();
        var (sender, receiver) = await ConnectAsync(listener);
        using (sender)
        using (receiver)
        {
            return await StreamAsync(sender, receiver, StreamTime);
        }
    }

    /// <exception cref="OperationCanceledException">The path carries nothing.</exception>
    public async Task MeasureRoundTripsAsync(string what, string subject, Results results)
    {
        using var listener = Listen();
        var (asker, echo) = await ConnectAsync(listener);
        var (sender, receiver) = await ConnectAsync(listener);
        using (asker)
        using (echo)
        using (sender)
        using (receiver)
        {
            var echoing = OnThreadAsync(() => Echo(echo));
            results.Add($"{what}: round trip, idle", [Ping(asker)], "ms", subject);
            var streaming = StreamAsync(sender, receiver, PingTime);
            results.Add($"{what}: round trip beside a stream", [Ping(asker)], "ms", subject);
            asker.Shutdown(SocketShutdown.Send);
            await Task.WhenAll(echoing, streaming);
        }
    }

    private static async Task<double> StreamAsync(Socket sender, Socket receiver, TimeSpan time) =>
        (await Task.WhenAll(OnThreadAsync(() => Receive(receiver)), OnThreadAsync(() => Send(sender, time))))[0];

    private static async Task<double> OnThreadAsync(Func<double> work) => (await Bench.OnThreadsAsync(1, _ => work()))[0];

    private static Socket Open(int pid)
    {
        using var space = NetworkNamespace.Open($"/proc/{pid}/ns/net");
        return space.Run(() => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true });
    }

    /// <summary>Returns the median of the round trips in milliseconds.</summary>
    private static double Ping(Socket socket)
    {
        var (message, trips) = (new byte[1], new List<double>());
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < PingTime; Thread.Sleep(PingInterval))
        {
            var start = Stopwatch.GetTimestamp();
            socket.Send(message);
            socket.Receive(message);
            trips.Add(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
        }

        return trips.Order().ElementAt(trips.Count / 2);
    }

    private static double Echo(Socket socket)
    {
        var (message, count) = (new byte[1], 0);
        while (socket.Receive(message) > 0)
        {
            count += socket.Send(message);
        }

        return count;
    }

    private static double Send(Socket socket, TimeSpan time)
    {
        var (buffer, bytes) = (new byte[WriteBytes], 0L);
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < time; )
        {
            bytes += socket.Send(buffer);
        }

        socket.Shutdown(SocketShutdown.Send);
        return bytes;
    }

    /// <summary>Returns the rate in Gbit/s.</summary>
    private static double Receive(Socket socket)
    {
        var (buffer, bytes, watch) = (new byte[WriteBytes], 0L, Stopwatch.StartNew());
        while (socket.Receive(buffer) is > 0 and var count)
        {
            bytes += count;
        }

        return bytes * 8 / watch.Elapsed.TotalSeconds / 1e9;
    }

    private Socket Listen()
    {
        var listener = Open(serverPid);
        listener.Bind(new IPEndPoint(IPAddress.Any, Port));
        listener.Listen();
        return listener;
    }

    /// <summary>After an asynchronous call, .NET would only emulate the blocking ones, through another thread.</summary>
    private async Task<(Socket Client, Socket Server)> ConnectAsync(Socket listener)
    {
        var client = Open(clientPid);
        using var limit = new CancellationTokenSource(ConnectLimit);
        await using var closing = limit.Token.Register(client.Dispose);
        try
        {
            client.Connect(target);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            limit.Token.ThrowIfCancellationRequested();
            throw;
        }

        return (client, listener.Accept());
    }
}
