using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Inventory;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Forecasts.Rehearsals;

/// <summary>Stands in for <see cref="VolumeLocator"/>, with nodes that have exactly the volumes that the records say.</summary>
internal sealed class IdealLocator : ControlLoop
{
    internal override string Name => "ideal locator";

    /// <summary>Returns whether a commit can change what must happen to volumes. No node changes its state in a rehearsal.</summary>
    internal static bool ConcernsVolumes(StoreCommit commit) =>
        commit.Changes.Any(change =>
            change.Object is SwarmTask task ? VolumeMap.MayMount(task) : change.Object is ServiceVolume or Service
        );

    internal override void Observe(StoreCommit commit)
    {
        if (ConcernsVolumes(commit))
        {
            Mark(Name);
        }
    }

    protected override void Begin(StoreView view) => Mark(Name);

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        var data = new DataInventory(view);
        var writes = new LocationWrites(data.Map, batch.Transaction);

        // A claim changes its new record and its former one.
        foreach (var (task, name) in UnlocatedClaims.Of(data.Map).TakeWhile(_ => batch.HasRoom(2)))
        {
            NodeCopies[] survey = [.. view.Nodes.Select(node => NodeCopies.OfAbsent(view, node.Id) ?? AnswerOf(data, node, name))];
            writes.Add(task, name, new VolumeSearch(data.Map, task, name, survey).Decide());
        }
    }

    private static NodeCopies AnswerOf(DataInventory data, Node node, string name)
    {
        var recorded = data.Map.Named(name).FirstOrDefault(volume => volume.NodeId == node.Id);
        if (recorded is null && !data.LocalVolumesOf(node).Any(volume => volume.Name == name))
        {
            return new(node.Id, [], Error: null);
        }

        var copy = new VolumeCopy
        {
            Name = name,
            Id = recorded?.Identity?.CopyId ?? $"{name}@{node.Id}",
            DataId = recorded?.Identity?.Id ?? "",
            Generation = recorded?.Identity?.Generation ?? 1,
            Size = recorded?.Size ?? 0,
            IsUnbound = recorded?.IsUnbound ?? false,
            IsUnwritten = recorded?.Writes == VolumeWrites.None,
            HasContainers = data.Map.MountersOf(name, node.Id).Any(),
        };
        return new(node.Id, [copy], Error: null);
    }
}
