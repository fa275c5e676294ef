using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Planning;

/// <summary>
/// Sets room aside, for one plan, for tasks whose turn it is but that cannot be assigned yet. Room becomes free task by task, so
/// smaller tasks would otherwise take each part before a large one fits.
/// </summary>
internal static class Claims
{
    internal static void ForExpectedTasks(Draft draft)
    {
        foreach (var task in ExpectedTasks.On(draft.View, draft.Nodes))
        {
            if (draft.Find(task.NodeId) is { } node && Of(draft.View, task, node) is { } claim)
            {
                draft.Add(claim);
            }
        }
    }

    /// <summary>Returns <c>null</c> for a task that will not fit, so that it keeps no other from running.</summary>
    internal static Hold? Of(StoreView view, SwarmTask task, NodeInfo node)
    {
        var later = AfterDepartures(view, node);
        if (!new FilterPipeline(new(task)).Accepts(later))
        {
            return null;
        }

        var room = new KeptPlace
        {
            NodeId = node.Id,
            Reservations = task.Spec.Reservations,
            Generic = later.Assigned(task).AssignedGeneric,
            HostPorts = task.Status.HostPorts,
        };
        return new(HoldKind.Claim, task, room);
    }

    /// <summary>Returns the node as it will be when the tasks have gone that are stopping or moving.</summary>
    internal static NodeInfo AfterDepartures(StoreView view, NodeInfo node) =>
        node.Without(task => task.DesiredState > TaskState.Running || IsMoving(view, task));

    private static bool IsMoving(StoreView view, SwarmTask task) =>
        task.IsRelocating && view.Services.Find(task.ServiceId)?.Update?.Phase != UpdatePhase.Paused;
}
