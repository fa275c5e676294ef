using Swarm.Chaos.Stacks;

namespace Swarm.Chaos.Running;

/// <summary>
/// Detects from the sockets of paused containers whether their callers time out. A pending request stays in the receive queue, and its
/// socket enters CLOSE_WAIT when the caller closes the connection.
/// </summary>
internal sealed class TimeoutWatch(StackTest stack, IReadOnlyList<StackTask> paused)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly HashSet<string> _gaveUp = [];
    private List<(string Caller, string Container, TcpSocket Socket)> _waiting = [];

    private List<string> Patient => [.. _waiting.Select(request => request.Caller).Except(_gaveUp)];

    /// <summary>Waits for the pause's own time, and up to <paramref name="more"/> beyond it. Returns the callers that still wait.</summary>
    public async Task<IReadOnlyList<string>> WaitAsync(TimeSpan length, TimeSpan more, CancellationToken cancellation)
    {
        var time = stack.Shell.Cluster.Time;
        var start = time.GetTimestamp();
        while (true)
        {
            Look();
            var left = length + (Patient.Count > 0 ? more : TimeSpan.Zero) - time.GetElapsedTime(start);
            if (left <= TimeSpan.Zero)
            {
                return Patient;
            }

            await Task.Delay(left < PollInterval ? left : PollInterval, time, cancellation);
        }
    }

    private void Look()
    {
        var requests =
            from container in stack.Journal.Alive
            where paused.Any(task => task.Id == container.Task.Id)
            let sockets = container.SocketsWhileAlive()
            from socket in sockets
            where socket.HasUnreadData && sockets.Exists(server => server.IsListening && server.Port == socket.Port)
            let caller = stack.Watch.ServiceAt(socket.PeerAddress)
            where caller is not null && paused.All(task => task.Service != caller)
            select (Caller: caller, container.Task.Container, Socket: socket);
        var byEnd = requests.ToLookup(request => request.Socket.IsClosedByPeer);

        // A connection that is reset disappears.
        var gone = _waiting.ExceptBy(byEnd[false].Select(Key), Key);
        _gaveUp.UnionWith(byEnd[true].Concat(gone).Select(request => request.Caller));
        _waiting = [.. byEnd[false]];

        static (string, string) Key((string Caller, string Container, TcpSocket Socket) request) =>
            (request.Container, request.Socket.Peer);
    }
}
