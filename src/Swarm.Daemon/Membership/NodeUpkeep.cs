using System.Collections.Immutable;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Swarm.Agent;
using Swarm.Checkups;
using Swarm.Engine.Images;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Overlay;

namespace Swarm.Daemon;

/// <summary>The loops with which a member of a cluster watches its disk and its data path, and makes room.</summary>
/// <param name="directory">The node's cluster directory.</param>
internal sealed partial class NodeUpkeep(
    string directory,
    TaskImages images,
    IImageUse use,
    DataPathProbe probe,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>With a smaller share of free space, unused images of tasks are removed. Kubernetes has the same default.</summary>
    private const int CrowdedPercent = 15;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    internal TaskImages Images => images;

    internal void Start(BackgroundLoops loops, NodeAgent agent, ConditionBoard conditions)
    {
        agent.Received += images.Take;
        var disk = new DiskWatch(() => Machine.DiskOf(directory), () => DiskWatch.WriteIn(directory), conditions.OpenSection(), time);
        loops.Run("disk", disk.RunAsync);
        loops.Run("images of tasks", token => KeepImagesAsync(agent, token));
        loops.Run("data path probes", token => AnswerProbesAsync(conditions, token));
        loops.Run("silent nodes", token => agent.WatchPeersAsync(FindSilentAsync, token));
    }

    private async Task KeepImagesAsync(NodeAgent agent, CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
        {
            await Task.Delay(Interval, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            try
            {
                // Without a leader, the list of needed images may be old.
                if (
                    images.CleansUp
                    && agent.HasSession
                    && IsCrowded(Machine.DiskOf(directory))
                    && images.RemoveUnneeded(use) is > 0 and var bytes
                )
                {
                    LogRemoved(bytes);
                }

                images.Save();
            }
            catch (IOException e) when (LinuxError.IsNoSpace(e))
            {
                // The disk's own condition reports it, and the next round tries again.
            }
        }
    }

    private static bool IsCrowded(Disk disk) => disk.FreeBytes < disk.Bytes / 100 * CrowdedPercent;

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

    [LoggerMessage(160, LogLevel.Information, "Removed {Bytes} bytes of images that no service needs, because the disk is nearly full")]
    private partial void LogRemoved(long bytes);
}
