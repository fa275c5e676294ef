using System.Globalization;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>The node on whose own disk a task has its data, in a bind mount. The cluster cannot move it, so the task returns.</summary>
internal sealed record BindHome(Node Node, string Source)
{
    /// <summary>Whether a task has run there. Otherwise a deployment has only found files on that node.</summary>
    internal bool IsUsed { get; private init; }

    internal static bool MayBeIn(TaskSpec spec) => spec.Container.Mounts.Any(HoldsData);

    /// <summary>Returns <c>null</c> if the task is free. Constraints that exclude the node are the operator's wish to leave it.</summary>
    internal static BindHome? Of(StoreView view, SwarmTask task)
    {
        if (!task.Spec.Container.Mounts.Any(mount => mount.Type == MountType.Bind) || view.Services.Find(task.ServiceId) is not { } service)
        {
            return null;
        }

        var constraints = Constraint.Parse(task.Spec.Placement.Constraints, out _) ?? [];
        var used =
            from mount in MountsOf(service.Spec, task)
            let key = RecordedKeyOf(view, task, mount)
            from node in view.Nodes
            where node.BindData.Contains(key)
            select new BindHome(node, mount.Source) { IsUsed = true };
        return used.Concat(FoundBy(view, service.Spec, task))
            .Where(home => constraints.All(constraint => constraint.IsSatisfiedBy(home.Node)))
            .FirstOrDefault(home =>
                view.Cluster?.WaitsForVolumes == true
                || home.Node is { Status.State: NodeState.Ready, Spec.Availability: NodeAvailability.Active }
            );
    }

    /// <summary>Returns the writable bind mounts that a task has to itself within its service.</summary>
    internal static IEnumerable<Mount> MountsOf(ServiceSpec service, SwarmTask task) =>
        DataMountsOf(service, task).Where(mount => service.Replicas <= 1 || IsPerSlot(mount));

    /// <summary>Returns those that several replicas share, which have data on each of their nodes.</summary>
    internal static IEnumerable<Mount> SharedMountsOf(ServiceSpec service, SwarmTask task) =>
        DataMountsOf(service, task).Except(MountsOf(service, task));

    /// <summary>Returns the entry for <see cref="Node.BindData"/>. A single replica may have any slot.</summary>
    internal static string KeyOf(SwarmTask task, Mount mount) => $"{task.ServiceName}.{(IsPerSlot(mount) ? task.Slot : 0)}:{mount.Source}";

    /// <summary>Reverses <see cref="KeyOf"/>. The name of a service has neither a dot nor a colon.</summary>
    internal static (string Service, ulong Slot, string Source) Parse(string key)
    {
        var parts = key.Split(['.', ':'], 3);
        return (parts[0], ulong.Parse(parts[1], CultureInfo.InvariantCulture), parts[2]);
    }

    internal string Explain() =>
        $"the task's data is in {Source} on node {Node.Description.Hostname}. "
        + "To leave that node, copy the data, and constrain the service to the new one";

    /// <summary>Returns the only nodes on which a deployment has found the files of a single replica's paths.</summary>
    private static IEnumerable<BindHome> FoundBy(StoreView view, ServiceSpec service, SwarmTask task) =>
        from record in MountRecord.Parse(service.Annotations.Labels.GetValueOrDefault(ProjectLabels.Kinds))
        where record.Node is not null && service.Replicas <= 1 && !service.Annotations.Labels.ContainsKey(VolumeLabel.Name)
        where task.Spec.Container.Mounts.Any(mount => mount.Type == MountType.Bind && mount.Target == record.Target)
        from node in view
            .Nodes.Where(node => node.Description.Hostname == record.Node)
            .OrderBy(node => node.Status.State != NodeState.Ready)
        select new BindHome(node, record.Home);

    /// <summary>
    /// A mount without an entry takes one for the same files: of its service under another spelling, or of a removed service of its stack.
    /// </summary>
    private static string RecordedKeyOf(StoreView view, SwarmTask task, Mount mount)
    {
        var (own, keys) = (KeyOf(task, mount), view.Nodes.SelectMany(node => node.BindData));
        if (keys.Contains(own))
        {
            return own;
        }

        var removed =
            from service in Enumerable.Reverse(view.Cluster?.RemovedServices ?? [])
            where StackName.Of(service.Annotations.Labels) == StackName.Of(task.ServiceLabels)
            where view.Services.FindByName(service.Annotations.Name) is null
            select service.Annotations.Name;
        var related =
            from name in removed.Prepend(task.ServiceName)
            from key in keys
            let entry = Parse(key)
            where (entry.Service, entry.Slot) == (name, Parse(own).Slot)
            where MountPaths.Contains(entry.Source, mount.Source) || MountPaths.Contains(mount.Source, entry.Source)
            select key;
        return related.FirstOrDefault(own);
    }

    private static IEnumerable<Mount> DataMountsOf(ServiceSpec service, SwarmTask task) =>
        from mount in task.Spec.Container.Mounts.Where(HoldsData)
        where service.Mode == ServiceMode.Replicated && service.Annotations.Labels.GetValueOrDefault(VolumeLabel.Name) is null or ""
        select mount;

    private static bool IsPerSlot(Mount mount) => mount.Source.Contains(".Task.Slot", StringComparison.Ordinal);

    internal static bool HoldsData(Mount mount) =>
        mount is { Type: MountType.Bind, ReadOnly: false } && !MountPaths.IsOfSystem(mount.Source);
}
