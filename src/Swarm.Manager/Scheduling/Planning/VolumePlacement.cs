using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Planning;

/// <summary>Where the volumes of a task let it run.</summary>
internal closed record VolumeVerdict
{
    /// <summary>The task has no volume to itself.</summary>
    internal sealed record Unbound : VolumeVerdict;

    /// <summary>It begins with empty volumes, on one of these nodes.</summary>
    internal sealed record Among(List<NodeInfo> Nodes) : VolumeVerdict;

    /// <summary>Its data is on this node, which can take it.</summary>
    internal sealed record Home(NodeInfo Node) : VolumeVerdict;

    internal sealed record Blocked(WaitReason Reason) : VolumeVerdict;
}

/// <summary>Applies the records of volumes to a waiting task (docs/architecture/volumes.md).</summary>
internal sealed class VolumePlacement(Outlook outlook)
{
    private readonly StoreView _view = outlook.View;
    private readonly SwarmTask _task = outlook.Task;
    private readonly VolumeMap _map = new(outlook.View);

    private bool HasSuitableNode => outlook.Nodes.Exists(outlook.Filters.Accepts);

    private WaitReason NoNode => WaitReason.NoNode(outlook.Filters.Explain(outlook.Nodes));

    /// <summary>Returns those of all slots. A command of `service run` has those of its service.</summary>
    internal static List<AnonymousVolume> AnonymousVolumesOf(StoreView view, SwarmTask task) =>
        AnonymousVolumes.KeptBy(new VolumeMap(view), view.Services.Find(task.Run?.ServiceId ?? task.ServiceId));

    /// <param name="anonymous">The anonymous volumes of the task's slot.</param>
    internal VolumeVerdict Decide(List<AnonymousVolume> anonymous)
    {
        if (MissingRecords(anonymous) is { } missing)
        {
            return new VolumeVerdict.Blocked(missing);
        }

        var volumes = _map.Of(_task);
        if (volumes.Count == 0)
        {
            return new VolumeVerdict.Unbound();
        }

        var loose = volumes.Where(IsLoose).ToList();
        var binding = volumes.Except(loose).Where(Binds).ToList();
        if (binding.Select(Obstacle).FirstOrDefault(reason => reason is not null) is { } obstacle)
        {
            return new VolumeVerdict.Blocked(new(TaskObstacle.VolumeData, obstacle));
        }

        var fresh = volumes.Except(loose).Except(binding).ToList();
        var free = outlook
            .Nodes.Where(node => fresh.TrueForAll(volume => MayBeginOn(volume, node)))
            .Where(node => loose.Count == 0 || MoveOn(node) is null)
            .ToList();
        return binding.Count == 0 ? new VolumeVerdict.Among(ForSharers(free, volumes, loose)) : AtHome(binding, free);
    }

    /// <summary>Returns how the task's volumes keep it off a node, which no filter knows.</summary>
    internal IEnumerable<Lack> LacksOf(NodeInfo node)
    {
        foreach (var volume in _map.Of(_task).Where(one => !IsLoose(one)))
        {
            var binds = Binds(volume);
            if (binds && volume.NodeId != node.Id)
            {
                var move = Remedy.RunForNode(RemedyKind.MoveData, "volume", "move", volume.Name);
                List<Remedy> remedies = _map.HasNamesake(volume, node.Id) ? [] : [move];
                yield return new Lack($"volume {volume.Name} is on {_map.NameOfNode(volume.NodeId)}", remedies);
            }
            else if (!binds && !MayBeginOn(volume, node))
            {
                yield return new Lack($"another volume {volume.Name} is in the way", []);
            }
        }
    }

    /// <summary>Returns why the task cannot start on a node on which a move is switching a volume that it mounts.</summary>
    internal WaitReason? MoveOn(NodeInfo node) => _map.SwitchingOn(node.Id, _task) is { } switching ? Moving(switching) : null;

    /// <summary>
    /// Returns the records to write with the assignment. Unchanged ones are written too, so that the assignment conflicts with a
    /// move that has just begun to stop the volume's tasks.
    /// </summary>
    internal List<ServiceVolume> RecordsOn(NodeInfo node) =>
        [.. _map.Of(_task).Select(volume => IsLoose(volume) ? volume : Bind(volume, node))];

    /// <summary>While the nodes are asked for the task's volumes, the locator says why it waits.</summary>
    private WaitReason? MissingRecords(List<AnonymousVolume> anonymous)
    {
        var isRemoved = _view.Services.Find(_task.ServiceId) is null or { PendingDelete: true };
        var hasJustReportedVolume = anonymous.Exists(volume => !_map.Named(volume.Name).Any());
        if (isRemoved || hasJustReportedVolume)
        {
            return WaitReason.Of(_task);
        }

        if (_map.ClaimsOf(_task).All(claim => _map.Find(_task, claim.Name) is not null))
        {
            return null;
        }

        var search = _task.Status.Obstacle == TaskObstacle.VolumeSearch ? WaitReason.Of(_task) : WaitReason.None;
        return HasSuitableNode ? search : NoNode;
    }

