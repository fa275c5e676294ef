using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;

namespace Swarm.Manager.Orchestration;

/// <summary>
/// Common rules of both kinds of jobs: each slot runs to completion once. Completed slots are recorded in the store, so
/// that a new leader does not run them again. No task starts while one that it follows may be running
/// (<see cref="JobTasks"/>). A task on a node that was given up is orphaned, and its outcome no longer counts.
/// </summary>
internal static class JobSlots
{
    /// <summary>
    /// Sorts the slots of the current iteration by progress, and stops the tasks of earlier iterations.
    /// </summary>
    internal static JobProgress Sort(ServicePass pass)
    {
        var progress = new JobProgress([], [], []);
        foreach (var slot in pass.Slots.Values)
        {
            StopEarlierIterations(pass, slot);
            var current = slot
                .Tasks.Where(task => !pass.IsStale(task) && (!task.IsWithdrawn || task.Status.State == TaskState.Complete))
                .ToList();
            if (current.Count == 0)
            {
                continue;
            }

            if (current.Exists(task => task.Status.State == TaskState.Complete))
            {
                progress.Complete.Add(slot.Key);
                StopOthers(pass, current, StopReasons.CompletedElsewhere);
            }
            else if (current.Exists(task => task.DesiredState <= TaskState.Running) && !IsExhausted(pass, slot, current))
            {
                progress.Active.Add(slot);
                RenewWaiting(pass, slot, current);
            }
            else if (IsExhausted(pass, slot, current))
            {
                progress.Failed.Add(slot.Key);
                StopOthers(pass, current, StopReasons.RunEnded);
            }
        }

        return progress;
    }

    /// <summary>
    /// Replaces tasks that wait for a node after the spec has changed, since the new spec may allow them to be placed.
    /// </summary>
    private static void RenewWaiting(ServicePass pass, Slot slot, List<SwarmTask> current)
    {
        var waiting = current.Where(task => task.DesiredState <= TaskState.Running && task.Status.State < TaskState.Assigned);
        foreach (var task in waiting.Where(pass.IsOutdated))
        {
            if (task.Id == slot.Successor?.Id)
            {
                pass.Withdraw(task, StopReasons.Update);
            }
            else
            {
                pass.Replace(slot, StopReasons.Update, task.DesiredState, model: null);
            }
        }
    }

    /// <summary>
    /// Returns whether a job for which the pass has changed nothing has nothing left to do. A global job waits until each
    /// node is known to be ready or down. It waits for the return of one only if its task may have started there.
    /// </summary>
    internal static bool IsOver(ServicePass pass) =>
        pass.Kept.TrueForAll(slot => pass.Service.Spec.Mode.IsPerNode() && NodeHealth.IsLost(pass.View.Nodes.Find(slot.Key.NodeId)))
        && pass.Slots.Values.All(slot => slot.Tasks.All(pass.IsStopped))
        && !HasLeftovers(pass)
        && (!pass.Service.Spec.Mode.IsPerNode() || pass.View.Nodes.All(node => node.Status.State is NodeState.Ready or NodeState.Down));

    /// <summary>Stops the tasks of a job that is held. The completions of its last iteration stay on record.</summary>
    internal static void StopAll(ServicePass pass)
    {
        foreach (var slot in pass.Slots.Values)
        {
            var ending = slot.Live.Where(task => !MayFinish(pass, task)).ToList();
            pass.Stop(ending.Where(pass.IsStale), StopReasons.NextRun);
            StopOthers(pass, ending.FindAll(task => !pass.IsStale(task)), StopReasons.RunEnded);
        }
    }

    /// <summary>Returns whether a task of an earlier iteration runs to its end before the current one begins.</summary>
    internal static bool AwaitsEarlierRun(ServicePass pass) =>
        pass.Service.Job is not null && pass.Slots.Values.Any(slot => slot.Live.Any(task => pass.IsStale(task) && MayFinish(pass, task)));

    /// <summary>Returns whether a task of an earlier iteration or of a removed slot may be running, so that no slot may begin.</summary>
    internal static bool HasLeftovers(ServicePass pass) =>
        pass.Tasks.Any(task => (pass.HasDrifted(task) || task.DesiredState == TaskState.Remove) && JobTasks.MayBeRunning(pass.View, task));

    /// <summary>Starts a task in a slot. It waits until previous tasks of the slot have stopped.</summary>
    internal static void Start(ServicePass pass, SlotKey key) =>
        pass.Start(key, pass.Slots.TryGetValue(key, out var slot) && !slot.Tasks.All(pass.IsStopped) ? TaskState.Ready : TaskState.Running);

    /// <summary>
    /// Returns whether the last task failed and the restart policy allows no other one. The slot then stays as it is
    /// until the job runs again.
    /// </summary>
    private static bool IsExhausted(ServicePass pass, Slot slot, List<SwarmTask> current) =>
        current.TrueForAll(task => task.Status.State >= TaskState.Assigned)
        && current.TrueForAll(task => task.DesiredState > TaskState.Running || pass.IsStopped(task))
        && !pass.MayRestart(slot, current[^1]);

    private static bool MayFinish(ServicePass pass, SwarmTask task) =>
        pass.Service is { Cron: null, Job.LetsTasksFinish: true } && task.DesiredState == TaskState.Running && !pass.IsStopped(task);

    /// <summary>Stops the tasks of earlier iterations. The current one begins when all have stopped.</summary>
    private static void StopEarlierIterations(ServicePass pass, Slot slot) => pass.Stop(slot.Live.Where(pass.IsStale), StopReasons.NextRun);

    private static void StopOthers(ServicePass pass, List<SwarmTask> current, string reason) =>
        pass.Stop(current.Where(task => task.Status.State != TaskState.Complete), reason);
}

/// <param name="Active">Slots with a task that is running or waiting to run.</param>
/// <param name="Failed">Slots that are no longer retried.</param>
internal sealed record JobProgress(List<SlotKey> Complete, List<Slot> Active, List<SlotKey> Failed);
