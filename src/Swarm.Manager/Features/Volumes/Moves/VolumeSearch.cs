using Swarm.Model;
using Swarm.Model.Templates;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>Decides from a survey of the nodes which record a task's claim gets. It writes nothing.</summary>
internal sealed class VolumeSearch(VolumeMap map, SwarmTask task, string name, NodeCopies[] survey)
{
    /// <summary>The records with the name. Services that cannot share a node have one each.</summary>
    private readonly List<ServiceVolume> _known = [.. map.Named(name)];

    /// <summary>The nodes that have a volume with the name, unless a record calls their copy outdated.</summary>
    private List<NodeCopies> Found =>
        field ??= [
            .. survey.Where(node => node.Live(name) is not null && !_known.Exists(volume => volume.OutdatedNodeIds.Contains(node.NodeId))),
        ];

    internal Location Decide() => UsedNode() is { } used ? OnNode(used) : Anywhere();

    /// <summary>Returns the node on which the service uses the volume, or last did if the data may still be there.</summary>
    private string? UsedNode()
    {
        if (task.NodeId.Length > 0 && map.SwitchingOn(task.NodeId, task) is null)
        {
            return task.NodeId;
        }

        var last = map
            .View.TasksOfService(task.ServiceId)
            .Where(one => one.Status.Container is not null && one.DesiredState != TaskState.Remove && NamedVolume.IsMountedBy(one, name))
            .MaxBy(one => one.Meta.CreatedAt)
            ?.NodeId;
        var isSilent = _known.Count == 0 && survey.Any(node => node.NodeId == last && node.Error is not null);
        return isSilent || Found.Exists(node => node.NodeId == last) ? last : null;
    }

    private Location OnNode(string used)
    {
        if (_known.Find(volume => volume.NodeId == used || volume.IsUnbound) is { } there)
        {
            return new Location.Join(Placed(there, [used]));
        }

        if (_known.Find(volume => WouldBeEmptied(volume, used)) is { } full)
        {
            return new Location.Return(full with { OutdatedNodeIds = full.OutdatedNodeIds.Add(used) });
        }

        if (_known.Find(volume => Follows(volume, used)) is { } elsewhere)
        {
            return new Location.Follow(Placed(RecordPlace.Left(map, elsewhere, used), [used]));
        }

        return new Location.Create(Placed(NewRecord(), [used]));
    }

    private Location Anywhere()
    {
        var shared = Shareable();
        var record = shared ?? NewRecord();
        var placed = Placed(record, Holders(record));
        if (map.View.PhaseOf(placed) == VolumePhase.New && AwaitedNode() is { } silent)
        {
            return new Location.Wait(silent);
        }

        return shared is null ? new Location.Create(placed) : new Location.Join(placed);
    }

    /// <summary>Returns whether the last replica of a service runs on an empty copy, while the recorded one has data.</summary>
    private bool WouldBeEmptied(ServiceVolume volume, string used) =>
        map.View.PhaseOf(volume) == VolumePhase.Ready
        && !map.IsUnwritten(volume)
        && HasNoOtherService(volume)
        && Found.Exists(node => node.NodeId == used && node.Live(name) is { IsEmpty: true, IsUnbound: false })
        && Found.Exists(node => node.NodeId == volume.NodeId && !node.Live(name)!.IsEmpty);

    /// <summary>A record follows a task if no other service has it, or if it is unwritten and the others can come too.</summary>
    private bool Follows(ServiceVolume volume, string used)
    {
        if (!volume.HasData())
        {
            return true;
        }

        if (volume.PendingCopyId.Length > 0)
        {
            return false;
        }

        if (HasNoOtherService(volume))
        {
            return true;
        }

        return volume.Id == map.Find(task, name)?.Id
            && map.IsUnwritten(volume)
            && map.View.Nodes.Find(used) is { } node
            && VolumeGroup.Of(map, volume).Users.All(user => map.MayStay(user, node));
    }

    private bool HasNoOtherService(ServiceVolume volume) => volume.Users.All(user => user.ServiceName == task.ServiceName);

    /// <summary>Returns a volume whose services can run on one node with the task. Services that cannot keep separate data.</summary>
    private ServiceVolume? Shareable() =>
        _known.Find(volume => volume.IsUnbound || VolumeMap.Suits(task, map.View.Nodes.Find(volume.NodeId)))
        ?? _known.Find(volume =>
            map.View.Nodes.Any(node => VolumeGroup.Of(map, volume).Users.Append(task).All(user => VolumeMap.Suits(user, node)))
        );

    /// <summary>Returns the nodes with data that the task may take. Data of other containers is not taken from them.</summary>
    private List<string> Holders(ServiceVolume volume)
    {
        var beginsAnywhere = map.ClaimsOf(task).Any(claim => claim.Name == name && UnwrittenVolumes.BeginsAnywhere(task, claim));
        return
        [
            .. from node in Found
            let copy = node.Live(name)!
            where !copy.IsEmpty && !map.HasNamesake(volume, node.NodeId)
            where !(copy.IsUnwritten && beginsAnywhere)
            where !copy.HasContainers || VolumeMap.Suits(task, map.View.Nodes.Find(node.NodeId))
            select node.NodeId,
        ];
    }

    private NodeCopies? AwaitedNode()
    {
        var silent = survey.Where(node => node.IsAwaited(map.View)).MinBy(node => node.NodeId, StringComparer.Ordinal);
        return map.View.Cluster?.WaitsForVolumes == true ? silent : null;
    }

    /// <summary>Two managers that create a record at once choose the same id, so that one of them fails.</summary>
    private ServiceVolume NewRecord() =>
        new()
        {
            Id = Enumerable.Range(1, _known.Count + 1).Select(number => $"{name}~{number}").First(id => map.View.Volumes.Find(id) is null),
            Name = name,
            Recoveries = map.View.Cluster?.Recoveries ?? 0,
        };

    /// <summary>A record that has a node or a doubt stays as it is.</summary>
    private ServiceVolume Placed(ServiceVolume volume, List<string> holders) =>
        volume is { NodeId: "", Doubt: VolumeDoubt.None } ? RecordPlace.WithHolder(map, volume, holders, survey) : volume;
}
