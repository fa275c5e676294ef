using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>The node with the anonymous volumes of a slot. The slot's tasks return to it, but do not wait for it if it is away.</summary>
internal sealed record AnonymousHome(Node Node, KeptVolumes Volumes)
{
    internal ulong Slot => Volumes.Slot;

    /// <summary>Returns the home of a service that keeps its anonymous volumes. If it is scaled up, only one slot has a home.</summary>
    internal static AnonymousHome? Of(StoreView view, Service? service)
    {
        if (service?.Spec.Annotations.Labels is not { } labels || !labels.ContainsKey(StackName.Label) || VolumeLabel.IsDisposable(labels))
        {
            return null;
        }

        // A record outlasts the label, which a rollback may take away.
        return labels.ContainsKey(ProjectLabels.KeepsVolumes) || Recorded(view, service.Id).Any() ? Find(view, service) : null;
    }

    /// <summary>A command of `service run` has the home of its service.</summary>
    internal static AnonymousHome? Of(StoreView view, SwarmTask task) =>
        Of(view, view.Services.Find(task.Run?.ServiceId ?? task.ServiceId));

    /// <summary>Returns where the anonymous volumes of a service are, whether it keeps them or not.</summary>
    internal static AnonymousHome? Find(StoreView view, Service service)
    {
        var recorded = Recorded(view, service.Id).FirstOrDefault();
        var ofTasks = (
            from task in view.TasksOfService(service.Id)
            where !task.IsWithdrawn && (task.Status.State == TaskState.Running || KeptVolumes.UsedBy(task).Any())
            where task.DesiredState != TaskState.Remove && task.Slot == (recorded?.Slot ?? task.Slot)
            let node = view.Nodes.Find(task.NodeId)
            where node is not null
            orderby task.Slot, task.Meta.CreatedAt descending
            select (IsCurrent: task.DesiredState == TaskState.Running, Home: new AnonymousHome(node, VolumesOf(task)))
        ).ToLookup(pair => pair.IsCurrent, pair => pair.Home);
        var home = ofTasks[true].FirstOrDefault() ?? recorded ?? ofTasks[false].FirstOrDefault();
        return home?.Volumes.Mounts.Length > 0 ? home : null;
    }

    /// <summary>Returns the home to which a task must return, if there is one.</summary>
    internal static BindHome? Holding(StoreView view, SwarmTask task)
    {
        if (Of(view, task) is not { } home || home.Slot != task.Slot || NodeHealth.IsLost(home.Node) || NodeHealth.IsDrained(home.Node))
        {
            return null;
        }

        // A named volume that the service gains must come here instead.
        var named = NamedVolume
            .Of(task)
            .Where(volume => !VolumeLabel.IsDisposable(volume.Mount.VolumeLabels))
            .Select(volume => volume.Name)
            .ToHashSet();
        var follows = named.Count > 0 && named.IsSubsetOf(home.Volumes.Beside.Split('\n'));
        var targets = string.Join(", ", home.NeededBy(task.Spec).Select(volume => volume.Target));
        return !follows && targets.Length > 0 && home.Suits(task) ? new BindHome(home.Node, TerminalText.Printable(targets)) : null;
    }

    /// <summary>Leaves out the volumes at whose targets a spec has something else.</summary>
    internal IEnumerable<(string Name, string Target)> NeededBy(TaskSpec spec) =>
        from volume in KeptVolumes.Parse(Volumes.Mounts)
        let source = spec.Container.Mounts.FirstOrDefault(mount => mount.Target.TrimEnd('/') == volume.Target)?.Source
        where (source is null or "" || source == volume.Name) && !KeptVolumes.IsDisposable(spec, volume.Target)
        select volume;

    internal bool Suits(SwarmTask task) => FilterPipeline.OfPlacement(task).Accepts(new NodeInfo(Node));

    internal static IEnumerable<AnonymousHome> Recorded(StoreView view, string serviceId) =>
        from node in view.Nodes
        from volumes in node.KeptVolumes
        where volumes.ServiceId == serviceId
        select new AnonymousHome(node, volumes);

    /// <summary>A volume that this revision does not mount is passed on too, for a rollback.</summary>
    private static KeptVolumes VolumesOf(SwarmTask task) =>
        new()
        {
            ServiceId = task.ServiceId,
            Slot = task.Slot,
            Beside = string.Join('\n', task.ExclusiveVolumes),
            Mounts = KeptVolumes.Format(
                KeptVolumes.UsedBy(task).UnionBy(KeptVolumes.Parse(task.InheritedVolumes), volume => volume.Target)
            ),
        };
}