    /// <summary>Prefers the nodes on which a sharer has begun again already, and then those that suit all sharers.</summary>
    private List<NodeInfo> ForSharers(List<NodeInfo> free, IReadOnlyList<ServiceVolume> volumes, List<ServiceVolume> loose)
    {
        var sharers = VolumeGroup.Of(_map, volumes).Users.Select(FilterPipeline.OfPlacement).ToList();
        var common = free.FindAll(node => outlook.Filters.Accepts(node) && sharers.TrueForAll(sharer => sharer.Accepts(node)));
        var joined = common.FindAll(node => loose.Exists(volume => HasSharerOn(volume, node)));
        return new[] { joined, common }.FirstOrDefault(some => some.Count > 0, free);
    }

    private VolumeVerdict AtHome(List<ServiceVolume> binding, List<NodeInfo> free)
    {
        if (binding.Find(volume => volume.NodeId.Length == 0) is { } arriving)
        {
            return new VolumeVerdict.Blocked(Moving(arriving));
        }

        var home = outlook.Find(binding[0].NodeId)!;
        if (MoveOn(home) is { } move)
        {
            return new VolumeVerdict.Blocked(move);
        }

        var hasAllData = binding.TrueForAll(volume => volume.NodeId == home.Id);
        var takesTask = free.Contains(home) && outlook.Filters.Accepts(home);
        return hasAllData && takesTask ? new VolumeVerdict.Home(home) : new VolumeVerdict.Blocked(Unsuitable(binding, home));
    }

    private ServiceVolume Bind(ServiceVolume volume, NodeInfo node)
    {
        var isWatched = _map.ClaimsOf(_task).Any(claim => claim.Name == volume.Name && UnwrittenVolumes.BeginsAnywhere(_task, claim));
        var first = isWatched ? VolumeWrites.None : VolumeWrites.Unknown;
        return volume with
        {
            NodeId = node.Id,
            Move = Binds(volume) ? volume.Move : null,
            FirstTaskId = HasData(volume) ? "" : _task.Id,
            Writes = HasData(volume) ? volume.Writes : first,
            Users = [.. volume.Users.Select(user => user.ServiceName == _task.ServiceName ? user with { Slot = _task.Slot } : user)],
        };
    }

    /// <summary>
    /// Returns whether the task starts elsewhere without the volume. The record stays until the task has taken over its slot, so that a
    /// node which returns in time keeps its task and its data.
    /// </summary>
    private bool IsLoose(ServiceVolume volume)
    {
        if (!HasData(volume) || !_map.FailsOver(volume))
        {
            return false;
        }

        // Several users stay together while their node is only paused or full.
        return _view.PhaseOf(volume) switch
        {
            VolumePhase.Away => true,
            VolumePhase.Ready => IsTurnedAwayBy(volume.NodeId) && _map.IsUnwritten(volume) && _map.UsersOf(volume).Count() == 1,
            _ => false,
        };
    }

    private bool IsTurnedAwayBy(string nodeId) =>
        outlook.Find(nodeId) is { Node.Status.State: NodeState.Ready } node && !outlook.Filters.Accepts(node);

    private bool HasSharerOn(ServiceVolume volume, NodeInfo node) =>
        _map.MountersOf(volume.Name, node.Id)
            .Any(other => other.ServiceId != _task.ServiceId && _map.Find(other, volume.Name)?.Id == volume.Id);

    private bool HasData(ServiceVolume volume) =>
        volume.NodeId.Length > 0 && _view.Tasks.Find(volume.FirstTaskId)?.Status is not { State: TaskState.Rejected, Container: null };

    private bool Binds(ServiceVolume volume)
    {
        var isUnclear = _view.PhaseOf(volume) is VolumePhase.Unverified or VolumePhase.InDoubt;
        if (isUnclear || volume is { PendingCopyId.Length: > 0 } or { Move.Cause: VolumeMoveCause.Replacement } or { Standby: not null })
        {
            return true;
        }

        var failsOver = _view.Cluster?.WaitsForVolumes != true && VolumeTexts.AbsenceOf(_view.Nodes.Find(volume.NodeId)) is not null;
        return HasData(volume) && !failsOver;
    }

    private bool MayBeginOn(ServiceVolume volume, NodeInfo node) =>
        !volume.OutdatedNodeIds.Contains(node.Id) && !_map.HasNamesake(volume, node.Id);

    private string? Obstacle(ServiceVolume volume)
    {
        if (VolumeTexts.TroubleOf(_map, volume) is { } trouble)
        {
            return $"waiting for volume {volume.Name}: {trouble}; {VolumeTexts.Recovery(_map, volume)}";
        }

        return _view.PhaseOf(volume) == VolumePhase.Unverified
            ? $"waiting for volume {volume.Name}: after a recovery, all active nodes that are not down must list their copies first"
            : null;
    }

    private WaitReason Moving(ServiceVolume volume) => new(TaskObstacle.VolumeMove, VolumeTexts.Moving(_map, volume));

    private WaitReason Unsuitable(List<ServiceVolume> volumes, NodeInfo home)
    {
        if (volumes.Find(volume => volume.Move is not null) is { } moving)
        {
            return Moving(moving);
        }

        if (volumes.Find(volume => volume.Failure is not null) is { } failed)
        {
            return new(TaskObstacle.FailedMove, VolumeTexts.Failed(_map, failed, failed.Failure!));
        }

        if (!HasSuitableNode)
        {
            return NoNode;
        }

        var places = string.Join(", ", volumes.Select(volume => $"volume {volume.Name} is on node {_map.NameOfNode(volume.NodeId)}"));
        return WaitReason.NoNode($"{outlook.Filters.Explain([home])}: {places}; `swarm volume move {volumes[0].Name} NODE` moves it");
    }
}
