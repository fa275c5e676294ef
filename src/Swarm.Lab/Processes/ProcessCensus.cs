using Swarm.Linux;

namespace Swarm.Lab.Processes;

/// <summary>The running processes of this machine. Reading them is slow, so one census serves the searches for many nodes.</summary>
internal sealed class ProcessCensus
{
    private readonly IReadOnlyList<MountInfo> _mounts = MountInfo.Read();
    private readonly List<(ProcessEntry Process, string? Network, string[] Cgroups)> _running =
    [
        .. ProcFs
            .All()
            .Where(process => !process.Dead)
            .Select(process => (process, ProcFs.NetworkNamespace(process.Identity.Pid), CgroupsOf(process))),
    ];

    /// <summary>Returns the processes in a node's network namespace or cgroup and their descendants, oldest first.</summary>
    public IReadOnlyList<ProcessEntry> Of(LabPaths node)
    {
        var (network, cgroup) = (MountTable.NamespaceAt(node.Namespace, _mounts), "/" + node.CgroupParent);
        var members = _running
            .Where(one => (network is not null && one.Network == network) || one.Cgroups.Any(path => NodeProcesses.IsInside(path, cgroup)))
            .Select(one => one.Process)
            .ToHashSet();
        var children = _running.ToLookup(one => one.Process.Parent, one => one.Process);
        var parents = new Queue<ProcessEntry>(members);
        while (parents.TryDequeue(out var parent))
        {
            foreach (var child in children[parent.Identity.Pid].Where(members.Add))
            {
                parents.Enqueue(child);
            }
        }

        return [.. members.OrderBy(process => process.Identity.StartTime).ThenBy(process => process.Identity.Pid)];
    }

    /// <remarks>A lab without root has no cgroups. Those of the same name belong to a lab of root.</remarks>
    private static string[] CgroupsOf(ProcessEntry process) =>
        UserSession.Current is null ? [.. ProcFs.Cgroups(process.Identity.Pid).Distinct()] : [];
}
