using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Planning;

/// <summary>
/// Shows the nodes of a draft as one waiting task will find them. It may count on the place that its slot has kept, and on the room of a
/// predecessor that stops first. These nodes are forks, so nothing must be undone afterwards.
/// </summary>
/// <param name="onlyNodeId">Set for a tied task.</param>
internal sealed class Outlook(Draft draft, SwarmTask task, Predecessors predecessors, string? onlyNodeId)
{
    private readonly SwarmTask? _awaited = NodeHealth.AwaitedPredecessorOf(draft.View, task);
    private readonly Hold? _place = KeptPlaces.VacantFor(draft.View, task);
    private readonly Dictionary<string, NodeInfo> _forks = [];

    internal Draft Draft => draft;

    internal StoreView View => draft.View;

    internal SwarmTask Task => task;

    internal TaskNeeds Needs { get; } = TaskNeeds.Of(draft.View, task);

    internal FilterPipeline Filters => field ??= new(Needs);

    internal List<NodeInfo> Nodes => field ??= [.. draft.Nodes.Select(RoomOn)];

    internal List<NodeInfo> Candidates => task.NodeId.Length == 0 ? Nodes : [.. draft.CandidatesFor(task).Select(RoomOn)];

    internal NodeInfo? OnlyNode => Find(onlyNodeId ?? "");

    /// <summary>The node with the task's place, once the earlier task has left it.</summary>
    internal NodeInfo? KeptNode => Find(_place?.Room.NodeId ?? "");

    private bool IsTied => draft.Find(onlyNodeId ?? "") is not null;

    internal NodeInfo? Find(string id) => draft.Find(id) is { } node ? RoomOn(node) : null;

    /// <summary>Returns whether the kept place still exists. Its node may have lost a label or some memory.</summary>
    internal bool PlaceStillFits()
    {
        var (node, size) = (KeptNode!, _place!.TaskOfItsSize);
        if (!NodeHealth.TakesTasks(node.Node))
        {
            return true;
        }

        // A task whose data is still there may need the place for a rollback of its constraints.
        var filters = IsTied ? FilterPipeline.OfRoom(size) : new(new(size));
        return filters.Accepts(Claims.AfterDepartures(View, node).Without(SharesRoom, hold => hold.Kind == HoldKind.Claim));
    }

    private NodeInfo RoomOn(NodeInfo node)
    {
        var (hasAwaited, hasPlace) = (_awaited?.NodeId == node.Id, _place?.Room.NodeId == node.Id && NodeHealth.TakesTasks(node.Node));
        var leaving = predecessors.On(node);
        if (!hasAwaited && !hasPlace && leaving == 0)
        {
            return node;
        }

        if (!_forks.TryGetValue(node.Id, out var fork))
        {
            fork = node.Fork();
            fork.Leaving = (task.ServiceId, leaving);
            fork = hasAwaited ? WithoutPredecessor(fork, _awaited!) : fork;
            _forks[node.Id] = fork = hasPlace ? WithOpenPlace(fork) : fork;
        }

        return fork;
    }

    /// <summary>The task also gets the ports that it swaps with others, whose tasks stop at the same time.</summary>
    private NodeInfo WithoutPredecessor(NodeInfo fork, SwarmTask predecessor)
    {
        fork.Remove(predecessor.Id);
        if (predecessor.DesiredState <= TaskState.Running)
        {
            fork.Leaving = (task.ServiceId, fork.Leaving.Count - 1);
        }

        foreach (var partner in PortSwap.PartnersOf(View, task, predecessor))
        {
            fork.Set(partner with { Status = partner.Status with { HostPorts = [] } });
        }

        return fork;
    }

    /// <summary>Frees the task's own place. If the node looks too full even so, other holds give way.</summary>
    private NodeInfo WithOpenPlace(NodeInfo fork)
    {
        fork.Release(hold => hold.IsPlaceOf(task.Id));
        if (Filters.Accepts(fork))
        {
            return fork;
        }

        // The service's other slots may all have grown too, so that their places would block each other.
        var hasGrown = !KeptPlaces.Covers(task.KeptPlace!, task);
        if (hasGrown)
        {
            return fork.Without(tasks: _ => false, IsOfService);
        }

        // A task that needs only what it had also comes before claims, and before room that counts twice. If it is tied, it even comes
        // before the places of other services, because its node may have shrunk.
        return fork.Without(SharesRoom, hold => IsOfService(hold) || hold.Kind == HoldKind.Claim || IsTied);

        bool IsOfService(Hold hold) => hold.Task.ServiceId == task.ServiceId;
    }

    /// <summary>Returns whether a successor waits for room on its own node, which counts for its predecessor too.</summary>
    private bool SharesRoom(SwarmTask successor)
    {
        if (successor.DesiredState != TaskState.Ready || View.Tasks.Find(successor.PredecessorId) is not { } predecessor)
        {
            return false;
        }

        if (NodeHealth.AwaitedPredecessorOf(View, successor) is not null)
        {
            return predecessor.NodeId == successor.NodeId && predecessor.AssignedGeneric.SequenceEqual(successor.AssignedGeneric);
        }

        return KeptPlaces.Of(View, predecessor)?.Room is { } room
            && room.NodeId == successor.NodeId
            && room.Generic.SequenceEqual(successor.AssignedGeneric);
    }
}
