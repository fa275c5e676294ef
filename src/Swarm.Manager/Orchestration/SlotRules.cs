using Swarm.Manager.Loops;
using Swarm.Manager.Restart;
using Swarm.Manager.Slots;
using Swarm.Manager.Volumes.Moves;
using Swarm.Model;

namespace Swarm.Manager.Orchestration;

/// <summary>
/// Maintains a slot: replaces tasks that have ended or lost their node, starts waiting tasks, and stops surplus ones.
/// </summary>
internal static class SlotRules
{
    internal static void Apply(ServicePass pass, Slot slot)
    {
        var active = new List<SwarmTask>();
        foreach (var task in slot.Live)
        {
            if (task.Status.State.IsTerminal())
            {
                Replace(pass, slot, task);
            }
            else if (MustMove(pass, task))
            {
                Evacuate(pass, slot, task);
            }
            else
            {
                active.Add(task);
            }
        }

        StopSurplus(pass, active);
        foreach (var task in active)
        {
            if (task.DesiredState == TaskState.Ready)
            {
                StartIfDue(pass, slot, task);
            }
        }
    }

    private static void Replace(ServicePass pass, Slot slot, SwarmTask ended)
    {
        var policy = pass.Service.Spec.Task.Restart;
        if (
            HasOther(pass, slot, ended)
            || (NodeHealth.EndedByItself(ended) && !pass.HasDrifted(ended) && !RestartRules.Allows(policy, ended, slot.Tasks))
        )
        {
            pass.SetDesiredState(ended, TaskState.Shutdown);
            return;
        }

        // The task was rejected before it was due to start. Its replacement must not start earlier than it would have.
        if (
            ended.DesiredState == TaskState.Ready
            && NodeHealth.EndedByItself(ended)
            && !pass.HasDrifted(ended)
            && !HasWaited(pass, slot, ended)
        )
        {
            return;
        }

        var hasDelay = NodeHealth.EndedByItself(ended) && RestartRules.DelayAfter(policy, slot.Tasks) > TimeSpan.Zero;
        pass.Replace(ended, slot.Key, hasDelay || !OthersStopped(pass, slot, ended) ? TaskState.Ready : TaskState.Running);
    }

    private static void Evacuate(ServicePass pass, Slot slot, SwarmTask task)
    {
        if (HasOther(pass, slot, task))
        {
            pass.Stop(task);
            return;
        }

        // A drained node still responds, so its task stops before the new one starts. A lost node cannot be waited for.
        var stopped = pass.IsStopped(task) && OthersStopped(pass, slot, task);
        pass.Replace(task, slot.Key, stopped ? TaskState.Running : TaskState.Ready);
    }

    private static bool MustMove(ServicePass pass, SwarmTask task)
    {
        if (task.NodeId.Length == 0)
        {
            return false;
        }

        // Global services choose their nodes themselves, but a task may still not fit its node.
        var node = pass.View.Nodes.Find(task.NodeId);
        var isEvicted =
            (!pass.Service.Spec.Mode.IsPerNode() && (NodeHealth.IsLost(node) || NodeHealth.IsDrained(node!)))
            || pass.MisplacementOf(task) is not null;
        return MoveGate.Stops(pass, task) || (isEvicted && MoveGate.Holds(pass, task) is null);
    }

    private static void StopSurplus(ServicePass pass, List<SwarmTask> active)
    {
        if (active.Count < 2)
        {
            return;
        }

        // During a start-first update, the old task runs until the new one is running. Otherwise only one task per slot
        // is allowed. A new task with a volume of its own would wait for the old one for ever.
        var fresh = active.Where(task => !pass.IsStale(task)).OrderByDescending(task => task.Status.State).ToList();
        var keep = fresh.FirstOrDefault() ?? active.OrderByDescending(task => task.Status.State).First();
        var stopsOldTasks = fresh.Count == 0 || keep.Status.State == TaskState.Running || pass.Volumes.Of(keep).Count > 0;
        foreach (var task in active.ToList())
        {
            if (task != keep && (stopsOldTasks || !pass.IsStale(task)))
            {
                pass.SetDesiredState(task, TaskState.Shutdown);
                active.Remove(task);
            }
        }
    }

    private static void StartIfDue(ServicePass pass, Slot slot, SwarmTask waiting)
    {
        if (!slot.Tasks.Where(task => task.DesiredState > TaskState.Running).All(pass.IsStopped))
        {
            return;
        }

        if (HasWaited(pass, slot, waiting))
        {
            pass.SetDesiredState(waiting, TaskState.Running);
        }
    }

    /// <summary>Returns whether the restart delay after the previous task has passed.</summary>
    private static bool HasWaited(ServicePass pass, Slot slot, SwarmTask waiting)
    {
        var before = slot.Tasks.Where(task => task.Id != waiting.Id && task.DesiredState > TaskState.Running).ToList();

        // Count from the commit that created the replacement, by the managers' clock, since the clocks of nodes may
        // differ by hours. If the failed task had another spec, the new one is tried at once.
        return before.Count == 0
            || !NodeHealth.EndedByItself(before[^1])
            || pass.HasDrifted(before[^1])
            || pass.HasPassed(waiting.Meta.CreatedAt, RestartRules.DelayAfter(pass.Service.Spec.Task.Restart, before));
    }

    private static bool HasOther(ServicePass pass, Slot slot, SwarmTask except) =>
        slot.Live.Any(task => task != except && !pass.IsTouched(task) && !task.Status.State.IsTerminal() && !MustMove(pass, task));

    private static bool OthersStopped(ServicePass pass, Slot slot, SwarmTask except) =>
        slot.Tasks.All(task => task == except || pass.IsStopped(task));
}
