using System.Globalization;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>
/// The node to which a task returns for data that the cluster cannot move: a path or a device on its disks, or data on a file server,
/// to which an earlier task on that node may still be writing.
/// </summary>
internal sealed record BindHome(Node Node, string Source)
{
    private static readonly TableIndex<Node> ByEntry = new(node => node.BindData.Union(node.ServerData));

    /// <summary>Whether a task has run there. Otherwise a deployment has only found files on that node.</summary>
    internal bool IsUsed { get; private init; }

    internal bool IsOnServer { get; private init; }

    /// <summary>The entry of the node. Its source may be a directory above or below <see cref="Source"/>.</summary>
    private string Key { get; init; } = "";

    private bool IsInsideServer => IsOnServer && MountPaths.Contains(Parse(Key).Source, Source);

    /// <summary>Returns <c>null</c> if the task is free. Constraints that exclude the node are the operator's wish to leave it.</summary>
    internal static BindHome? Of(StoreView view, SwarmTask task)
    {
        if (task.Spec.Container.Mounts.IsDefaultOrEmpty || task.Run is not null || view.Services.Find(task.ServiceId) is not { } service)
        {
            return null;
        }

        return task
            .Spec.Container.Mounts.SelectMany(mount => HomesOf(view, service, task, mount))
            .Concat(FoundBy(view, service.Spec, task))
            .FirstOrDefault(home => home.Binds(view, task) && home.IsAllowedFor(task));
    }

    /// <summary>Returns the nodes from which the task's slot has used data of its own, whether it must return there or not.</summary>
    internal static IEnumerable<BindHome> HomesOf(StoreView view, Service service, SwarmTask task, Mount mount)
    {
        var asked = MountClass.Of(service.Spec, mount);
        if (!asked.With(Storage.Volume).IsOwned)
        {
            return [];
        }

        // A node may have a volume of that name with other options than the spec's.
        return from source in new[] { asked.Source, mount.Source }.Distinct()
            let key = RecordedKeyOf(view, service, task, source)
            from node in view.Nodes.In(ByEntry)[key]
            select new BindHome(node, source)
            {
                IsUsed = true,
                IsOnServer = !node.BindData.Contains(key),
                Key = key,
            };
    }

    /// <summary>Returns the task's <see cref="SwarmTask.ExpectedStorage"/>.</summary>
    internal static string ExpectedBy(StoreView view, SwarmTask task)
    {
        if (task.Spec.Container.Mounts.IsDefaultOrEmpty || view.Services.Find(task.ServiceId) is not { } service)
        {
            return "";
        }

        return StorageList.Format(
            from mount in task.Spec.Container.Mounts
            select HomesOf(view, service, task, mount).FirstOrDefault(home => home.IsInsideServer && home.IsAllowedFor(task)) switch
            {
                null => Storage.None,
                { Source: ['/', ..] } => Storage.ServerPath,
                _ => Storage.ServerVolume,
            }
        );
    }

    /// <summary>Returns the paths that a task has to itself within its service, as far as its spec shows.</summary>
    internal static IEnumerable<Mount> MountsOf(ServiceSpec service, SwarmTask task) =>
        PathsOf(service, task).Where(path => path.IsOwned).Select(path => path.Mount);

    /// <summary>Returns the other paths, which have data on each node of the service.</summary>
    internal static IEnumerable<Mount> SharedMountsOf(ServiceSpec service, SwarmTask task) =>
        PathsOf(service, task).Where(path => !path.IsOwned).Select(path => path.Mount);

    /// <summary>Returns the entry for <see cref="Node.BindData"/>. A single replica may have any slot.</summary>
    internal static string KeyOf(SwarmTask task, string source) =>
        $"{task.ServiceName}.{(NameScope.Of(task, source).IsPerSlot ? task.Slot : 0)}:{source}";

    internal static string KeyOf(SwarmTask task, Mount mount) => KeyOf(task, MountClass.SourceOf(mount));

    /// <summary>Reverses <see cref="KeyOf(SwarmTask, string)"/>. The name of a service has neither a dot nor a colon.</summary>
    internal static (string Service, ulong Slot, string Source) Parse(string key)
    {
        var parts = key.Split(['.', ':'], 3);
        return (parts[0], ulong.Parse(parts[1], CultureInfo.InvariantCulture), parts[2]);
    }

