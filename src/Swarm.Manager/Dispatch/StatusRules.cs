using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Model.Migrations;
using TaskStatus = Swarm.Model.TaskStatus;

namespace Swarm.Manager.Dispatch;

/// <summary>Decides which reports of an agent become the status of its task.</summary>
internal static class StatusRules
{
    /// <summary>
    /// Returns the task with the reported status, or <c>null</c> if the report does not concern a task of the caller,
    /// is outdated or contains nothing new.
    /// </summary>
    internal static SwarmTask? Apply(SwarmTask? task, string nodeId, TaskStatus reported, DateTimeOffset now)
    {
        if (
            task is null
            || task.NodeId != nodeId
            || !IsReportedByAgents(reported.State)
            || task.Status.State < TaskState.Assigned
            || task.Status.State.IsTerminal()
            || reported.State < task.Status.State
        )
        {
            return null;
        }

        var status = reported with
        {
            ReportedAt = now,
            Message = TaskText.Cut(reported.Message),
            Output = TaskText.Cut(reported.Output),
            Obstacle = OlderTexts.ObstacleOf(reported),

            // Keep the managers' reason for stopping the task, which the agent does not know.
            Error = TaskText.Cut(reported.Error.Length == 0 && task.DesiredState > TaskState.Running ? task.Status.Error : reported.Error),
            HostPorts = reported.HostPorts.IsDefaultOrEmpty ? task.Status.HostPorts : reported.HostPorts,
            Container = reported.Container ?? task.Status.Container,
        };
        var isNew =
            status.State > task.Status.State
            || status.Message != task.Status.Message
            || status.Error != task.Status.Error
            || status.Obstacle != task.Status.Obstacle
            || status.Container != task.Status.Container;
        var sinceLast = task.Status.IsUp ? now - (task.Status.ReportedAt ?? task.Meta.UpdatedAt) : TimeSpan.Zero;
        return isNew ? task with { Status = status, Uptime = status.Uptime ?? task.Uptime + sinceLast } : null;
    }

    private static bool IsReportedByAgents(TaskState state) =>
        state
            is TaskState.Accepted
                or TaskState.Preparing
                or TaskState.Ready
                or TaskState.Starting
                or TaskState.Running
                or TaskState.Complete
                or TaskState.Shutdown
                or TaskState.Failed
                or TaskState.Rejected;
}
