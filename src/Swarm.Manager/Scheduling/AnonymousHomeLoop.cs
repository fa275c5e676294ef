using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>Records each <see cref="AnonymousHome"/> in its node, where it outlives the slot's tasks.</summary>
internal sealed class AnonymousHomeLoop : ControlLoop
{
    internal override string Name => "anonymous volumes";

    internal override void Observe(StoreCommit commit)
    {
        if (commit.Changes.Any(change => Concerns(commit.View, change)))
        {
            Mark(Name);
        }
    }

    protected override void Begin(StoreView view) => Mark(Name);

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        var byNode = view
            .Services.Where(service => !service.PendingDelete)
            .Select(service => AnonymousHome.Of(view, service))
            .OfType<AnonymousHome>()
            .ToLookup(home => home.Node.Id, home => home.Volumes);
        foreach (var node in view.Nodes.Where(node => !byNode[node.Id].ToHashSet().SetEquals(node.KeptVolumes) && batch.HasRoom(1)))
        {
            batch.Update(node with { KeptVolumes = [.. byNode[node.Id]] });
        }
    }

    private static bool Concerns(StoreView view, StoreChange change) =>
        change.New switch
        {
            SwarmTask { Status.Container: { } container } task when task.ServiceLabels.ContainsKey(StackName.Label) => container
                .AnonymousMounts
                .Length > 0
                || AnonymousHome.Recorded(view, task.ServiceId).Any(),
            Service service => AnonymousHome.Of(view, service) is not null,
            _ => false,
        };
}
