using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>Chooses nodes for the waiting tasks of a service with named volumes.</summary>
internal sealed class VolumePlacement(StoreView view, NodeTable nodes, FilterPipeline filters, DateTimeOffset now)
{
    private readonly VolumeMap _map = new(view);
    private ILookup<ulong, SwarmTask>? _bySlot;

    /// <summary>Returns the node for a task, or why it waits. While the nodes are asked for its volumes, the locator says why.</summary>
    /// <param name="anonymous">The anonymous volumes of its slot. One that was only just reported is about to get its record.</param>
    internal (NodeInfo? Node, WaitReason Reason) Choose(SwarmTask task, List<AnonymousVolume> anonymous)
    {
        if (view.Services.Find(task.ServiceId) is null or { PendingDelete: true } || anonymous.Exists(one => !_map.Named(one.Name).Any()))
        {
            return (null, WaitReason.Of(task));
        }

        if (_map.ClaimsOf(task).Any(claim => _map.Find(task, claim.Name) is null))
        {
            var search = task.Status.Obstacle == TaskObstacle.VolumeSearch ? WaitReason.Of(task) : WaitReason.None;
            return (null, nodes.All.Any(filters.Accepts) ? search : WaitReason.NoNode(filters.Explain(nodes.All)));
        }

        var volumes = _map.Of(task);
        if (volumes.Count == 0)
        {
            return Unbound(task);
        }

        var loose = volumes.Where(IsLoose).ToList();
        var binding = volumes.Except(loose).Where(Binds).ToList();
        if (binding.Select(Obstacle).FirstOrDefault(reason => reason is not null) is { } obstacle)
        {
            return (null, new(TaskObstacle.VolumeData, obstacle));
        }

        var fresh = volumes.Except(loose).Except(binding).ToList();
        var free = nodes
            .All.Where(node => fresh.TrueForAll(volume => MayBeginOn(volume, node)))
            .Where(node => loose.Count == 0 || _map.SwitchingOn(node.Id, task) is null)
            .ToList();
        if (binding.Count == 0)
        {
            var sharers = VolumeGroup.Of(_map, volumes).Users.Select(FilterPipeline.OfPlacement).ToList();
            var common = free.FindAll(node => filters.Accepts(node) && sharers.TrueForAll(sharer => sharer.Accepts(node)));
            var joined = common.FindAll(node => loose.Exists(volume => HasSharerOn(volume, node, task)));
            return Best(task, new[] { joined, common }.FirstOrDefault(some => some.Count > 0, free));
        }

        if (binding.Find(volume => volume.NodeId.Length == 0) is { } arriving)
        {
            return (null, Moving(arriving));
        }

        var home = nodes.Find(binding[0].NodeId)!;
        if (_map.SwitchingOn(home.Id, task) is { } switching)
        {
            return (null, Moving(switching));
        }

        var isSuitable = binding.TrueForAll(volume => volume.NodeId == home.Id) && free.Contains(home) && filters.Accepts(home);
        return isSuitable ? (home, WaitReason.None) : (null, Unsuitable(binding, home));
    }

    /// <summary>
    /// Returns the records to write with the assignment. Unchanged ones are written too, so that the assignment conflicts with a
    /// move that has just begun to stop the volume's tasks.
    /// </summary>
    internal List<ServiceVolume> Bind(SwarmTask task, NodeInfo node) =>
        [.. _map.Of(task).Select(volume => IsLoose(volume) ? volume : Bind(volume, task, node))];

    private ServiceVolume Bind(ServiceVolume volume, SwarmTask task, NodeInfo node)
    {
        var isWatched = _map.ClaimsOf(task).Any(claim => claim.Name == volume.Name && UnwrittenVolumes.BeginsAnywhere(task, claim));
        var first = isWatched ? VolumeWrites.None : VolumeWrites.Unknown;
        return volume with
        {
            NodeId = node.Id,
            Move = Binds(volume) ? volume.Move : null,
            FirstTaskId = HasData(volume) ? "" : task.Id,
            Writes = HasData(volume) ? volume.Writes : first,
            Users = [.. volume.Users.Select(user => user.ServiceName == task.ServiceName ? user with { Slot = task.Slot } : user)],
        };
    }

