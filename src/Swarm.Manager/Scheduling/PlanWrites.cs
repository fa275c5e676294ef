using Swarm.Manager.Allocation;
using Swarm.Manager.Scheduling.Planning;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>Turns a plan into a transaction. Nothing else in the scheduler writes.</summary>
internal static class PlanWrites
{
    internal static void Add(Plan plan, StoreTransaction transaction)
    {
        foreach (var decision in plan.Decisions)
        {
            switch (decision)
            {
                case Decision.Assign { Task.Status.State: TaskState.New } withoutAddresses:
                    transaction.Update(WithRoom(withoutAddresses.Task, withoutAddresses.Assigned));
                    break;
                case Decision.Assign assign:
                    transaction.Update(assign.Assigned);
                    for (var i = 0; i < assign.Volumes.Count; i++)
                    {
                        transaction.Update(assign.Volumes[i]);
                    }

                    break;
                case Decision.Wait { ChangesTask: true } wait:
                    transaction.Update(Waiting(wait));
                    break;
            }
        }
    }

    private static SwarmTask Waiting(Decision.Wait wait)
    {
        var task = wait.Reason.ApplyTo(wait.LosesPlace ? wait.Task with { KeptPlace = null, PlacementReason = null } : wait.Task);
        return wait.LosesAddresses ? UnplacedTasks.WithoutAddresses(task) : task;
    }

    /// <summary>A task without addresses gets its room as a kept place. It returns there once the allocator has served it.</summary>
    private static SwarmTask WithRoom(SwarmTask task, SwarmTask assigned) =>
        task with
        {
            KeptPlace = KeptPlaces.PlaceOf(assigned),
            PlacementReason = assigned.PlacementReason,
            Status = assigned.Status with { State = TaskState.New, Message = "pending allocation" },
        };
}
