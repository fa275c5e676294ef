using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>Places tasks one by one if their nodes differ: each may be tied to a node, or take the room of its predecessor.</summary>
internal sealed partial class SchedulingLoop
{
    /// <summary>Such groups whose tasks had to wait, each with the filters that select its nodes whatever runs on them.</summary>
    private readonly Dictionary<WaitingGroup, FilterPipeline> _postponed = [];

    /// <summary>The volumes that the current batch writes. A transaction can write an object only once.</summary>
    private readonly HashSet<string> _boundVolumes = new(StringComparer.Ordinal);

    private static bool GoesOneByOne(WaitingGroup group, SwarmTask first, StoreView view) =>
        group.HasReplacements
        || group.Nodes?.OnlyOneOf(view, first) is not null
        || NamedVolume.MayBeIn(first.Spec)
        || (first.NodeId.Length == 0 && MayHaveHome(view, first))
        || AnonymousVolumesOf(view, first).Count > 0
        || !TaskNeeds.AwaitedBy(view, first).IsEmpty;

    private static bool MayHaveHome(StoreView view, SwarmTask first) =>
        !first.Spec.Container.Mounts.IsDefaultOrEmpty
        && view.Services.Find(first.ServiceId) is { } service
        && (first.Spec.Container.Mounts.Any(mount => MountClass.Of(service.Spec, mount).IsOwned) || BindHome.Of(view, first) is not null);

    private void PlaceOneByOne(
        WaitingGroup group,
        IEnumerable<SwarmTask> due,
        Turn turn,
        StoreView view,
        FilterPipeline filters,
        ChangeBatch batch,
        DateTimeOffset now
    )
    {
        var common = new VolumePlacement(view, _nodes, filters, now);
        using var predecessors = new Predecessors(view, _nodes, group.Tasks.First());
        var kept = AnonymousVolumesOf(view, group.Tasks.First());
        foreach (var task in due.TakeWhile(_ => !batch.Overflowed))
        {
            predecessors.MakeRoomFor(task);
            var only = _nodes.Find(group.Nodes?.OnlyOneOf(view, task) ?? "");
            var opened = _kept.Open(view, task, filters, isTied: only is not null);
            var anonymous = kept.FindAll(volume => volume.Mount.Slot == task.Slot);
            var isFree = BindHome.Of(view, task) is null && TaskNeeds.AwaitedBy(view, task).IsEmpty;
            var placement = isFree ? common : new(view, _nodes, new(TaskNeeds.Of(view, task)), now);
            var hasVolumes = anonymous.Count > 0 || NamedVolume.MayBeIn(task.Spec);
            var (node, reason) = hasVolumes ? placement.Choose(task, anonymous) : placement.Best(task, _nodes.CandidatesFor(task));
            var volumes = node is null ? [] : placement.Bind(task, node);
            var hasReturned = false;
            if (node is null || volumes.Exists(volume => _boundVolumes.Contains(volume.Id)))
            {
                var explained = Explained(task, reason, only, view);
                if (!ReferenceEquals(explained, task))
                {
                    batch.Update(explained);
                }

                Claim(task, only ?? node, reason, placement, view);
                _postponed[group] = _postponed.GetValueOrDefault(group) ?? FilterPipeline.OfPlacement(task);
                NoteWait(group, task);
            }
            else if ((turn != Turn.Return || node == _kept.NodeOf(task)) && batch.HasRoom(1 + volumes.Count))
            {
                AssignWithVolumes(task, node, volumes, view, batch, now);
                hasReturned = node == _kept.NodeOf(task);
            }

            _kept.Close(opened, hasReturned);
        }
    }

