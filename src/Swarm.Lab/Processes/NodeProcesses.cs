using Swarm.Linux;

namespace Swarm.Lab.Processes;

/// <summary>
/// Finds and signals the processes of one node. A process belongs to the node because of its network namespace (daemon,
/// shims, shells), its cgroup (containers) or an ancestor that belongs to it. This also finds processes that a crashed
/// engine left behind.
/// </summary>
public sealed class NodeProcesses(LabPaths paths, TimeProvider time)
{
    /// <summary>Time within which a killed process exits, unless it is stuck in the kernel.</summary>
    internal static readonly TimeSpan KillLimit = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan SignalLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);

    /// <summary>
    /// Maximum number of searches. Each one finds the processes that were forked while the previous ones were
    /// signalled.
    /// </summary>
    private const int MaxRounds = 20;

    /// <summary>Returns the running processes, parents before their children.</summary>
    public IReadOnlyList<ProcessEntry> Find() => Find(new ProcessCensus());

    internal IReadOnlyList<ProcessEntry> Find(ProcessCensus census) => census.Of(paths);

    /// <summary>Returns the processes that are in no container's cgroup: daemon, shims and shells.</summary>
    public IEnumerable<ProcessEntry> Outside() => Find().Where(p => !ProcFs.Cgroups(p.Identity.Pid).Any(IsOfContainer));

    /// <summary>
    /// Kills all processes, oldest first. The daemon dies before its containers, so it cannot report their exit, as in
    /// a power cut.
    /// </summary>
    /// <exception cref="LabException">A process does not exit.</exception>
    public void KillAll()
    {
        for (var round = 0; round < MaxRounds; round++)
        {
            var found = Find();
            if (found.Count == 0)
            {
                return;
            }

            var handles = found.Select(p => PidFd.Open(p.Identity)).OfType<PidFd>().ToList();
            try
            {
                handles.ForEach(h => h.Signal(Signal.Kill));
                Release();
                handles.ForEach(h => h.WaitExit(KillLimit));
            }
            finally
            {
                handles.ForEach(h => h.Dispose());
            }
        }

        throw new LabException(
            $"processes of {paths.Namespace} did not exit after SIGKILL: {string.Join(", ", Find().Select(p => p.Identity.Pid))}"
        );
    }

    /// <summary>
    /// Sends SIGTERM to the containers, and waits until those that handle it have ended, but not longer than the limit.
    /// </summary>
    public void TerminateContainers(TimeSpan limit)
    {
        Release();
        using var main = HeldProcesses.Of(
            Find().Select(p => p.Identity).Where(p => ProcFs.IsContainerThatHandles(p.Pid, Signal.Terminate)).ToList()
        );
        main.Signal(Signal.Terminate);
        main.WaitExit(limit);
    }

    /// <summary>Thaws paused containers and ends the limits of the disk, so that signals reach all processes.</summary>
    public void Release() => CgroupTree.Release(paths.CgroupParent);

    /// <summary>
    /// Stops every process, like a machine that loses its processor. Repeats until two successive searches find no
    /// running process. A single search can miss a process that was just forked by one that it then sees as stopped.
    /// Only fuse-overlayfs continues, because a process that waits for its answer cannot stop.
    /// </summary>
    public Task StopAsync(CancellationToken cancellation) =>
        SignalUntilAsync(Signal.Stop, p => p.Stopped || OverlaySupport.IsServer(p.Identity.Pid), "stop", cancellation);

    public Task ContinueAsync(CancellationToken cancellation) => SignalUntilAsync(Signal.Continue, p => !p.Stopped, "resume", cancellation);

    private async Task SignalUntilAsync(int signal, Func<ProcessEntry, bool> done, string what, CancellationToken cancellation)
    {
        var start = time.GetTimestamp();
        for (var cleanSearches = 0; cleanSearches < 2; )
        {
            var left = Find().Where(p => !done(p)).ToList();
            if (left.Count > 0)
            {
                // A paused container reacts when it is resumed.
                var frozen = CgroupTree.Frozen(paths.CgroupParent);
                left.RemoveAll(p => frozen.Contains(p.Identity.Pid));
            }

            cleanSearches = left.Count == 0 ? cleanSearches + 1 : 0;
            if (cleanSearches > 0)
            {
                continue;
            }

            if (time.GetElapsedTime(start) > SignalLimit)
            {
                throw new LabException(
                    $"processes of {paths.Namespace} did not {what}: {string.Join(", ", left.Select(p => p.Identity.Pid))}"
                );
            }

            foreach (var process in left)
            {
                using var handle = PidFd.Open(process.Identity);
                handle?.Signal(signal);
            }

            // A process stops when its threads next leave the kernel. Poll, because proc(5) has no event for this.
            await Task.Delay(PollInterval, time, cancellation);
        }
    }

    private bool IsOfContainer(string cgroup) =>
        IsInside(cgroup, "/" + paths.CgroupParent) && Path.GetFileName(cgroup) != ControlledGroup.DaemonGroup;

    internal static bool IsInside(string path, string folder) => path == folder || path.StartsWith(folder + "/", StringComparison.Ordinal);
}
