using System.Globalization;

namespace Swarm.Lab.Processes;

/// <summary>Limits the memory of a node's cgroup, which gets no swap either (cgroups(7)).</summary>
internal static class MemoryLimit
{
    /// <exception cref="MissingSupportException">This machine's cgroups cannot limit memory.</exception>
    public static void Set(string group, long bytes, int daemon)
    {
        const string legacy = "memory.limit_in_bytes",
            unified = "memory.max";
        var opened = ControlledGroup.Open(group, ("memory", "memory"), (legacy, unified), [daemon])
            ?? throw new MissingSupportException(
                $"this machine's cgroups cannot limit memory: neither {legacy} nor {unified} is available"
            );
        var limit = bytes.ToString(CultureInfo.InvariantCulture);
        File.WriteAllText(Path.Combine(opened.Folder, opened.IsUnified ? unified : legacy), limit);
        CgroupTree.WriteIfPresent(Path.Combine(opened.Folder, "memory.swap.max"), "0");
        CgroupTree.WriteIfPresent(Path.Combine(opened.Folder, "memory.memsw.limit_in_bytes"), limit);
    }
}
