using System.Collections.Immutable;
using System.Net.Sockets;
using Swarm.Agent;
using Swarm.Daemon.Checkups;
using Swarm.Daemon.Host;
using Swarm.Daemon.Images;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Bridge;
using Swarm.Networking.Floating;
using Swarm.Networking.Overlay;

namespace Swarm.Daemon.Membership;

/// <summary>The loops with which a member of a cluster watches its disk and its data path, and stores which images it needs.</summary>
/// <param name="directory">The node's cluster directory.</param>
internal sealed class NodeUpkeep(string directory, TaskImages images, DataPathProbe probe, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    internal TaskImages Images => images;

    internal required SilentTaskProbe SilentTasks { private get; init; }

    internal required FloatingConnections Floating { private get; init; }

    internal void Start(BackgroundLoops loops, NodeAgent agent, ConditionBoard conditions)
    {
        agent.Received += images.Take;
        var disk = new DiskWatch(() => Machine.DiskOf(directory), () => DiskWatch.WriteIn(directory), conditions.OpenSection(), time);
        loops.Run("disk", disk.RunAsync);
        loops.Run("images of tasks", SaveImagesAsync);
        loops.Run("data path probes", token => AnswerProbesAsync(conditions, token));
        loops.Run("silent nodes", token => agent.WatchPeersAsync(FindSilentAsync, token));
        loops.Run("silent tasks", token => agent.WatchSilentTasksAsync(SilentTasks.FindUnreachableAsync, token));
        loops.Run("floating connections", token => Floating.RunAsync(conditions, token));
    }

    private async Task SaveImagesAsync(CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
        {
            await time.NextPollAsync(Interval, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            try
            {
                images.Save();
            }
            catch (IOException e) when (LinuxError.IsNoSpace(e))
            {
                // The disk's own condition reports it, and the next round tries again.
            }
        }
    }

    private async Task AnswerProbesAsync(ConditionBoard conditions, CancellationToken cancellation)
    {
        try
        {
            await probe.ListenAsync(cancellation);
        }
        catch (SocketException e)
        {
            var message = $"this node neither sends nor answers probes of the data path: {e.Message}";
            conditions.Raise(
                Condition.Warning("data path", "", message, "let the daemon open packet sockets (CAP_NET_RAW), and restart it")
            );
        }
    }

    private async Task<ImmutableHashSet<string>> FindSilentAsync(CancellationToken cancellation) =>
        [.. await probe.FindSilentServersAsync(cancellation) ?? []];
}
