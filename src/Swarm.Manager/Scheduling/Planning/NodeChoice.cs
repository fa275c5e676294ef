using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Scheduling.Ranking;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Planning;

internal closed record Choice
{
    internal sealed record Found(NodeInfo Node, PlacementReason Reason) : Choice;

    internal sealed record Nowhere(WaitReason Reason) : Choice;
}

/// <summary>Chooses the node of a task: by its volumes if it has any, then by its kept place, and else by the ranks.</summary>
/// <param name="sample">One of the tasks of the service for which it chooses.</param>
internal sealed class NodeChoice(StoreView view, SwarmTask sample)
{
    private readonly List<AnonymousVolume> _anonymous = VolumePlacement.AnonymousVolumesOf(view, sample);
    private ILookup<ulong, SwarmTask>? _bySlot;

    internal Choice Choose(Outlook outlook)
    {
        var anonymous = _anonymous.FindAll(volume => volume.Mount.Slot == outlook.Task.Slot);
        var mayHaveVolumes = anonymous.Count > 0 || NamedVolume.MayBeIn(outlook.Task.Spec);
        if (!mayHaveVolumes)
        {
            return Among(outlook, outlook.Candidates);
        }

        return new VolumePlacement(outlook).Decide(anonymous) switch
        {
            VolumeVerdict.Blocked(var reason) => new Choice.Nowhere(reason),
            VolumeVerdict.Home(var node) => Found(node, PlacementCriterion.Data),
            VolumeVerdict.Among(var nodes) => Among(outlook, nodes),
            _ => WithoutOwnVolume(outlook),
        };
    }

    /// <summary>A task does not lose its turn while the nodes are asked for its volumes. It claims the node that it would get.</summary>
    internal static NodeInfo? NodeToClaim(Outlook outlook, WaitReason reason)
    {
        var waitsForSearch = reason.Obstacle is TaskObstacle.None or TaskObstacle.VolumeSearch;
        return outlook.OnlyNode ?? (waitsForSearch ? (Among(outlook, outlook.Nodes) as Choice.Found)?.Node : null);
    }

    private static Choice.Found Found(NodeInfo node, PlacementCriterion criterion) => new(node, new() { Criterion = criterion });

    private static bool IsSound(Outlook outlook, NodeInfo node) =>
        !node.IsDoubted(outlook.Task, outlook.Draft.Now) && outlook.Filters.Accepts(node);

    private static Choice Among(Outlook outlook, List<NodeInfo> nodes)
    {
        var task = outlook.Task;
        if (outlook.Find(task.KeptPlace?.NodeId ?? "") is { } kept && nodes.Contains(kept) && IsSound(outlook, kept))
        {
            return Found(kept, FixedCriterionOf(outlook) ?? PlacementCriterion.KeptPlace);
        }

        var spread = new Spread(task, NodeBranches.Of(nodes, task.Spec.Placement.SpreadOver), outlook.Filters, outlook.Draft.Now);
        if (outlook.Find(spread.BestId ?? "") is not { } best)
        {
            return new Choice.Nowhere(WaitReason.NoNode(outlook.Filters.Explain(nodes)));
        }

        if (FixedCriterionOf(outlook) is { } criterion)
        {
            return Found(best, criterion);
        }

        var reason = spread.Reason;
        var dataRulesOutOthers = reason.Criterion == PlacementCriterion.OnlyNode && nodes.Count < outlook.Nodes.Count;
        return new Choice.Found(best, dataRulesOutOthers ? reason with { Refusals = reason.Refusals | NodeRefusals.Data } : reason);
    }

    /// <summary>Returns why the task has no choice, whatever room and ranks say.</summary>
    private static PlacementCriterion? FixedCriterionOf(Outlook outlook) =>
        outlook switch
        {
            { Task.NodeId.Length: > 0 } => PlacementCriterion.OwnNode,
            { Needs.HasFixedData: true } => PlacementCriterion.Data,
            _ => null,
        };

    /// <summary>
    /// A task that no volume binds prefers the node on which its slot may have left files. It avoids one on which a volume of that name is
    /// being moved.
    /// </summary>
    private Choice WithoutOwnVolume(Outlook outlook)
    {
        var volumes = new VolumePlacement(outlook);
        var switching = outlook.Candidates.FindAll(node => outlook.Filters.Accepts(node) && volumes.MoveOn(node) is not null);
        if (PreviousNode(outlook) is { } previous && !switching.Contains(previous))
        {
            return Found(previous, FixedCriterionOf(outlook) ?? PlacementCriterion.PreviousNode);
        }

        var choice = Among(outlook, [.. outlook.Candidates.Except(switching)]);
        return choice is Choice.Nowhere && switching is [var first, ..] ? new Choice.Nowhere(volumes.MoveOn(first)!) : choice;
    }

    /// <summary>Returns the node on which the slot's last task has run, unless another replica runs there.</summary>
    private NodeInfo? PreviousNode(Outlook outlook)
    {
        var task = outlook.Task;
        if (task.NodeId.Length > 0)
        {
            return null;
        }

        _bySlot ??= view.TasksOfService(task.ServiceId).Where(one => one.NodeId.Length > 0 && !one.IsWithdrawn).ToLookup(one => one.Slot);
        var last = _bySlot[task.Slot].MaxBy(one => one.Meta.CreatedAt);
        if (last?.Status.Container is null || outlook.Find(last.NodeId) is not { } node)
        {
            return null;
        }

        return node.ActiveOf(task.ServiceId) == 0 && IsSound(outlook, node) ? node : null;
    }
}
