using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Swarm.Proxy.Tests.Differential;

/// <summary>The task shop.1, as a server whose bytes a test chooses.</summary>
internal sealed class RawTask : IDisposable
{
    private readonly TcpListener _listener = new(ProxyRig.NextAddress(), ProxyRig.TaskPort);
    private readonly ConcurrentQueue<Task> _connections = new();

    /// <param name="answer">Reads and answers one request. Returns whether the connection stays open.</param>
    internal RawTask(ProxyRig rig, Func<Wire, Task<bool>> answer)
    {
        _listener.Start();
        rig.AddEndpoint("shop.1", Endpoint.Address);
        _ = AcceptAsync(answer);
    }

    internal IPEndPoint Endpoint => (IPEndPoint)_listener.LocalEndpoint;

    internal int Connections => _connections.Count;

    internal int OpenConnections => _connections.Count(one => !one.IsCompleted);

    internal Exception? LastFailure => _connections.LastOrDefault(one => one.IsFaulted)?.Exception;

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync(Func<Wire, Task<bool>> answer)
    {
        while (true)
        {
            _connections.Enqueue(ServeAsync(await _listener.AcceptSocketAsync(), answer));
        }
    }

    private static async Task ServeAsync(Socket socket, Func<Wire, Task<bool>> answer)
    {
        socket.NoDelay = true;
        await using var stream = new NetworkStream(socket, ownsSocket: true);
        var wire = new Wire(stream);
        while (await wire.HasMoreAsync() && await answer(wire)) { }
    }
}
