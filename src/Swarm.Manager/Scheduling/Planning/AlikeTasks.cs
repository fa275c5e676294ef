using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.Ranking;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Planning;

/// <summary>Places tasks that have neither data nor an earlier task. Only ranks decide, so the nodes are ranked once for all.</summary>
internal static class AlikeTasks
{
    /// <param name="first">It represents all, because host ports differ within a group only if the node chooses them.</param>
    internal static void Place(Draft draft, Turn turn, IEnumerable<SwarmTask> due, SwarmTask first)
    {
        var filters = new FilterPipeline(new(first));
        var spread = draft.CachedSpreadOf(turn.Group);
        var tasksAndOneRival = 1 + (turn.IsForFirstReplica ? 1 : Math.Min(turn.Group.Tasks.Count, draft.FreeWrites));
        var unused = spread is null ? NodesWithoutReplica(draft, first, filters, tasksAndOneRival) : [];
        WaitReason? lack = null;
        foreach (var task in due)
        {
            if (!draft.TryToFit(1))
            {
                draft.PassOn(turn.Group, spread);
                return;
            }

            // The reason needs a rival, so the last unused node is ranked among all.
            if (unused.Count >= 2)
            {
                var (node, rank) = unused.Dequeue();
                draft.Assign(task, node.Assigned(task, rank.Against(unused.Peek().Rank), draft.TimeOfDay), []);
                continue;
            }

            spread ??= new Spread(first, BranchesFor(draft, first), filters, draft.Now, draft.Current);
            if (spread.BestId is { } best)
            {
                spread.Placed(draft.Assign(task, draft.Find(best)!.Assigned(task, spread.Reason, draft.TimeOfDay), []));
                continue;
            }

            lack ??= WaitReason.NoNode(filters.Explain([.. draft.CandidatesFor(first)]));
            draft.Add(new Decision.Wait(task, lack, LosesPlace: false, draft.WakeFor(WakeOn.Room)));
        }
    }

    /// <summary>Returns the best nodes without a task of the service. They rank before all others, alike for all services.</summary>
    private static Queue<(NodeInfo Node, Rank Rank)> NodesWithoutReplica(Draft draft, SwarmTask task, FilterPipeline filters, int limit)
    {
        var hasPreferences = !task.Spec.Placement.SpreadOver.IsDefaultOrEmpty;
        if (hasPreferences || task.NodeId.Length > 0)
        {
            return [];
        }

        var unused = new Queue<(NodeInfo, Rank)>(Math.Min(limit, draft.Snapshot.Nodes.All.Count));
        foreach (var node in draft.OrderBy(LoadKind.Of(task.Spec.Reservations)).Nodes.TakeWhile(_ => unused.Count < limit))
        {
            if (Rank.Of(node, task, draft.Now) is { OfService: 0, Doubt: Doubt.None } rank && filters.Accepts(node))
            {
                unused.Enqueue((node, rank));
            }
        }

        return unused;
    }

    private static NodeBranches BranchesFor(Draft draft, SwarmTask task) =>
        task.NodeId.Length == 0
            ? draft.Snapshot.Nodes.By(task.Spec.Placement.SpreadOver)
            : NodeBranches.Of([.. draft.CandidatesFor(task)], task.Spec.Placement.SpreadOver);
}
