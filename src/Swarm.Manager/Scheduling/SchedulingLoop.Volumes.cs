using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>Places tasks with named volumes one by one, because each may be bound to another node.</summary>
internal sealed partial class SchedulingLoop
{
    /// <summary>The marks of groups with volumes whose tasks had to wait.</summary>
    private readonly HashSet<string> _waitingForVolumes = new(StringComparer.Ordinal);

    /// <summary>The volumes that the current batch writes. A transaction can write an object only once.</summary>
    private readonly HashSet<string> _boundVolumes = new(StringComparer.Ordinal);

    private void PlaceWithVolumes(WaitingGroup group, VolumePlacement placement, ChangeBatch batch, DateTimeOffset now)
    {
        foreach (var task in group.Tasks.TakeWhile(_ => !batch.Overflowed))
        {
            var (node, reason) = placement.Choose(task);
            var volumes = node is null ? [] : placement.Bind(task, node);
            if (node is null || volumes.Exists(volume => _boundVolumes.Contains(volume.Id)))
            {
                _waitingForVolumes.Add(group.Mark);
                if (task.Status.Error != reason)
                {
                    Explain(task, reason, batch);
                }
            }
            else if (batch.HasRoom(1 + volumes.Count))
            {
                Assign(task with { ExclusiveVolumes = [.. volumes.Select(volume => volume.Name)] }, node, batch, now);
                foreach (var volume in volumes)
                {
                    batch.Transaction.Update(volume);
                    _boundVolumes.Add(volume.Id);
                }
            }
        }
    }

    private void MarkWaitingForVolumes(StoreCommit commit)
    {
        if (_waitingForVolumes.Count > 0 && (_freed.Count > 0 || commit.Changes.Any(change => change.Table != TableKind.Task)))
        {
            foreach (var mark in _waitingForVolumes)
            {
                Mark(mark);
            }

            _waitingForVolumes.Clear();
        }
    }
}
