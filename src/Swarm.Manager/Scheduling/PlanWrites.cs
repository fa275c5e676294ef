using Swarm.Manager.Allocation;
using Swarm.Manager.Scheduling.Planning;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>Turns a plan into a transaction. Nothing else in the scheduler writes.</summary>
internal static class PlanWrites
{
    internal static void Add(Plan plan, StoreView view, DateTimeOffset now, StoreTransaction transaction)
    {
        var timeOfDay = view.TimeOfDay(now);
        foreach (var decision in plan.Decisions)
        {
            switch (decision)
            {
                case Decision.Assign assign when view.Tasks.Find(assign.Task.Id) is { Status.State: TaskState.New } withoutAddresses:
                    transaction.Update(WithRoom(withoutAddresses, assign, timeOfDay));
                    break;
                case Decision.Assign assign:
                    transaction.Update(Assigned(assign, timeOfDay));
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
    private static SwarmTask WithRoom(SwarmTask task, Decision.Assign assign, DateTimeOffset timeOfDay) =>
        task with
        {
            KeptPlace = KeptPlaces.PlaceOf(assign.Task),
            PlacementReason = assign.Reason,
            Status = task.Status with { Timestamp = timeOfDay, Message = "pending allocation", Error = "", Obstacle = TaskObstacle.None },
        };

    /// <summary>A task that returns to the room that was found for it keeps the reason of that choice.</summary>
    private static PlacementReason ReasonOf(Decision.Assign assign) =>
        assign.Task.PlacementReason is { } earlier && assign.Task.KeptPlace?.NodeId == assign.Task.NodeId ? earlier : assign.Reason;

    private static SwarmTask Assigned(Decision.Assign assign, DateTimeOffset timeOfDay) =>
        assign.Task with
        {
            KeptPlace = null,
            PlacementReason = ReasonOf(assign),
            Status = assign.Task.Status with
            {
                Timestamp = timeOfDay,
                Message = "scheduler assigned task to node",
                Error = "",
                Obstacle = TaskObstacle.None,
            },
        };
}
