using Swarm.Engine.Runtime;

namespace Swarm.Engine.Stats;

/// <summary>Measures a node that shares its machine with others: its daemon, and the cgroup of its containers if it may have one.</summary>
/// <param name="group">That cgroup's path from the root of the hierarchies. It also counts containers that have ended.</param>
internal sealed class GuestLoad(StatsSampler sampler, CgroupLayout cgroups, string group)
{
    public MachineLoad Read()
    {
        var containers = (cgroups.IsReadOnly ? null : sampler.Load(group)) ?? default;
        var isCounted = containers != default;
        return new MachineLoad(
            containers.CpuTime + (isCounted && HasDaemon("cpuacct") ? TimeSpan.Zero : Environment.CpuUsage.TotalTime),
            containers.MemoryBytes + (isCounted && HasDaemon("memory") ? 0 : Environment.WorkingSet)
        );
    }

    /// <summary>A lab moves the daemon into the cgroup when it limits the node. The lines are "N:controllers:path" (cgroups(7)).</summary>
    private bool HasDaemon(string controller) =>
        File.ReadLines("/proc/self/cgroup")
            .Select(line => line.Split(':', 3))
            .Where(fields => cgroups.Mode == CgroupMode.V2 || fields[1].Split(',').Contains(controller))
            .Any(fields => fields[2].StartsWith(group + "/", StringComparison.Ordinal));
}
