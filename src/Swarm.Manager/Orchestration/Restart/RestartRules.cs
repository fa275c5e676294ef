using Swarm.Manager.Loops;
using Swarm.Model;

namespace Swarm.Manager.Orchestration.Restart;

/// <summary>
/// Decides whether and when a task that ended by itself is replaced. Uses only the slot's history, so that a new leader
/// decides the same. The reaper keeps as much history as the restart policy counts.
/// </summary>
internal static class RestartRules
{
    /// <summary>
    /// Minimum delay after a node rejected a task, since an immediate retry would probably be rejected too.
    /// </summary>
    internal static readonly TimeSpan RejectionDelay = TimeSpan.FromSeconds(1);

    /// <summary>Maximum number of times that the delay doubles after consecutive rejections.</summary>
    private const int MaxDoublings = 5;

    /// <summary>After this many nodes have rejected a task, the cause is probably its spec.</summary>
    private const int MaxQuickAttempts = 3;

    /// <summary>
    /// Returns the policy for the tasks of a spec. A scheduled run gets one attempt unless the user asks for more. The condition "any"
    /// without a limit does not ask: clients fill it in as Docker's default, and compose files have it as `restart: always`.
    /// </summary>
    internal static RestartPolicy PolicyOf(ServiceSpec spec) =>
        ImpliesOneAttempt(spec) ? spec.Task.Restart with { Condition = RestartCondition.None } : spec.Task.Restart;

    /// <summary>Returns whether a scheduled run still has its one attempt, because nodes rejected it before its command began.</summary>
    /// <param name="slot">The tasks of the slot, oldest first.</param>
    internal static bool KeepsItsAttempt(ServiceSpec spec, SwarmTask ended, IEnumerable<SwarmTask> slot)
    {
        // The history may be too short to show all rejections.
        var hasTriesLeft = ended.Restarts < MaxQuickAttempts;
        var run = slot.Where(task => task.JobIteration == ended.JobIteration);
        return ImpliesOneAttempt(spec) && hasTriesLeft && MayTryElsewhere(run, nextNodeId: null);
    }

    /// <summary>Returns whether the slot's last tasks were rejected by a few different nodes, so that another is worth a try.</summary>
    /// <param name="slot">The previous tasks of the slot, oldest first.</param>
    /// <param name="nextNodeId">The node of the next attempt, or <c>null</c> if it is not chosen yet.</param>
    internal static bool MayTryElsewhere(IEnumerable<SwarmTask> slot, string? nextNodeId)
    {
        var nodes = slot.Reverse().TakeWhile(task => task.Status.State == TaskState.Rejected).Select(task => task.NodeId).ToList();
        return nodes.Count is > 0 and <= MaxQuickAttempts && nodes.Append(nextNodeId).Distinct().Count() > nodes.Count;
    }

    /// <summary>Returns how long a replacement waits, counted from its creation.</summary>
    /// <param name="slot">The previous tasks of the slot, oldest first.</param>
    internal static TimeSpan DelayAfter(RestartPolicy policy, IEnumerable<SwarmTask> slot)
    {
        var delay = policy.Delay ?? TaskDefaults.RestartDelay;
        var rejections = RejectionsInRow(slot);
        return rejections == 0 ? delay : (delay > RejectionDelay ? delay : RejectionDelay) * (1 << Math.Min(rejections - 1, MaxDoublings));
    }

    /// <param name="slot">The tasks of the slot, oldest first.</param>
    internal static int RejectionsInRow(IEnumerable<SwarmTask> slot) =>
        slot.Reverse().TakeWhile(task => task.Status.State == TaskState.Rejected).Count();

    /// <param name="ended">A task that ended by itself.</param>
    /// <param name="slot">All tasks of its slot.</param>
    internal static bool Allows(RestartPolicy policy, SwarmTask ended, IEnumerable<SwarmTask> slot)
    {
        if (
            policy.Condition == RestartCondition.None
            || (policy.Condition == RestartCondition.OnFailure && ended.Status.State == TaskState.Complete)
        )
        {
            return false;
        }

        if (policy.MaxAttempts == 0)
        {
            return true;
        }

        // Every ended task except the first was a restart, and the requested one is added.
        var ends = slot.Count(task =>
            task.SpecVersion == ended.SpecVersion && NodeHealth.EndedByItself(task) && InWindow(policy, task, ended)
        );

        // Scaling changes the version of the spec, but does not interrupt a row of restarts.
        var inRow = policy.Window <= TimeSpan.Zero ? ended.Restarts + 1 : 0;
        return (ulong)Math.Max(ends, inRow) <= policy.MaxAttempts;
    }

    private static bool ImpliesOneAttempt(ServiceSpec spec) =>
        spec.Mode.IsJob()
        && spec.Annotations.Labels.ContainsKey(CronLabel.Name)
        && spec.Task.Restart is { Condition: RestartCondition.Any, MaxAttempts: 0 };

    private static bool InWindow(RestartPolicy policy, SwarmTask task, SwarmTask ended) =>
        policy.Window <= TimeSpan.Zero || EndOf(ended) - EndOf(task) < policy.Window;

    private static DateTimeOffset EndOf(SwarmTask task) => task.Status.ReportedAt ?? task.Meta.UpdatedAt;
}
