using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Volumes;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>Places tasks one by one if their nodes differ: each may be bound by a volume, or take the room of its predecessor.</summary>
internal sealed partial class SchedulingLoop
{
    /// <summary>Such groups whose tasks had to wait, each with the filters that select its nodes whatever runs on them.</summary>
    private readonly Dictionary<WaitingGroup, FilterPipeline> _postponed = [];

    /// <summary>The volumes that the current batch writes. A transaction can write an object only once.</summary>
    private readonly HashSet<string> _boundVolumes = new(StringComparer.Ordinal);

    private void PlaceOneByOne(WaitingGroup group, StoreView view, FilterPipeline filters, ChangeBatch batch, DateTimeOffset now)
    {
        var common = new VolumePlacement(view, _nodes, filters, now);
        using var predecessors = new Predecessors(view, _nodes, group.Tasks.First());
        var service = view.Services.Find(group.Key.ServiceId);
        var (map, kept) = (new VolumeMap(view), AnonymousVolumesOf(view, group.Tasks.First()));
        foreach (var task in group.Tasks.TakeWhile(_ => !batch.Overflowed))
        {
            predecessors.MakeRoomFor(task);
            var anonymous = kept.FindAll(volume => volume.Mount.Slot == task.Slot);
            var isFree = BindHome.Of(view, task) is null && TaskNeeds.AwaitedBy(view, task).IsEmpty;
            var placement = isFree ? common : new(view, _nodes, new(TaskNeeds.Of(view, task)), now);
            var hasVolumes = anonymous.Count > 0 || NamedVolume.MayBeIn(task.Spec);
            var (node, reason) = hasVolumes ? placement.Choose(task, anonymous) : placement.Best(task, _nodes.CandidatesFor(task));
            var volumes = node is null ? [] : placement.Bind(task, node);
            if (node is null || volumes.Exists(volume => _boundVolumes.Contains(volume.Id)))
            {
                _postponed[group] = _postponed.GetValueOrDefault(group) ?? FilterPipeline.OfPlacement(task);
                if (reason.IsNewTo(task))
                {
                    batch.Update(reason.ApplyTo(task));
                }
            }
            else if (batch.HasRoom(1 + volumes.Count))
            {
                var present = volumes.FindAll(volume => volume.NodeId == node.Id);
                var inherited = map.ClaimsOf(task).Where(claim => claim.IsAnonymous).Select(claim => (claim.Name, claim.Mount.Target));
                var bound = task with
                {
                    ExclusiveVolumes = [.. present.Select(volume => volume.Name)],
                    VolumeCopyIds = [.. present.Select(volume => volume.Identity?.CopyId ?? "")],
                    InheritedVolumes = KeptVolumes.Format(inherited),
                    NeedsItsFiles = service?.UpdateStatus?.State is UpdateState.Updating or UpdateState.RollbackStarted,
                };
                Assign(bound, node, batch, view.TimeOfDay(now));
                foreach (var volume in volumes)
                {
                    batch.Transaction.Update(volume);
                    _boundVolumes.Add(volume.Id);
                }
            }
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
