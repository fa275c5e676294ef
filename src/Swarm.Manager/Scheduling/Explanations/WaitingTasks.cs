using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Planning;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Explanations;

/// <summary>Explains the tasks that have no node. Those that are alike share one explanation.</summary>
internal sealed class WaitingTasks(StoreView view)
{
    /// <summary>The nodes are examined for this many kinds of tasks. Each task with data is a kind of its own.</summary>
    private const int MaxExamined = 20;

    private Draft Outcome => field ??= Planner.Outcome(Snapshot.Of(view));

    /// <summary>The ids of the tasks whose status is outdated, because the scheduler's next plan has a node for them.</summary>
    private HashSet<string> Assigned => field ??= [.. Outcome.Decisions.OfType<Decision.Assign>().Select(assign => assign.Task.Id)];

    internal IEnumerable<Explanation> Explain(IEnumerable<NamedTask> tasks) =>
        tasks
            .GroupBy(named => LikenessOf(named.Task))
            .OrderByDescending(alike => alike.Key.LacksNode)
            .Select((alike, index) => ExplainAlike(alike.Key, alike.ToList(), isExamined: index < MaxExamined));

    private static string ListOf(List<string> names, string noun) =>
        names.Count <= NameList.MaxNamed ? NameList.Of(names) : $"{names[0]} and {names.Count - 1} other {noun}";

    private static IEnumerable<string> LinesOf(List<NodeVerdict> nodes) =>
        nodes
            .GroupBy(node => string.Join("; ", node.Lacks.Select(lack => lack.Text).DefaultIfEmpty("nothing is missing now")))
            .Select(same => $"{ListOf(same.Select(node => node.Name).ToList(), "nodes")}: {same.Key}");

    private Likeness LikenessOf(SwarmTask task)
    {
        if (task.Status.Obstacle != TaskObstacle.NoNode)
        {
            return new(task.Status.Error.Length > 0 ? task.Status.Error : "the managers have not decided yet", LacksNode: false);
        }

        if (Assigned.Contains(task.Id))
        {
            return new("the scheduler is about to assign a node", LacksNode: false);
        }

        var likeness = new Likeness(task.Status.Error, LacksNode: true) { SpecVersion = task.SpecVersion };
        if (task.NodeId.Length > 0)
        {
            return likeness;
        }

        return likeness with
        {
            KeptNodeId = task.KeptPlace?.NodeId,
            PredecessorNodeId = NodeHealth.AwaitedPredecessorOf(view, task)?.NodeId,
            OwnerOfData = PossibleNodes.OfData(view, task) is null ? null : task.Id,
        };
    }

    private Explanation ExplainAlike(Likeness likeness, List<NamedTask> tasks, bool isExamined)
    {
        var names = tasks.ConvertAll(named => named.Name);
        var text = $"{ListOf(names, "tasks")} {(names.Count == 1 ? "waits" : "wait")}: {likeness.Reason}";
        var plain = new Explanation([.. names], "", text, [], []);
        if (!likeness.LacksNode)
        {
            return plain;
        }

        if (!isExamined)
        {
            return plain with { Lacks = [$"The nodes are examined only for the first {MaxExamined} kinds of tasks"] };
        }

        // One task represents all, except that each task of a global service has its own node.
        var nodes = tasks
            .DistinctBy(named => named.Task.NodeId)
            .SelectMany(named => NodeVerdict.For(Outcome, named.Task))
            .OrderBy(node => node.Name, StringComparer.Ordinal)
            .ToList();
        return plain with { Lacks = [.. LinesOf(nodes)], Remedies = [.. Advice.For(view, nodes)] };
    }

    /// <summary>All that can make waiting tasks of one service find the nodes different.</summary>
    private sealed record Likeness(string Reason, bool LacksNode)
    {
        internal long SpecVersion { get; init; }

        internal string? KeptNodeId { get; init; }

        internal string? PredecessorNodeId { get; init; }

        internal string? OwnerOfData { get; init; }
    }
}
