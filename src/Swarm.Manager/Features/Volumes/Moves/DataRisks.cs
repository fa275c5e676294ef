using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>
/// Finds services that do not get what their author may think. Each warning says why neither a default nor a refusal can replace it.
/// </summary>
public static class DataRisks
{
    internal const string Topic = "data",
        DeviceTopic = "volume device";

    /// <summary>The services that can have such a risk.</summary>
    internal static readonly TableIndex<Service> Candidates = TableIndex<Service>.Where(service =>
        !service.Spec.Task.Container.Mounts.IsEmpty
        || service.Spec.Annotations.Labels.ContainsKey(StandbySettings.Label)
        || service.Spec.Task.Container.Labels.ContainsKey(StandbySettings.Label)
    );

    internal static IEnumerable<Condition> Of(StoreView view) =>
        view
            .Services.In(Candidates)
            .Where(service => service is { PendingDelete: false, Run: null })
            .SelectMany(service => Of(view, service.Spec));

    public static IEnumerable<Condition> Of(StoreView view, ServiceSpec spec)
    {
        var (map, task) = (new VolumeMap(view), VolumeMap.Prototype(new Service { Spec = spec }, 1));
        return [.. OfStandby(view, spec, task), .. OfOtherOwners(map, spec, task).DistinctBy(risk => risk.Subject)];
    }

    /// <summary>
    /// Finds volumes that were created with driver options on only some of the nodes that may run their tasks. Any node can get or lose
    /// such a volume at any time, so no request could be refused for it. A task that has written stays with what it wrote.
    /// </summary>
    internal static IEnumerable<Condition> OfDevices(VolumeMap map, NodeCopies[] survey) =>
        from volume in map.View.Volumes
        where volume.IsUnbound
        from user in map.UsersOf(volume).Take(1)
        from holder in survey
            .Where(node => node.Live(volume.Name) is { IsUnbound: true } copy && !VolumeLabel.IsDisposable(copy.Labels))
            .Take(1)
        from without in survey
            .Where(node => node.Error is null && node.Live(volume.Name)?.IsUnbound != true)
            .IntersectBy(NodesOf(map.View, user), node => node.NodeId)
            .Take(1)
        select Condition.Warning(
            DeviceTopic,
            volume.Id,
            $"volume {volume.Name} mounts a device on node {map.NameOfNode(holder.NodeId)}, "
                + $"but on node {map.NameOfNode(without.NodeId)} service {user.ServiceName} gets a plain directory without that data",
            "put the driver's options into the service's mount, or constrain the service to the nodes that have them"
        );

    /// <summary>Only a running task shows whether its image has a volume, so a standby without effect cannot be refused.</summary>
    private static IEnumerable<Condition> OfStandby(StoreView view, ServiceSpec spec, SwarmTask task)
    {
        var (name, isAsked) = (task.ServiceName, VolumeLabel.PlacesIn(spec).Any(labels => labels.ContainsKey(StandbySettings.Label)));
        if (isAsked && !VolumeMap.ClaimsOf(spec, task).Any() && !MayKeepAnonymous(view, spec))
        {
            var message = $"service {name} gets no standby copy, because none of its volumes stays with a task";
            yield return Condition.Warning(Topic, name, message, "use one replica, or a volume with {{.Task.Slot}} in its name");
        }
        else if (!isAsked && spec.Task.Container.Labels.ContainsKey(StandbySettings.Label))
        {
            var message = $"service {name} gets no standby copy, because {StandbySettings.Label} is a label of its containers";
            yield return Condition.Warning(Topic, name, message, "make it a label of the service: --label, or deploy.labels");
        }
    }

    private static bool MayKeepAnonymous(StoreView view, ServiceSpec spec) =>
        MountClass.IsSingle(spec)
        && !VolumeLabel.IsDisposable(spec.Annotations.Labels)
        && !view.TasksOfService(view.Services.FindByName(spec.Annotations.Name)?.Id ?? "")
            .Any(task => task.Status.State == TaskState.Running && !KeptVolumes.UsedBy(task).Any());

    /// <summary>
    /// Each of two services is sound by itself, and a node's labels can part them later. One volume cannot be on two nodes, and no default
    /// can tell whether they mean the same data or only have the same name for theirs.
    /// </summary>
    private static IEnumerable<Condition> OfOtherOwners(VolumeMap map, ServiceSpec spec, SwarmTask task) =>
        from mounted in NamedVolume.Of(task)
        where MountClass.Of(spec, mounted.Mount) is { IsDisposable: false, IsShared: false }
        let isClaimed = VolumeMap.ClaimsOf(spec, task).Any(claim => claim.Name == mounted.Name)
        from other in OwnersOf(map, mounted.Name, mounted.Mount)
            .Where(owner => owner.ServiceName != task.ServiceName)
            .Where(owner => MayBeApart(map.View, task, owner, isClaimed) || HaveParted(map, mounted.Name, task, owner))
            .Take(1)
        select Condition.Warning(
            Topic,
            $"{task.ServiceName} {mounted.Name}",
            $"tasks of service {task.ServiceName} that run on another node than service {other.ServiceName} "
                + $"have another volume {mounted.Name}, without its data",
            MountRecord.KindOf(task.ServiceLabels, mounted.Mount.Target) == SourceKind.Undeclared
                ? "if the tasks only read it, add :ro to its mounts. Otherwise constrain both services to one node"
                : "give both one replica and constraints with a node in common, or give each its own volume"
        );

    /// <summary>Services get their own copies of an unwritten volume if only one of them can follow it.</summary>
    private static bool HaveParted(VolumeMap map, string name, SwarmTask task, SwarmTask other) =>
        (map.Find(task, name), map.Find(other, name)) is ({ } own, { } others) && own.Id != others.Id;

    /// <summary>A directory of a project is meant to be one, so its services count before any has written to it.</summary>
    private static IEnumerable<SwarmTask> OwnersOf(VolumeMap map, string name, Mount mount)
    {
        if (!mount.VolumeLabels.ContainsKey(ProjectLabels.Path))
        {
            return map.Named(name).Where(volume => volume.HasData()).SelectMany(map.UsersOf);
        }

        return from service in map.View.Services.In(Candidates)
            where !service.PendingDelete && service.Spec.Task.Container.Mounts.Any(other => other.Source == name)
            select VolumeMap.Prototype(service, 1);
    }

    private static bool MayBeApart(StoreView view, SwarmTask task, SwarmTask owner, bool isClaimed)
    {
        var (own, others) = (NodesOf(view, task), NodesOf(view, owner));
        return isClaimed ? !own.Intersect(others).Any() : own.Union(others).Count() > 1;
    }

    private static List<string> NodesOf(StoreView view, SwarmTask task)
    {
        var filters = FilterPipeline.OfPlacement(task);
        return [.. view.Nodes.Where(node => filters.Accepts(new NodeInfo(node))).Select(node => node.Id)];
    }
}
