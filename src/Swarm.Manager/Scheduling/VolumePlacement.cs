using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Volumes;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>Chooses nodes for the waiting tasks of a service with named volumes.</summary>
internal sealed class VolumePlacement(StoreView view, NodeTable nodes, FilterPipeline filters, DateTimeOffset now)
{
    private readonly VolumeMap _map = new(view);
    private ILookup<ulong, SwarmTask>? _bySlot;

    /// <summary>Returns the node for a task, or why it waits. While the nodes are asked for its volumes, the locator says why.</summary>
    internal (NodeInfo? Node, WaitReason Reason) Choose(SwarmTask task)
    {
        if (view.Services.Find(task.ServiceId) is null or { PendingDelete: true })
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

        var binding = volumes.Where(Binds).ToList();
        if (binding.Select(Obstacle).FirstOrDefault(reason => reason is not null) is { } obstacle)
        {
            return (null, new(TaskObstacle.VolumeData, obstacle));
        }

        var free = nodes.All.Where(node => volumes.Except(binding).All(volume => MayBeginOn(volume, node))).ToList();
        if (binding.Count == 0)
        {
            var sharers = VolumeGroup.Of(_map, volumes).Users.Select(FilterPipeline.OfPlacement).ToList();
            var common = free.FindAll(node => filters.Accepts(node) && sharers.TrueForAll(sharer => sharer.Accepts(node)));
            return Best(task, common.Count > 0 ? common : free);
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
        [
            .. _map.Of(task)
                .Select(volume =>
                    volume with
                    {
                        NodeId = node.Id,
                        Move = Binds(volume) ? volume.Move : null,
                        FirstTaskId = HasData(volume) ? "" : task.Id,
                        Users =
                        [
                            .. volume.Users.Select(user => user.ServiceName == task.ServiceName ? user with { Slot = task.Slot } : user),
                        ],
                    }
                ),
        ];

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

        return node.ActiveOf(task.ServiceId) == 0 && !node.IsFaulty(task, now) && filters.Accepts(node) ? node : null;
    }

    internal (NodeInfo?, WaitReason) Best(SwarmTask task, IReadOnlyList<NodeInfo> candidates)
    {
        var best = new Spread(task, NodeBranches.Of(candidates, task.Spec.Placement.SpreadOver), filters, now).Best;
        return (best, best is null ? WaitReason.NoNode(filters.Explain(candidates)) : WaitReason.None);
    }
}
