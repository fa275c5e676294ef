using Swarm.Builder;
using Swarm.Contracts.Values;
using Swarm.Engine.Containers;
using Swarm.RegistryServer.Content;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Checkups;

/// <summary>Names what takes the room on a disk that has little left. Volumes are not measured, because that can take minutes.</summary>
public sealed class DiskUse(ContainerEngine engine, BuildCache cache, RegistryStorage registry, string dataRoot)
{
    /// <summary>A smaller share of the used space is not worth a remedy.</summary>
    private const int LargePercent = 20;

    internal Finding Explain(Finding crowded, Disk disk)
    {
        var logs = engine.Containers.Select(container => (container.Record.Name, Bytes: LogBytesOf(container))).ToList();
        var records = cache.List();
        var (ofLogs, ofImages) = (logs.Sum(log => log.Bytes), cache.SizeOfImagesBeside(records));
        var (ofCache, ofRegistry) = (records.Where(record => !record.IsShared).Sum(record => record.Size), registry.Size);
        var text =
            $"{crowded.Text}; logs take {HumanUnits.Size(ofLogs)} and images {HumanUnits.Size(ofImages)}"
            + (ofCache > 0 ? $", the build cache {HumanUnits.Size(ofCache)}" : "")
            + (ofRegistry > 0 ? $", the registry {HumanUnits.Size(ofRegistry)}" : "");
        var largest = new[] { ofLogs, ofImages + ofCache, ofRegistry }.Max();
        if (largest <= (disk.Bytes - disk.FreeBytes) / 100 * LargePercent)
        {
            return crowded with
            {
                Text = text,
                Advice = "find what else is large (swarm system df --verbose, swarm volume ls --cluster, du -x), or enlarge the disk",
            };
        }

        if (largest == ofImages + ofCache)
        {
            return crowded with { Text = text };
        }

        if (largest == ofRegistry)
        {
            return crowded with { Text = text, Advice = "delete images with swarm registry rm, or set swarm registry enable --keep-tags" };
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
