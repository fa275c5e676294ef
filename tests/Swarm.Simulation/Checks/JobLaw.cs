using Swarm.Model;
using Swarm.Simulation.World;
using Swarm.Store;

namespace Swarm.Simulation.Checks;

/// <summary>
/// Law 29: a job never runs two containers in one slot, nor containers of two runs, unless an operator has given up the node of one. The
/// machines say what runs. The store only says what operators have done.
/// </summary>
internal sealed class JobLaw(SimulatedCluster world)
{
    private readonly HashSet<string> _givenUp = new(StringComparer.Ordinal);

    internal void OnCommit(StoreCommit commit)
    {
        foreach (var change in commit.Changes)
        {
            if (change.Object is Node node && (change.New is null || WasDrainedWhileDown(node)))
            {
                _givenUp.UnionWith(commit.View.TasksOnNode(node.Id).Select(task => task.Id));
            }
        }
    }

    internal IEnumerable<string> OnStart(string nodeId, SwarmTask task)
    {
        if (task.JobIteration is null || _givenUp.Contains(task.Id))
        {
            return [];
        }

        return from machine in world.Machines
            from other in machine.Executor.RunningTasks
            where other.ServiceId == task.ServiceId && other.Id != task.Id && !_givenUp.Contains(other.Id)
            let sharesSlot = other.Slot == task.Slot && (task.Slot > 0 || machine.Id == nodeId)
            where sharesSlot || other.JobIteration != task.JobIteration
            select $"{task.Name} of run {task.JobIteration} starts on {nodeId} "
                + $"while {other.Name} of run {other.JobIteration} runs on {machine.Id}";
    }

    private static bool WasDrainedWhileDown(Node node)
    {
        var wasDrainedBefore = node.DrainedAt < node.Status.Since;
        return node is { Status.State: NodeState.Down, Spec.Availability: NodeAvailability.Drain } && !wasDrainedBefore;
    }
}
