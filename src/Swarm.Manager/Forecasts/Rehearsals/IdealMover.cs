using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Forecasts.Rehearsals;

/// <summary>Stands in for <see cref="VolumeMover"/> and <see cref="CopyInstaller"/>, with copies that succeed at once.</summary>
internal sealed class IdealMover : ControlLoop
{
    /// <summary>When each move that runs got its turn.</summary>
    private readonly SortedDictionary<string, DateTimeOffset> _begun = new(StringComparer.Ordinal);

    internal override string Name => "ideal mover";

    internal override void Observe(StoreCommit commit)
    {
        if (_begun.Count > 0 || IdealLocator.ConcernsVolumes(commit))
        {
            Mark(Name);
        }
    }

    protected override void Begin(StoreView view) => Mark(Name);

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        var moves = MoveWaits.Open(view);
        _begun.Keys.Where(id => !moves.Contains(id)).ToList().ForEach(id => _begun.Remove(id));
        MoveWaits.Admitted(moves, running: _begun.Keys).ForEach(id => _begun[id] = now);
        foreach (var (id, since) in _begun)
        {
            var changed = Advanced(view, [.. moves[id]], patience: since + MoveWaits.ReplicaPatience - now);
            if (batch.HasRoom(changed.Count))
            {
                changed.ForEach(volume => batch.Transaction.Update(volume));
            }
        }

        // A transaction can write a record only once, and its commit marks this loop again.
        var unsettled = batch.IsEmpty ? view.Volumes.Where(volume => CopyInstaller.IsUnsettled(view, volume)) : [];
        foreach (var settled in unsettled.Select(volume => Settled(view, volume)).OfType<ServiceVolume>())
        {
            batch.Update(settled);
        }
    }

    /// <summary>Returns the record after its nodes have followed a switch, or <c>null</c> if none of them can.</summary>
    private static ServiceVolume? Settled(StoreView view, ServiceVolume volume)
    {
        var due = CopyInstaller.DueNodesOf(view, volume);
        if (volume.PendingCopyId.Length > 0)
        {
            return due.Any(id => view.Nodes.Find(id) is not null) ? volume with { PendingCopyId = "" } : null;
        }

        var free = due.Where(id => !new VolumeMap(view).MountersOf(volume.Name, id).Any()).ToList();
        return free.Count > 0 ? volume with { OutdatedNodeIds = volume.OutdatedNodeIds.RemoveRange(free) } : null;
    }

    /// <summary>Returns the records after the move's next step, or none if it waits.</summary>
    private List<ServiceVolume> Advanced(StoreView view, List<ServiceVolume> volumes, TimeSpan patience)
    {
        var move = volumes[0].Move!;
        var ends = volumes.Select(volume => volume.NodeId).Where(_ => move.Cause != VolumeMoveCause.Replacement).Append(move.TargetNodeId);
        if (ends.Any(id => NodeHealth.IsLost(view.Nodes.Find(id))))
        {
            return volumes.ConvertAll(volume => MoveSteps.Fail(volume, "one of its nodes is down or was removed", view.Now));
        }

        if (move.IsStopping)
        {
            return MoveWaits.HaveTasksStopped(view, volumes) ? volumes.ConvertAll(one => MoveSteps.Switch(one, one.Move!.CopyId)) : [];
        }

        var wait = MoveWaits.AreOtherReplicasUp(view, volumes) ? MoveWaits.TimeToProof(view, volumes) : patience;
        if (patience <= TimeSpan.Zero || wait <= TimeSpan.Zero)
        {
            return volumes.ConvertAll(MoveSteps.Stop);
        }

        MarkWithin(Name, wait);
        return [];
    }
}