    internal string Explain()
    {
        var (data, node) = (Source.StartsWith('/') ? Source : $"volume {Source}".TrimEnd(), Node.Description.Hostname);
        return IsOnServer
            ? $"a task on node {node} may still write to {data}, which is on a file server. "
                + $"If that machine is off for good, remove it: swarm node rm --force {node}"
            : $"the task's data is in {data} on node {node}. To leave that node, copy the data, and constrain the service to the new one";
    }

    private static IEnumerable<MountClass> PathsOf(ServiceSpec service, SwarmTask task) =>
        task
            .Spec.Container.Mounts.Select(mount => MountClass.Of(service, mount))
            .Where(mount => mount is { Place: MountPlace.Path, HoldsData: true });

    /// <summary>Returns the only nodes on which a deployment has found the files of a single replica's paths.</summary>
    private static IEnumerable<BindHome> FoundBy(StoreView view, ServiceSpec service, SwarmTask task) =>
        from record in MountRecord.Parse(service.Annotations.Labels.GetValueOrDefault(ProjectLabels.Kinds))
        where record.Node is not null
        from mount in task.Spec.Container.Mounts.Where(mount => mount.Type == MountType.Bind && mount.Target == record.Target)
        where service.Replicas <= 1 && MountClass.Of(service, mount) is { IsDisposable: false, IsShared: false }
        from node in view
            .Nodes.Where(node => node.Description.Hostname == record.Node)
            .OrderBy(node => node.Status.State != NodeState.Ready)
        select new BindHome(node, record.Home);

    /// <summary>A source without an entry takes one for the same files: its own under another spelling, or a predecessor's.</summary>
    private static string RecordedKeyOf(StoreView view, Service service, SwarmTask task, string source)
    {
        var (own, entries) = (KeyOf(task, source), view.Nodes.In(ByEntry));
        var mayHaveRelatives = source.StartsWith('/') || (source.Length > 0 && service.DataName.Length > 0);
        if (!mayHaveRelatives || entries.CountOf(own) > 0)
        {
            return own;
        }

        var slot = Parse(own).Slot;
        var same = (
            from key in entries.Keys
            let entry = Parse(key)
            where entry.Slot == slot && entry.Source.Length > 0
            where MountPaths.Contains(entry.Source, source) || MountPaths.Contains(source, entry.Source)
            select (entry.Service, Key: key)
        ).ToLookup(entry => entry.Service, entry => entry.Key);
        if (same.Count == 0)
        {
            return own;
        }

        var predecessors =
            from removed in Enumerable.Reverse(view.Cluster?.RemovedServices ?? [])
            where view.Services.FindByName(removed.Annotations.Name) is null
            let stack = StackName.Of(removed.Annotations.Labels)
            where removed.NameOfData == service.DataName || (stack.Length > 0 && stack == StackName.Of(task.ServiceLabels))
            select removed.Annotations.Name;
        return predecessors.Prepend(task.ServiceName).SelectMany(name => same[name]).FirstOrDefault(own);
    }

    private bool IsAllowedFor(SwarmTask task) =>
        (Constraint.Parse(task.Spec.Placement.Constraints, out _) ?? []).All(constraint => constraint.IsSatisfiedBy(Node));

    private bool Binds(StoreView view, SwarmTask task)
    {
        var takesTasks = Node is { Status.State: NodeState.Ready, Spec.Availability: NodeAvailability.Active };
        var isNeeded = !IsOnServer || MayMeetWriter(task);
        var isAwaited = view.Cluster?.WaitsForVolumes == true && isNeeded;
        return takesTasks || isAwaited;
    }

    /// <summary>
    /// A drained node that responds stops its task before the successor starts. That does not help a task that is meant to start at once,
    /// as after scaling up from zero.
    /// </summary>
    private bool MayMeetWriter(SwarmTask task)
    {
        var isDrained = Node is { Status.State: NodeState.Ready or NodeState.Suspect, Spec.Availability: NodeAvailability.Drain };
        return Node.ServerWrites.Contains(Key) && !(isDrained && task.DesiredState != TaskState.Running);
    }
}
