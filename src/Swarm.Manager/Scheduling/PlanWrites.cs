using Swarm.Manager.Scheduling.Planning;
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
                case Decision.Assign assign:
                    transaction.Update(Assigned(assign, timeOfDay));
                    for (var i = 0; i < assign.Volumes.Count; i++)
                    {
                        transaction.Update(assign.Volumes[i]);
                    }

                    break;
                case Decision.Wait { ChangesTask: true } wait:
                    transaction.Update(wait.Reason.ApplyTo(wait.LosesPlace ? wait.Task with { KeptPlace = null } : wait.Task));
                    break;
            }
        }
    }

    private static SwarmTask Assigned(Decision.Assign assign, DateTimeOffset timeOfDay) =>
        assign.Task with
        {
            KeptPlace = null,
            PlacementReason = assign.Reason,
            Status = assign.Task.Status with
            {
                Timestamp = timeOfDay,
                Message = "scheduler assigned task to node",
                Error = "",
                Obstacle = TaskObstacle.None,
            },
        };
}
