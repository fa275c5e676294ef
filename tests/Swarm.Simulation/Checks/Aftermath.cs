using Swarm.Model;
using Swarm.Simulation.World;
using Swarm.Store;

namespace Swarm.Simulation.Checks;

/// <summary>Law 14: updates and drains end on the available nodes, although some faults stay. Returns what has not ended.</summary>
internal static class Aftermath
{
    internal static IEnumerable<string> Differences(StoreView view)
    {
        foreach (
            var service in view.Services.Where(service =>
                service.UpdateStatus?.State is UpdateState.Updating or UpdateState.RollbackStarted && !AwaitsAbsentNodes(view, service)
            )
        )
        {
            yield return $"law 14: the update of {service.Spec.Annotations.Name} has not ended: {service.UpdateStatus!.Message}";
        }

        foreach (var task in view.Tasks)
        {
            if (DifferenceOf(view, view.Services.Find(task.ServiceId)!, task) is { } difference)
            {
                yield return $"law 14: {task.Name} ({task.Status.State} on {task.NodeId}: {task.Status.Error}) {difference}";
            }
        }
    }

    private static string? DifferenceOf(StoreView view, Service service, SwarmTask task)
    {
        var node = view.Nodes.Find(task.NodeId);
        if (task.Slot == 0 && node is null)
        {
            return "has outlived its node";
        }

        var isAvailable = node is { Status.State: NodeState.Ready, Spec.Availability: NodeAvailability.Active };
        if (task.DesiredState > TaskState.Running || task.Status.State == TaskState.Complete || (task.Slot == 0 && !isAvailable))
        {
            return null;
        }

        if (node?.Spec.Availability == NodeAvailability.Drain)
        {
            return "is on a drained node";
        }

        if (task.JobIteration is not null && SlotAwaitsNode(view, task))
        {
            return null;
        }

        if (task.Spec.Container.Secrets.Any(secret => view.Secrets.Find(secret.Id) is null))
        {
            return "has lost its secret";
        }

        var isSound = !SimulatedImages.Bad.Contains(SimulatedImages.NameOf(task.Spec)) && task.Spec.Placement.Constraints.IsEmpty;
        if (isSound && !HasNoAttemptLeft(view, task) && (task.Status.State != TaskState.Running || node?.Status.State != NodeState.Ready))
        {
            return "does not serve";
        }

        var hasFailed =
            service.UpdateStatus?.State is UpdateState.Paused or UpdateState.RollbackPaused || Convergence.HasFailedIn(service, task);
        return hasFailed || task.Spec.Container.Image == service.Spec.Task.Container.Image ? null : "is outdated";
    }

    /// <summary>By law 9, a job waits for a node that is down until an operator gives it up.</summary>
    private static bool SlotAwaitsNode(StoreView view, SwarmTask task) =>
        view.TasksOfService(task.ServiceId)
            .Where(other => other.Slot == task.Slot && other.DesiredState != TaskState.Ready && !other.Status.State.IsTerminal())
            .Any(other => view.Nodes.Find(other.NodeId) is { Status.State: NodeState.Down, Spec.Availability: not NodeAvailability.Drain });

    /// <summary>By law 17, a successor that has crashed is not tried again if its restart policy forbids that.</summary>
    private static bool HasNoAttemptLeft(StoreView view, SwarmTask task)
    {
        var slot = view.TasksOfService(task.ServiceId)
            .Where(other => other.Slot == task.Slot && other.Status.State == TaskState.Failed)
            .ToList();
        return slot.Exists(next =>
            next is { DesiredState: TaskState.Running, PredecessorId.Length: > 0, Spec.Restart: var policy }
            && (policy.Condition == RestartCondition.None || (policy.MaxAttempts > 0 && (ulong)slot.Count > policy.MaxAttempts))
        );
    }

    /// <summary>
    /// An update has no deadline while all tasks are on nodes that are down or paused, and cannot leave them. The constraints of this
    /// workload are typing errors, which no node's return repairs.
    /// </summary>
    private static bool AwaitsAbsentNodes(StoreView view, Service service) =>
        service.Spec.Task.Placement.Constraints.IsEmpty
        && view.TasksOfService(service.Id)
            .Where(task => task.DesiredState <= TaskState.Running)
            .Select(task => view.Nodes.Find(task.NodeId))
            .OfType<Node>()
            .ToList()
            is [_, ..] homes
        && homes.TrueForAll(node => node is { Status.State: NodeState.Down } or { Spec.Availability: NodeAvailability.Pause });
}
