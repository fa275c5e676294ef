using Swarm.Api.Client;
using Swarm.Engine;
using Swarm.Engine.Containers;
using Swarm.Engine.Images;
using Swarm.Rpc.Work;

namespace Swarm.Checkups;

/// <summary>Names what takes the room on a disk that has little left. Volumes are not measured, because that can take minutes.</summary>
internal sealed class DiskUse(ContainerEngine engine, ImageStore images, string dataRoot)
{
    /// <summary>A smaller share of the used space is not worth a remedy.</summary>
    private const int LargePercent = 20;

    internal Finding Explain(Finding crowded, Disk disk)
    {
        var logs = engine.Containers.Select(container => (container.Record.Name, Bytes: LogBytesOf(container))).ToList();
        var (ofLogs, ofImages) = (logs.Sum(log => log.Bytes), images.LayersSize);
        var text = $"{crowded.Text}; logs take {HumanSize.Format(ofLogs)} and images {HumanSize.Format(ofImages)}";
        if (Math.Max(ofLogs, ofImages) <= (disk.Bytes - disk.FreeBytes) / 100 * LargePercent)
        {
            return crowded with
            {
                Text = text,
                Advice = "find what else is large (swarm system df --verbose, swarm volume ls --cluster, du -x), or enlarge the disk",
            };
        }

        if (ofImages >= ofLogs)
        {
            return crowded with { Text = text };
        }

        var advice =
            $"replace container {logs.MaxBy(log => log.Bytes).Name}, which has the largest log, by one with --log-opt max-size=10m";
        return crowded with { Text = text, Advice = advice };
    }

    private long LogBytesOf(Container container)
    {
        try
        {
            var folder = new DirectoryInfo(Path.Combine(dataRoot, "containers", container.Id));
            return folder.EnumerateFiles("*.log*", SearchOption.AllDirectories).Sum(file => file.Length);
        }
        catch (Exception e) when (e is DirectoryNotFoundException or FileNotFoundException)
        {
            // The container has just been removed, or its log rotated.
            return 0;
        }
    }
}
