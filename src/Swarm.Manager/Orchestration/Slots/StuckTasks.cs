using Swarm.Manager.Loops;
using Swarm.Model;

namespace Swarm.Manager.Orchestration.Slots;

/// <summary>Decides when a slot stops waiting for a task whose node responds, but does not get on with it.</summary>
internal static class StuckTasks
{
    /// <summary>How long a node that reports no problem may need beyond the grace period, as in SwarmKit.</summary>
    private static readonly TimeSpan StopTime = TimeSpan.FromMinutes(1);

    /// <summary>How long a task may make no progress on a sick node.</summary>
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(3);

    /// <summary>Returns whether the task should have stopped by now, and another may run beside it.</summary>
    internal static bool IsOverdue(ServiceFacts facts, SwarmTask task)
    {
        if (task.DesiredState <= TaskState.Running || !MayRunTwice(facts, task))
        {
            return false;
        }

        var grace = GraceOf(task);
        var margin = NodeHealth.IsSick(facts.View.Nodes.Find(task.NodeId)) ? TimeSpan.Zero : StopTime;

        // The requests of a site get the grace period before the task does.
        var requests = facts.Service.Spec.Annotations.Labels.ContainsKey(SiteLabels.Name) && margin > TimeSpan.Zero ? grace : TimeSpan.Zero;
        return task.IsOvertaken || (grace >= TimeSpan.Zero && facts.HasPassed(task.Meta.UpdatedAt, requests + grace + margin));
    }

    internal static TimeSpan GraceOf(SwarmTask task) =>
        task.Status.State < TaskState.Starting ? TimeSpan.Zero : task.Spec.Container.StopGracePeriod ?? TaskDefaults.StopGracePeriod;

    /// <summary>Returns why a task that has not started must go to another node, or <c>null</c> if it need not or cannot.</summary>
    internal static string? ReasonToLeave(ServiceFacts facts, SwarmTask task)
    {
        var node = task.Status.State is >= TaskState.Assigned and <= TaskState.Ready ? facts.View.Nodes.Find(task.NodeId) : null;
        if (!NodeHealth.IsSick(node) || !MayRunTwice(facts, task) || !facts.HasPassed(task.Meta.UpdatedAt, StartTime))
        {
            return null;
        }

        return facts.NodesFor(task).Any(other => !NodeHealth.IsSick(other)) ? StopReasons.Sick(node!) : null;
    }

    internal static bool MayRunTwice(ServiceFacts facts, SwarmTask task) =>
        facts.Service.Spec.Mode == ServiceMode.Replicated
        && !task.Spec.Container.Mounts.Any(mount => mount is { Source.Length: > 0, ReadOnly: false })
        && task.ExclusiveVolumes.IsEmpty;
}
