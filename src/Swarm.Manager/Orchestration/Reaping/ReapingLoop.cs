using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Orchestration.Reaping;

/// <summary>
/// Deletes tasks that are no longer needed: removed ones once they have stopped, and history beyond the cluster's
/// limit.
/// </summary>
internal sealed class ReapingLoop : ControlLoop
{
    internal override string Name => "reaper";

    protected override void Begin(StoreView view) => Mark(view.Tasks.Select(KeyOf));

    internal override void Observe(StoreCommit commit)
    {
        foreach (var change in commit.Changes)
        {
            switch (change.Object)
            {
                case SwarmTask { Spec.Attached: not null } attachment when attachment.Status.State.IsTerminal():
                    Mark(attachment.Id);
                    break;
                case SwarmTask { DesiredState: > TaskState.Running } task when change.New is not null:
                    Mark(task.ServiceId);
                    break;
                case Service { Job: not null } job when change.New is null:
                    Mark(job.Id);
                    break;
                case Node node when NodeHealth.MattersToTasks(change.Old as Node, change.New as Node):
                    Mark(commit.View.TasksOnNode(node.Id).Select(task => task.ServiceId));
                    break;
                case Cluster cluster when cluster.Spec.TaskHistoryRetentionLimit != (change.Old as Cluster)?.Spec.TaskHistoryRetentionLimit:
                    Begin(commit.View);
                    break;
            }
        }
    }

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        if (view.Tasks.Find(key) is { Spec.Attached: not null } attachment)
        {
            // The requester has seen the outcome, and a node that still uses the attachment reports it.
            if (attachment.Status.State.IsTerminal())
            {
                batch.Delete(attachment);
            }

            return;
        }

        var tasks = view.TasksOfService(key).ToList();
        var ended = tasks.FindAll(task => task.DesiredState > TaskState.Running && IsDeletable(view, task));
        foreach (var task in ended.Where(task => task.DesiredState == TaskState.Remove || task.Status.State < TaskState.Assigned))
        {
            batch.Delete(task);
        }

        var service = view.Services.Find(key);
        var mode = service?.Spec.Mode ?? ServiceMode.Replicated;
        var live = tasks.Where(task => task.DesiredState <= TaskState.Running).Select(SlotOf).ToHashSet();
        var history = ended.Where(task =>
            task.DesiredState != TaskState.Remove && task.Status.State >= TaskState.Assigned && !IsCounted(service, task)
        );
        foreach (var slot in history.GroupBy(SlotOf))
        {
            // The slot of a removed node never runs again.
            var isGone = mode == ServiceMode.Global && view.Nodes.Find(slot.First().NodeId) is null;
            foreach (var task in isGone ? slot : Surplus(view, slot, live.Contains(slot.Key)))
            {
                batch.Delete(task);
            }
        }

        SlotKey SlotOf(SwarmTask task) => SlotKey.Of(task, mode);
    }

    /// <summary>Returns the key for a task. Attachments of standalone containers belong to no service.</summary>
    private static string KeyOf(SwarmTask task) => task.Spec.Attached is null ? task.ServiceId : task.Id;

    /// <summary>
    /// Returns whether the task is a completion of the current job iteration. Without its record, the slot would run
    /// again.
    /// </summary>
    private static bool IsCounted(Service? service, SwarmTask task) =>
        service?.Job is { } job && task.JobIteration == job.Iteration && task.Status.State == TaskState.Complete;

    /// <summary>
    /// Returns whether the task has stopped or its node is lost. A lost node that returns receives a complete list of
    /// its tasks and removes all others.
    /// </summary>
    private static bool IsDeletable(StoreView view, SwarmTask task) =>
        task.DesiredState == TaskState.Remove
            ? NodeHealth.IsStopped(view, task)
            : task.Status.State.IsTerminal() || task.Status.State < TaskState.Assigned || view.Nodes.Find(task.NodeId) is null;

    /// <summary>
    /// Returns the old tasks of a slot beyond the cluster's limit. Those that the restart policy counts stay, and a slot without a
    /// running task keeps its last one to show the reason. Withdrawn and moved tasks displace neither.
    /// </summary>
    private static IEnumerable<SwarmTask> Surplus(StoreView view, IEnumerable<SwarmTask> slot, bool isLive)
    {
        var limit = view.Cluster?.Spec.TaskHistoryRetentionLimit ?? new ClusterSpec().TaskHistoryRetentionLimit;
        if (limit < 0)
        {
            return [];
        }

        var attempts = (int)Math.Min(slot.Max(task => task.Spec.Restart.MaxAttempts), MaxCountedAttempts);
        var needed = attempts == 0 && isLive ? 0 : attempts + 1;
        var newest = slot.OrderByDescending(task => task.Meta.CreatedAt).ThenByDescending(task => task.Id, StringComparer.Ordinal).ToList();
        var counted = newest.Where(NodeHealth.EndedByItself).Take(attempts == 0 ? 0 : needed);
        var holders = newest.Where(task => !task.IsWithdrawn).Take(needed).Concat(counted).Select(task => task.Id);
        return newest.Skip(Math.Max(int.CreateSaturating(limit), needed)).ExceptBy(holders, task => task.Id);
    }

    /// <summary>
    /// Maximum number of old tasks kept only for the restart policy. A policy with a window that allows more attempts is
    /// never exhausted.
    /// </summary>
    private const ulong MaxCountedAttempts = 1000;
}
