using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Migrations;

/// <summary>Removes the anonymous volumes that older leaders have written into the nodes, once each has a record of its own.</summary>
internal sealed class OlderVolumeEntries : ControlLoop
{
    private const string AllNodes = "";

    internal override string Name => "older volume entries";

    internal override void Observe(StoreCommit commit)
    {
        if (commit.Changes.Any(change => change.New is ServiceVolume { Anonymous: not null }))
        {
            Mark(AllNodes);
        }
    }

    protected override void Begin(StoreView view) => Mark(AllNodes);

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        var map = new VolumeMap(view);
        foreach (var node in view.Nodes.Where(node => node.KeptVolumes.Any(IsRecorded)))
        {
            batch.Update(node with { KeptVolumes = node.KeptVolumes.RemoveAll(IsRecorded) });
        }

        bool IsRecorded(KeptVolumes entry) =>
            view.Services.Find(entry.ServiceId) is not { } service
            || AnonymousVolumes.KeptBy(map, service).TrueForAll(seen => AnonymousVolumeLoop.IsRecorded(map, service, seen));
    }
}
