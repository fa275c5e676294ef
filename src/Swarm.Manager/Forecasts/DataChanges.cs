using Swarm.Manager.Features.Volumes;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Forecasts;

/// <summary>Says which data a rehearsal has moved, and which its tasks have left.</summary>
internal sealed class DataChanges(StoreView before)
{
    private readonly VolumeMap _map = new(before);

    /// <summary>The ids of the records whose data was copied. A record also changes its node if it fails over without its data.</summary>
    private readonly HashSet<string> _copied = new(StringComparer.Ordinal);

    internal void Observe(StoreCommit commit) =>
        _copied.UnionWith(
            commit.Changes.Select(change => change.New).OfType<ServiceVolume>().Where(IsArriving).Select(volume => volume.Id)
        );

    internal List<DataChange> Of(List<ChangedSlot> slots, StoreView after, Certainty certainty) =>
        [
            .. before
                .Volumes.Where(volume => volume.NodeId.Length > 0 && volume.HasData())
                .SelectMany(volume => OfRecord(volume, after, certainty))
                .Concat(slots.SelectMany(slot => OfSlot(slot, after)))
                .DistinctBy(change => change with { IsCertain = true })
                .OrderBy(change => change.Service, StringComparer.Ordinal)
                .ThenBy(change => change.Name, StringComparer.Ordinal)
                .ThenBy(change => change.FromNodeId, StringComparer.Ordinal),
        ];

    private static bool IsArriving(ServiceVolume volume) => volume.PendingCopyId.Length > 0;

    private static string AnonymousAt(string target) => $"an anonymous volume at {target}";

    /// <summary>A volume with a record moves or is lost even if its service has no task at the moment.</summary>
    private IEnumerable<DataChange> OfRecord(ServiceVolume volume, StoreView after, Certainty certainty)
    {
        var nodeId = after.Volumes.Find(volume.Id)?.NodeId ?? "";
        var hasLeft = nodeId != volume.NodeId;
        var losesNode = before.Nodes.Find(volume.NodeId) is not null && after.Nodes.Find(volume.NodeId) is null;
        var moves = hasLeft && _copied.Contains(volume.Id);
        var staysBehind = (hasLeft || losesNode) && !_map.IsUnwritten(volume);
        var name = volume.Anonymous is { } mount ? AnonymousAt(mount.Target) : $"volume {volume.Name}";
        var (fate, target) = moves ? (DataFate.Moves, nodeId) : (DataFate.StaysBehind, "");
        return from user in moves || staysBehind ? _map.UsersOf(volume) : []
            select new DataChange(user.ServiceName, name, fate, volume.NodeId, target)
            {
                IsCertain = losesNode || certainty.Covers(user.ServiceId),
            };
    }

    private IEnumerable<DataChange> OfSlot(ChangedSlot slot, StoreView after)
    {
        if (slot.Present is not { Status.Container: not null } task || before.Services.Find(task.ServiceId) is not { } service)
        {
            return [];
        }

        var leavesNode = slot.Change.Action == SlotAction.Move || after.Nodes.Find(task.NodeId) is null;
        var getsNewContainer = slot.Change is { Action: not SlotAction.Stop, KeepsRunning: false };
        var names = (leavesNode ? OnNode(service, task, slot.Next, after) : []).Concat(
            leavesNode || getsNewContainer ? EndingWith(service, task) : []
        );
        return from name in names
            select new DataChange(task.ServiceName, name, DataFate.StaysBehind, task.NodeId, "") { IsCertain = slot.Change.IsCertain };
    }

    /// <summary>Returns the task's volumes and paths that only its node has, and that do not follow it.</summary>
    private IEnumerable<string> OnNode(Service service, SwarmTask task, SwarmTask? next, StoreView after)
    {
        var found = StorageList.ReportedBy(task).ToList();
        foreach (var mount in task.Spec.Container.Mounts)
        {
            var asked = MountClass.Of(service.Spec, mount);
            var data = found.Count > 0 ? asked.With(found.Find(pair => pair.Mount == mount).Storage) : asked;
            var name = NameScope.Of(task, data.Source).Name;

            // A plain volume is on one node, whatever its label says.
            var isLocal = data.Place == MountPlace.Volume || data is { Place: MountPlace.Path or MountPlace.Device, IsShared: false };
            var follows = _map.Named(name).Any(volume => volume.NodeId == task.NodeId && Accounts(volume, next, after));
            if (data.HoldsData && isLocal && !follows && name.Length > 0)
            {
                yield return name.StartsWith('/') ? name : $"volume {name}";
            }
        }
    }

    /// <summary>Returns whether the volume arrives with the next task, or has nothing that could be lost.</summary>
    private bool Accounts(ServiceVolume volume, SwarmTask? next, StoreView after) =>
        _map.IsUnwritten(volume) || (_copied.Contains(volume.Id) && after.Volumes.Find(volume.Id)?.NodeId == next?.NodeId);

    /// <summary>Returns the anonymous volumes that no later task gets, even on the same node.</summary>
    private IEnumerable<string> EndingWith(Service service, SwarmTask task) =>
        from volume in KeptVolumes.UsedBy(task)
        where MountClass.Of(service.Spec, MountClass.At(task.Spec, volume.Target)) is { HoldsData: true, Place: MountPlace.Anonymous }
        where !_map.Named(volume.Name).Any()
        select AnonymousAt(volume.Target);
}
