using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>Records each <see cref="AnonymousHome"/> in its node, where it outlives the slot's tasks.</summary>
internal sealed class AnonymousHomeLoop : ControlLoop
{
    /// <summary>The homes that the current pass has found, by service. A batch can write each node only once.</summary>
    private readonly SortedDictionary<string, AnonymousHome?> _homes = new(StringComparer.Ordinal);

    internal override string Name => "anonymous volumes";

    internal override void Observe(StoreCommit commit) =>
        Mark(
            commit
                .Changes.Where(change => Concerns(commit.View, change))
                .Select(change => (change.Object as SwarmTask)?.ServiceId ?? change.Object.Id)
        );

    protected override void Begin(StoreView view)
    {
        _homes.Clear();
        Mark(view.Services.Select(service => service.Id));
        Mark(view.Nodes.SelectMany(node => node.KeptVolumes).Select(kept => kept.ServiceId));
    }

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now) =>
        _homes[key] = view.Services.Find(key) is { PendingDelete: false } service ? AnonymousHome.Of(view, service) : null;

    protected override void Finish(StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        if (_homes.Count == 0)
        {
            return;
        }

        var byNode = _homes.Values.OfType<AnonymousHome>().ToLookup(home => home.Node.Id, home => home.Volumes);
        foreach (var node in view.Nodes)
        {
            var kept = node.KeptVolumes.RemoveAll(volumes => _homes.ContainsKey(volumes.ServiceId)).AddRange(byNode[node.Id]);
            if (!kept.ToHashSet().SetEquals(node.KeptVolumes) && !batch.Update(node with { KeptVolumes = kept }))
            {
                Mark(_homes.Keys);
            }
        }

        _homes.Clear();
    }

    private static bool Concerns(StoreView view, StoreChange change) =>
        change.New switch
        {
            SwarmTask { Status.Container: { } container } task when task.ServiceLabels.ContainsKey(StackName.Label) => container
                .AnonymousMounts
                .Length > 0
                || AnonymousHome.Recorded(view, task.ServiceId).Any(),
            Service service => AnonymousHome.Of(view, service) is not null
                || (service.PendingDelete && AnonymousHome.Recorded(view, service.Id).Any()),
            _ => false,
        };
}
