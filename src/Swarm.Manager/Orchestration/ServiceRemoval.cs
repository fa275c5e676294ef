using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Orchestration;

/// <summary>
/// Removes what is left of a deleted service. Its tasks are marked for removal and deleted after they have stopped.
/// Once all are marked, the service's record is deleted, which frees its name: the tasks contain all that is needed to
/// stop them, and a new service has a different id.
/// </summary>
internal static class ServiceRemoval
{
    internal static void Apply(StoreView view, string serviceId, Service? service, ChangeBatch batch)
    {
        foreach (var task in view.TasksOfService(serviceId))
        {
            if (task.DesiredState != TaskState.Remove && !batch.Update(task.Stopped(StopReasons.ServiceRemoved, TaskState.Remove)))
            {
                return;
            }
        }

        if (service is not null)
        {
            batch.Delete(service);
        }
    }
}