    private void AssignWithVolumes(
        SwarmTask task,
        NodeInfo node,
        List<ServiceVolume> volumes,
        StoreView view,
        ChangeBatch batch,
        DateTimeOffset now
    )
    {
        var present = volumes.FindAll(volume => volume.NodeId == node.Id);
        var inherited = new VolumeMap(view)
            .ClaimsOf(task)
            .Where(claim => claim.IsAnonymous)
            .Select(claim => (claim.Name, claim.Mount.Target));
        var bound = task with
        {
            ExclusiveVolumes = [.. present.Select(volume => volume.Name)],
            VolumeCopyIds = [.. present.Select(volume => volume.Identity?.CopyId ?? "")],
            InheritedVolumes = KeptVolumes.Format(inherited),
            ExpectedStorage = BindHome.ExpectedBy(view, task),
            NeedsItsFiles = view.Services.Find(task.ServiceId)?.UpdateStatus?.State is UpdateState.Updating or UpdateState.RollbackStarted,
        };
        Assign(bound, node, batch, view.TimeOfDay(now));
        foreach (var volume in volumes)
        {
            batch.Transaction.Update(volume);
            _boundVolumes.Add(volume.Id);
        }
    }

    /// <summary>Returns the task with the reason for its wait, and without a kept place to which it cannot return.</summary>
    private SwarmTask Explained(SwarmTask task, WaitReason reason, NodeInfo? only, StoreView view)
    {
        if (only is not null && _nodes.All.Count > 1 && reason.Obstacle == TaskObstacle.NoNode && PossibleNodes.LacksRoom(task, only))
        {
            var advice = $"; `swarm rebalance {task.ServiceName}` moves other tasks off node {only.Node.Description.Hostname}";
            reason = reason.Text.EndsWith(advice, StringComparison.Ordinal) ? reason : WaitReason.NoNode(reason.Text + advice);
        }

        if (_kept.NodeOf(task) is { } kept && ((only ?? kept) != kept || !_kept.IsUsable(view, task, isTied: only is not null)))
        {
            return reason.ApplyTo(task) with { KeptPlace = null };
        }

        return reason.IsNewTo(task) ? reason.ApplyTo(task) : task;
    }

    /// <summary>A task does not lose its turn while the nodes are asked for its volumes. It claims the node that it would get.</summary>
    private void Claim(SwarmTask task, NodeInfo? node, WaitReason reason, VolumePlacement placement, StoreView view)
    {
        if (!KeptPlaces.NeedsRoom(task))
        {
            return;
        }

        if (node is null && reason.Obstacle is TaskObstacle.None or TaskObstacle.VolumeSearch)
        {
            (node, _) = placement.Best(task, _nodes.All);
        }

        if (node is not null && !(node == _kept.NodeOf(task) && KeptPlaces.Covers(task.KeptPlace!, task)))
        {
            _claims.Add(view, task, node);
        }
    }

    /// <summary>A command of `service run` has those of its service.</summary>
    private static List<AnonymousVolume> AnonymousVolumesOf(StoreView view, SwarmTask task) =>
        AnonymousVolumes.KeptBy(new VolumeMap(view), view.Services.Find(task.Run?.ServiceId ?? task.ServiceId));

    private void MarkPostponed(StoreCommit commit)
    {
        if (_postponed.Count == 0)
        {
            return;
        }

        var concernsAll = VolumeMap.IsAffectedBy(commit) || commit.Changes.Any(ConcernsAllPostponed);
        var services = commit.Changes.Select(change => (change.Object as SwarmTask)?.ServiceId ?? change.Object.Id).ToHashSet();
        if (!concernsAll && _freed.Count == 0 && commit.Changes.All(change => change.Table != TableKind.Service))
        {
            return;
        }

        foreach (var (group, placement) in _postponed)
        {
            if (concernsAll || services.Contains(group.Key.ServiceId) || IsFreedFor(placement))
            {
                Mark(group.Mark);
                _postponed.Remove(group);
            }
        }
    }

    /// <summary>Services share and inherit data, and a volume whose first task was rejected has none.</summary>
    private static bool ConcernsAllPostponed(StoreChange change) =>
        change.Object switch
        {
            Service service => !service.Spec.Task.Container.Mounts.IsEmpty
                || change.Old is Service { Spec.Task.Container.Mounts.IsEmpty: false },
            SwarmTask task => !task.ExclusiveVolumes.IsEmpty && task.Status.State.IsTerminal(),
            var other => other is Node or Cluster,
        };
}