    /// <summary>
    /// Returns whether the task starts elsewhere without the volume. The record stays until the task has taken over its slot, so that a
    /// node which returns in time keeps its task and its data.
    /// </summary>
    private bool IsLoose(ServiceVolume volume)
    {
        var phase = view.PhaseOf(volume);
        if (phase is not (VolumePhase.Away or VolumePhase.Ready) || !HasData(volume) || !_map.FailsOver(volume))
        {
            return false;
        }

        // Several users stay together while their node is only paused or full.
        return phase == VolumePhase.Away
            || (
                nodes.Find(volume.NodeId) is { Node.Status.State: NodeState.Ready } home
                && !filters.Accepts(home)
                && _map.IsUnwritten(volume)
                && _map.UsersOf(volume).Count() == 1
            );
    }

    private bool HasSharerOn(ServiceVolume volume, NodeInfo node, SwarmTask task) =>
        _map.MountersOf(volume.Name, node.Id)
            .Any(other => other.ServiceId != task.ServiceId && _map.Find(other, volume.Name)?.Id == volume.Id);

    private bool HasData(ServiceVolume volume) =>
        volume.NodeId.Length > 0 && view.Tasks.Find(volume.FirstTaskId)?.Status is not { State: TaskState.Rejected, Container: null };

    private bool Binds(ServiceVolume volume)
    {
        var isUnclear = view.PhaseOf(volume) is VolumePhase.Unverified or VolumePhase.InDoubt;
        if (isUnclear || volume is { PendingCopyId.Length: > 0 } or { Move.Cause: VolumeMoveCause.Replacement } or { Standby: not null })
        {
            return true;
        }

        var failsOver = view.Cluster?.WaitsForVolumes != true && VolumeTexts.AbsenceOf(view.Nodes.Find(volume.NodeId)) is not null;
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

        return view.PhaseOf(volume) == VolumePhase.Unverified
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

        if (!nodes.All.Any(filters.Accepts))
        {
            return WaitReason.NoNode(filters.Explain(nodes.All));
        }

        var places = string.Join(", ", volumes.Select(volume => $"volume {volume.Name} is on node {_map.NameOfNode(volume.NodeId)}"));
        return WaitReason.NoNode($"{filters.Explain([home])}: {places}; `swarm volume move {volumes[0].Name} NODE` moves it");
    }

    private (NodeInfo?, WaitReason) Unbound(SwarmTask task)
    {
        var candidates = nodes.CandidatesFor(task).ToList();
        var switching = candidates.FindAll(node => filters.Accepts(node) && _map.SwitchingOn(node.Id, task) is not null);
        if (task.NodeId.Length == 0 && Previous(task) is { } previous && !switching.Contains(previous))
        {
            return (previous, WaitReason.None);
        }

        var (best, reason) = Best(task, [.. candidates.Except(switching)]);
        return (best, best is null && switching is [var first, ..] ? Moving(_map.SwitchingOn(first.Id, task)!) : reason);
    }

    /// <summary>A task that no volume binds still prefers the node of its predecessor, unless another replica runs there.</summary>
    private NodeInfo? Previous(SwarmTask task)
    {
        _bySlot ??= view.TasksOfService(task.ServiceId).Where(one => one.NodeId.Length > 0 && !one.IsWithdrawn).ToLookup(one => one.Slot);
        if (
            _bySlot[task.Slot].MaxBy(one => one.Meta.CreatedAt) is not { Status.Container: not null } last
            || nodes.Find(last.NodeId) is not { } node
        )
        {
            return null;
        }

        return node.ActiveOf(task.ServiceId) == 0 && IsSoundFor(task, node) ? node : null;
    }

    private bool IsSoundFor(SwarmTask task, NodeInfo node) => !node.IsFaulty(task, now) && filters.Accepts(node);

    internal (NodeInfo?, WaitReason) Best(SwarmTask task, IReadOnlyList<NodeInfo> candidates)
    {
        if (task.KeptPlace is { } place && nodes.Find(place.NodeId) is { } kept && candidates.Contains(kept) && IsSoundFor(task, kept))
        {
            return (kept, WaitReason.None);
        }

        var best = new Spread(task, NodeBranches.Of(candidates, task.Spec.Placement.SpreadOver), filters, now).Best;
        return (best, best is null ? WaitReason.NoNode(filters.Explain(candidates)) : WaitReason.None);
    }
}
