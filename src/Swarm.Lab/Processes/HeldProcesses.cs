namespace Swarm.Lab.Processes;

/// <summary>
/// Holds the processes of several nodes, so that all of them are signalled almost simultaneously. Finding processes is
/// slow, so the search finishes before the first signal is sent. Processes that are forked in between are left to a
/// later search.
/// </summary>
internal sealed class HeldProcesses : IDisposable
{
    private readonly List<PidFd> _handles;
    private readonly IReadOnlyList<NodeProcesses> _nodes;

    private HeldProcesses(List<PidFd> handles, IReadOnlyList<NodeProcesses> nodes) => (_handles, _nodes) = (handles, nodes);

    /// <param name="skips">Selects process ids to leave out.</param>
    public static HeldProcesses Find(IReadOnlyList<NodeProcesses> nodes, Func<int, bool>? skips = null)
    {
        var census = new ProcessCensus();
        var found = nodes.Select(node => node.Find(census).Select(process => process.Identity));
        return new HeldProcesses(Open(found.Select(ofNode => ofNode.Where(process => skips?.Invoke(process.Pid) != true))), nodes);
    }

    /// <summary>Holds processes that are not in containers, such as daemons.</summary>
    public static HeldProcesses Of(IEnumerable<ProcessIdentity> processes) => new(Open([processes]), []);

    public void Signal(int signal) => _handles.ForEach(handle => handle.Signal(signal));

    /// <summary>
    /// Sends SIGKILL to all processes and waits for them to exit. Processes that exceed the limit are left to the
    /// caller's next search.
    /// </summary>
    public void Kill()
    {
        Signal(Linux.Signal.Kill);
        foreach (var node in _nodes)
        {
            node.Release();
        }

        // Waiting also reaps children of this process. They would otherwise remain as zombies, which no search finds.
        WaitExit(NodeProcesses.KillLimit);
    }

    /// <summary>Waits until all processes have exited, but not longer than the limit.</summary>
    public void WaitExit(TimeSpan limit) => Parallel.ForEach(_handles, handle => handle.WaitExit(limit));

    public void Dispose() => _handles.ForEach(handle => handle.Dispose());

    /// <summary>
    /// Opens the first process of every node (its daemon), then the second of every node, and so on. Processes that
    /// have exited are left out.
    /// </summary>
    private static List<PidFd> Open(IEnumerable<IEnumerable<ProcessIdentity>> nodes) =>
        [
            .. nodes
                .SelectMany(node => node.Select((identity, index) => (identity, index)))
                .OrderBy(p => p.index)
                .Select(p => PidFd.Open(p.identity))
                .OfType<PidFd>(),
        ];
}
