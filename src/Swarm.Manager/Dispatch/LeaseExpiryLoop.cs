using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;
using Swarm.Store.Replication;

namespace Swarm.Manager.Dispatch;

/// <summary>Records that the leases of a lost node have run out. Its keys are the ids of nodes.</summary>
internal sealed class LeaseExpiryLoop(LeaseGrants grants) : ControlLoop
{
    private static readonly TableIndex<ServiceVolume> ByHolder = new(volume => volume.Lease is { ExpiredAt: null } ? [volume.NodeId] : []);

    internal override string Name => "lease expiry";

    protected override void Begin(StoreView view) =>
        Mark(view.Volumes.Where(volume => volume.Lease is not null).Select(volume => volume.NodeId));

    internal override void Observe(StoreCommit commit)
    {
        foreach (var change in commit.Changes)
        {
            if (change.Object is Node node && NodeHealth.IsLost(change.New as Node))
            {
                Mark(node.Id);
            }
            else if (change.New is ServiceVolume { Lease.ExpiredAt: null } volume)
            {
                Mark(volume.NodeId);
            }
        }
    }

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        var node = view.Nodes.Find(key);
        var leased = view.Volumes.In(ByHolder)[key].Where(volume => view.LeaseOf(volume) is not null).ToList();
        if (!NodeHealth.IsLost(node) || leased.Count == 0)
        {
            return;
        }

        // The record of an unleased task can be deleted while it still runs, so the volume must not keep a lease that it would outlast.
        var map = new VolumeMap(view);
        var incomplete = leased.FindAll(volume => map.UnleasedOf(volume).Any());
        incomplete.ForEach(volume => batch.Update(volume with { Lease = null }));

        // After a restart of all managers, the store's time lacks their last moments, and the loss must not be reported too short.
        var silence = grants.SilenceOf(key) - (node is { Status.IsAwaited: true } ? Timekeeper.Interval : TimeSpan.Zero);
        var expired = leased.Except(incomplete).Where(volume => volume.Lease!.Silence <= silence).ToList();
        if (expired.Count > 0 && batch.HasRoom(expired.Count + 1))
        {
            expired.ForEach(volume => batch.Update(volume with { Lease = volume.Lease! with { ExpiredAt = now } }));

            // The unchanged node makes the commit fail if it has returned, and may have got a new lease.
            if (node is not null)
            {
                batch.Update(node);
            }
        }

        if (leased.Select(volume => volume.Lease!.Silence - silence).Where(left => left > TimeSpan.Zero).ToList() is [_, ..] waits)
        {
            // Timers count whole milliseconds.
            MarkWithin(key, waits.Min() + TimeSpan.FromMilliseconds(1));
        }
    }
}
