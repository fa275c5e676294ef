using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Inventory;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Operations.Backup;

/// <summary>Finds the data that the services of a backup had, so that none of their tasks starts without it.</summary>
internal sealed class RestoredData(StateBackup backup)
{
    /// <summary>Bounds the records that are made from the spec of one service.</summary>
    private const ulong MaxSlots = 1000;

    /// <summary>A backup from before the records of volumes and bind mounts has only its specs, so all their mounts count.</summary>
    private bool HasOnlySpecs => backup.Volumes.IsEmpty && !backup.Nodes.Any(node => node.Description.RunsProjects);

    /// <summary>Earlier versions did not record the volumes and paths that replicas share.</summary>
    private bool HasAllData => backup.Nodes.Any(node => node.Description.ReportsVolumes);

    internal IEnumerable<ServiceVolume> Volumes()
    {
        if (!HasOnlySpecs)
        {
            return backup.Volumes;
        }

        return from service in backup.Services
            from task in TasksOf(service)
            from claim in VolumeMap.ClaimsOf(service.Spec, task)
            group new VolumeUser { ServiceName = task.ServiceName, Slot = task.Slot } by claim.Name into users
            select new ServiceVolume
            {
                Id = $"{users.Key}~1",
                Name = users.Key,
                Users = [.. users],
            };
    }

    /// <summary>Includes what the saved cluster was still waiting for.</summary>
    internal IEnumerable<AwaitedData> Awaited() =>
        backup
            .Services.SelectMany(service => BindMountsOf(service).Concat(LocalVolumesOf(service)))
            .Union(backup.Cluster!.AwaitedData.Select(data => data with { NodeId = "", EmptyNodeId = "" }));

    /// <summary>Leaves out what only earlier revisions mount.</summary>
    internal IEnumerable<AwaitedData> AwaitedByTasks() => Awaited().Where(data => backup.Services.Any(data.IsMountedBy));

    private static IEnumerable<SwarmTask> TasksOf(Service service) =>
        Enumerable.Range(1, (int)Math.Clamp(service.Spec.Replicas, 1, MaxSlots)).Select(slot => VolumeMap.Prototype(service, (ulong)slot));

    private static IEnumerable<string> SourcesOf(Service service, DataKind kind) =>
        ServiceNeeds.Of(service).Where(need => need.Kind == kind).Select(need => need.Source);

    private static AwaitedData Awaited(Service service, string source, string name, Node? node) =>
        new()
        {
            Service = service.Spec.Annotations.Name,
            Source = source,
            Name = name,
            Hostname = node?.Description.Hostname ?? "",
        };

    private IEnumerable<AwaitedData> BindMountsOf(Service service)
    {
        var task = VolumeMap.Prototype(service, 1);
        var own = HasOnlySpecs ? BindHome.MountsOf(service.Spec, task) : [];
        var unrecorded = own.Concat(HasAllData ? [] : BindHome.SharedMountsOf(service.Spec, task));
        return
        [
            .. unrecorded.Select(MountClass.SourceOf).Select(path => Awaited(service, path, path, null)),
            .. RecordedBindMountsOf(service),
        ];
    }

    /// <summary>A new machine may have an empty directory where the old one had mounted a file server, so that counts too.</summary>
    private IEnumerable<AwaitedData> RecordedBindMountsOf(Service service) =>
        from source in ServiceNeeds
            .Of(service)
            .Where(need => need.Kind is not (DataKind.Image or DataKind.Files))
            .Select(need => need.Source)
            .Distinct()
        let mounts = MountClass.AllOf(service.Spec).Where(mount => mount.Source == source).ToList()
        let isOwned = mounts.Exists(mount => mount is { Place: MountPlace.Path or MountPlace.Volume, IsOwned: true })
        let isSharedPath = !isOwned
            && mounts.Exists(mount => mount.Place == MountPlace.Path)
            && !NameScope.Of(VolumeMap.Prototype(service, 1), source).IsPerNode
        from node in backup.Nodes
        from entry in node.BindData.Union(node.SharedBinds).Union(isOwned || isSharedPath ? node.ServerData : [])
        let bind = BindHome.Parse(entry)
        where bind.Service == service.Spec.Annotations.Name && bind.Source == source
        select Awaited(service, source, ServiceNeeds.Expand(service, source, bind.Slot, node), node) with
        {
            Slot = bind.Slot,
            IsShared = isSharedPath && node.ServerData.Contains(entry),
        };

    /// <summary>The backup has no record for a volume that only an earlier revision has to itself.</summary>
    private IEnumerable<AwaitedData> LocalVolumesOf(Service service)
    {
        var recorded = Volumes().Select(volume => volume.Name);
        var shared = SourcesOf(service, DataKind.LocalVolume);
        if (!HasAllData)
        {
            return shared
                .Where(source => !recorded.Contains(ServiceNeeds.Expand(service, source, 1, new Node())))
                .Select(source => Awaited(service, source, source, null));
        }

        return from source in shared.Union(SourcesOf(service, DataKind.Volume))
            from node in backup.Nodes.Where(node => !node.LocalVolumes.IsEmpty)
            from name in ServiceNeeds.NamesOn(new VolumeMap(StoreView.Empty), service, source, node)
            where node.LocalVolumes.Any(volume => volume.Name == name) && !recorded.Contains(name)
            select Awaited(service, source, name, node);
    }
}
