using Swarm.Model;
using Swarm.Store;

namespace Swarm.Api.Services;

/// <summary>Counts the running and desired tasks of a service, the REPLICAS column of <c>docker service ls</c>.</summary>
internal static class ServiceStatuses
{
    internal static Wire.ServiceStatus Count(StoreView view, Service service)
    {
        ulong running = 0,
            desired = 0,
            completed = 0;
        foreach (var task in view.TasksOfService(service.Id).Where(task => task.JobIteration == service.Job?.Iteration))
        {
            if (task.DesiredState == TaskState.Running && task.Status.State != TaskState.Complete)
            {
                desired++;
            }

            // The last known state of a task on a node that is down is outdated, so it does not count as running.
            if (task.Status.IsUp && view.Nodes.Find(task.NodeId)?.Status.State != NodeState.Down)
            {
                running++;
            }
        }

        if (service.Spec.Mode.IsJob())
        {
            completed = (ulong)
                view.TasksOfService(service.Id)
                    .Where(task => task.JobIteration == service.Job?.Iteration && task.Status.State == TaskState.Complete)
                    .DistinctBy(task => service.Spec.Mode.IsPerNode() ? (0, task.NodeId) : (task.Slot, ""))
                    .Count();
        }

        return new Wire.ServiceStatus
        {
            RunningTasks = running,
            DesiredTasks = service.Spec.Mode switch
            {
                _ when service.Job is { IsHeld: true } => 0,
                ServiceMode.Replicated => service.Spec.Replicas,
                ServiceMode.ReplicatedJob => Math.Min(
                    service.Spec.Replicas,
                    service.Spec.TotalCompletions - Math.Min(completed, service.Spec.TotalCompletions)
                ),
                _ => desired,
            },
            CompletedTasks = completed,
        };
    }
}
