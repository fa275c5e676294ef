using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.Planning;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Explanations;

/// <summary>What the scheduler's filters say about one node, as a waiting task finds it.</summary>
/// <param name="FitsSoon">Whether the task will fit once the tasks have gone that are stopping.</param>
/// <param name="FitsOnTwin">Whether it would fit on a new node with the same size and labels.</param>
internal sealed record NodeVerdict(Node Node, string Name, List<Lack> Lacks, bool FitsSoon, bool FitsOnTwin)
{
    /// <param name="outcome">The state after a whole plan, in which the task still waits.</param>
    internal static List<NodeVerdict> For(Draft outcome, SwarmTask task)
    {
        var view = outcome.View;
        var onlyNodeId = Admission.Of(outcome, new WaitingGroup(task, [task])).OnlyNodeOf(view, task);
        var outlook = new Outlook(outcome, task, new Predecessors(view, task), onlyNodeId);
        var volumes = new VolumePlacement(outlook);
        return [.. outlook.Candidates.Select(Judge)];

        NodeVerdict Judge(NodeInfo found)
        {
            // The claim for a move of a volume names the slot, and no task.
            var node = found.Fork();
            node.Release(hold => (hold.Task.ServiceId, hold.Task.Slot) == (task.ServiceId, task.Slot));
            return new(
                node.Node,
                new VolumeMap(view).NameOfNode(node.Id),
                [.. LacksOf(node)],
                FitsSoon: !LacksOf(node.Without(other => other.DesiredState > TaskState.Running)).Any(),
                FitsOnTwin: task.NodeId.Length == 0 && !LacksOf(TwinOf(node)).Any()
            );
        }

        IEnumerable<Lack> LacksOf(NodeInfo info) => outlook.Filters.LacksOf(info).Concat(volumes.LacksOf(info));
    }

    /// <summary>A new node has another identity, and gets the tasks of the global services first.</summary>
    private static NodeInfo TwinOf(NodeInfo node)
    {
        var twin = node.Node with
        {
            Id = "new node",
            Spec = node.Node.Spec with { Availability = NodeAvailability.Active },
            Status = new() { State = NodeState.Ready },
            Description = node.Node.Description with { Hostname = "" },
        };
        return NodeInfo.Of(twin, node.Tasks.Where(task => task.Slot == 0 && VolumeMap.IsActive(task)));
    }
}
