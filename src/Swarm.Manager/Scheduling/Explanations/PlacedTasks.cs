using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Explanations;

/// <summary>Puts the stored reason of a task into a sentence. That describes the moment of placement, hence the past tense.</summary>
internal sealed class PlacedTasks(StoreView view)
{
    private static readonly (NodeRefusals Refusal, string Text)[] Refusals =
    [
        (NodeRefusals.Unavailable, "not available"),
        (NodeRefusals.Resources, "too few free resources"),
        (NodeRefusals.Plugin, "a missing plugin"),
        (NodeRefusals.Constraint, "an unmet constraint"),
        (NodeRefusals.Platform, "the wrong platform"),
        (NodeRefusals.Data, "ruled out by its data"),
        (NodeRefusals.HostPort, "a host port in use"),
        (NodeRefusals.MaxReplicas, "at the limit of replicas"),
    ];

    private readonly VolumeMap _names = new(view);
    private readonly ILookup<ushort, string> _idsByChecksum = view.Nodes.Select(node => node.Id).ToLookup(PlacementReason.ChecksumOf);

    internal Explanation Explain(NamedTask named)
    {
        var (task, node) = (named.Task, _names.NameOfNode(named.Task.NodeId));
        var cause = task.PlacementReason is { } reason
            ? CauseOf(task, reason, node)
            : "a manager of release 1.4 or earlier placed it, and recorded no reason";
        var verb = task.Status.State.IsTerminal() ? "was" : "is";
        return new([named.Name], node, $"{named.Name} {verb} on {node}: {cause}{WaitOf(task)}", [], []);
    }

    private static string Count(int number, string noun) => number == 1 ? $"1 {noun}" : $"{number} {noun}s";

    private static string OthersOf(NodeRefusals refusals) =>
        string.Join(", or ", Refusals.Where(known => refusals.HasFlag(known.Refusal)).Select(known => known.Text));

    private static string TroubleOf(Doubt doubt) =>
        doubt switch
        {
            Doubt.Sick => "had a bad disk",
            Doubt.KeepsFailing => "had failed to run such tasks again and again",
            _ => "had just rejected such a task",
        };

    private static string LoadOf(SwarmTask task) =>
        LoadKind.Of(task.Spec.Reservations) switch
        {
            { Cpus: true, Memory: true } => "CPUs or memory",
            { Cpus: true } => "CPUs",
            _ => "memory",
        };

    private string CauseOf(SwarmTask task, PlacementReason reason, string node)
    {
        var (rival, own, other) = (RivalOf(task, reason), reason.Value, reason.RivalValue);
        return reason.Criterion switch
        {
            PlacementCriterion.OwnNode => "it was created for that node",
            PlacementCriterion.Data => "its data was there",
            PlacementCriterion.KeptPlace => "its slot had kept its room there",
            PlacementCriterion.PreviousNode => "the slot's last task had run there, and may have left files",
            PlacementCriterion.OnlyNode when reason.Refusals == NodeRefusals.None => "there was no other node",
            PlacementCriterion.OnlyNode => $"no other node could take it ({OthersOf(reason.Refusals)})",
            PlacementCriterion.Health => $"{rival} {TroubleOf((Doubt)other)}",
            PlacementCriterion.Branch => $"by {task.Spec.Placement.SpreadOver.ElementAtOrDefault(reason.Preference)}, "
                + $"the group of {rival} had {Count(other, "replica")} of this service, and that of {node} had {own}",
            PlacementCriterion.Replicas => $"{rival} had {Count(other, "replica")} of this service, and {node} had {own}",
            PlacementCriterion.Seed => $"a chaos run had drawn position {other} for {rival}, and {own} for {node}",
            PlacementCriterion.Load => $"{rival} had {Count(other, "tenth")} of its {LoadOf(task)} reserved, and {node} had {own}",
            PlacementCriterion.Tasks => $"{rival} had {Count(other, "task")} of all services, and {node} had {own}",
            PlacementCriterion.Tie => $"{rival} was as good, and the id of {node} came first",
            _ => "a manager of a later release placed it, for a reason that this one does not know",
        };
    }

    /// <summary>The rival may have been removed, or share its checksum with another node.</summary>
    private string RivalOf(SwarmTask task, PlacementReason reason) =>
        _idsByChecksum[reason.Rival].Where(id => id != task.NodeId).ToList() is [var only] ? _names.NameOfNode(only) : "the next best node";

    private string WaitOf(SwarmTask task) =>
        task switch
        {
            { Status.State: >= TaskState.Running } => "",
            { Status.Error.Length: > 0 } => $". It has not started: {task.Status.Error}",
            { Status.Obstacle: not TaskObstacle.None } => $". It has not started: {task.Status.Message}",
            { DelayedSince: not null } => ". It waits for its restart delay",
            _ when NodeHealth.AwaitedPredecessorOf(view, task) is not null => ". It waits for the previous task to stop",
            _ => "",
        };
}
