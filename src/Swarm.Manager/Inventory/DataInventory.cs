using Swarm.Manager.Features.Volumes;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Inventory;

/// <summary>
/// Says which data the cluster has, who needs it and where it is (docs/reference/inventory.md). It reads one view of the store, and keeps
/// nothing of its own. An instance is for one thread.
/// </summary>
public sealed partial class DataInventory(StoreView view)
{
    /// <summary>The services of which any revision needs a volume.</summary>
    public static readonly TableIndex<Service> WithVolumes = TableIndex<Service>.Where(service =>
        !service.PendingDelete && ServiceNeeds.Of(service).Any(need => need.Kind is DataKind.Volume or DataKind.LocalVolume)
    );

    public StoreView View => view;

    public VolumeMap Map { get; } = new(view);

    public IEnumerable<DataItem> All =>
        [.. Volumes(), .. WithBackups([.. LocalVolumes(), .. AnonymousVolumes(), .. BindMounts()]), .. Content()];

    /// <summary>What revisions need of each named volume, by its name.</summary>
    internal ILookup<string, Need> VolumeNeeds =>
        field ??= (
            from service in view.Services.In(WithVolumes).UnionBy(Map.Keepers, service => service.Id)
            let user = new DataUser(service.Spec.Annotations.Name, [service.History.Current])
            from need in ServiceNeeds.Of(service).Concat(Map.KeptBy(service).Select(volume => new Need(DataKind.Volume, volume.Name, user)))
            where need.Kind is DataKind.Volume or DataKind.LocalVolume
            from name in ServiceNeeds.NamesOf(Map, service, need.Source)
            select (name, need)
        ).ToLookup(pair => pair.name, pair => pair.need);

    /// <summary>Other data under the name of a recorded volume, by its node. A replica that was scaled away leaves such a copy.</summary>
    private ILookup<string, LocalVolume> Diverged =>
        field ??= (
            from volume in view.Volumes
            from other in volume.Others
            where other is { HasDiverged: true, SetAsideAt: null }
            select (other.NodeId, volume.Name)
        ).ToLookup(copy => copy.NodeId, copy => new LocalVolume { Name = copy.Name });

    private IEnumerable<Service> Services => view.Services.Where(service => !service.PendingDelete);

    public IEnumerable<DataItem> On(string nodeId) => All.Where(item => item.Parts.Any(holders => holders.Contains(nodeId)));

    internal List<DataItem> LastCopiesOn(string nodeId) => [.. All.Where(item => item.HasLastCopyOn(view, nodeId))];

    internal IEnumerable<LocalVolume> LocalVolumesOf(Node node) => ReportedBy(node).UnionBy(Diverged[node.Id], volume => volume.Name);

    /// <summary>A node of an earlier version reports none, so its tasks must tell.</summary>
    private IEnumerable<LocalVolume> ReportedBy(Node node)
    {
        if (node.Description.ReportsVolumes)
        {
            return node.LocalVolumes;
        }

        var mounted = view.TasksOnNode(node.Id).Where(task => task.Status.Container is not null).SelectMany(NamedVolume.Of);
        return mounted
            .Select(volume => volume.Name)
            .Distinct()
            .Where(name => VolumeNeeds[name].Any(need => need.Kind == DataKind.LocalVolume))
            .Select(name => new LocalVolume { Name = name });
    }

    private static List<DataUser> UsersOf(IEnumerable<Need> needs) =>
        [
            .. needs.GroupBy(
                need => need.User.Service,
                (service, same) => new DataUser(service, [.. same.SelectMany(need => need.User.Revisions).Distinct().Order()])
            ),
        ];

    private IEnumerable<EarlierCopy> CopiesOf(ServiceVolume volume)
    {
        if (volume.Standby is { TakenAt: { } taken } standby)
        {
            yield return new("standby", standby.NodeId, View.TimeOfDay(taken));
        }

        foreach (
            var old in volume.Others.Where(other =>
                other is { HasDiverged: false, SetAsideAt: not null } && other.DataId == volume.Data?.Id
            )
        )
        {
            yield return new("old copy", old.NodeId, old.ModifiedAt ?? View.TimeOfDay(old.SetAsideAt!.Value));
        }
    }

    private IEnumerable<DataItem> Volumes() =>
        from volume in view.Volumes
        where volume.HasData() && !Map.IsUnwritten(volume)
        let isThere = volume.NodeId.Length > 0
        select new DataItem(DataKind.Volume, volume.Id, volume.Name, UsersOf(volume), [isThere ? [volume.NodeId] : []])
        {
            Copies = [.. CopiesOf(volume)],
            BackedUpAt = volume.Backup?.DataId == volume.Data?.Id ? volume.Backup?.At : null,
        };

    /// <summary>Services that cannot share a node have separate volumes of one name. An owner may have any slot.</summary>
    private List<DataUser> UsersOf(ServiceVolume volume)
    {
        var strangers = Map.Named(volume.Name).Where(other => other.Id != volume.Id).SelectMany(other => other.Users);
        var users = UsersOf(VolumeNeeds[volume.Name].Where(need => !strangers.Any(user => user.ServiceName == need.User.Service)));
        if (users.Count > 0)
        {
            return users;
        }

        return [.. OwnersOf(volume).Select(owner => new DataUser(owner.Spec.Annotations.Name, [owner.History.Current]))];
    }

    internal IEnumerable<Service> OwnersOf(ServiceVolume volume) =>
        Map.UsersOf(volume).Select(task => view.Services.Find(task.ServiceId)!).Where(service => !service.PendingDelete);

    private IEnumerable<DataItem> LocalVolumes() =>
        from node in view.Nodes
        from volume in LocalVolumesOf(node)
        where !Map.Named(volume.Name).Any(recorded => recorded.HasData() && recorded.NodeId == node.Id)
        select new DataItem(
            DataKind.LocalVolume,
            $"{volume.Name}@{node.Id}",
            volume.Name,
            UsersOf(VolumeNeeds[volume.Name]),
            [
                [node.Id],
            ]
        )
        {
            BackedUpAt = volume.BackedUpAt,
        };
}
