using Swarm.Api.Wire;
using TaskObstacle = Swarm.Model.TaskObstacle;

namespace Swarm.Cli.Services;

internal static class TaskErrors
{
    /// <summary>Returns a task's error with what the task printed last, or `null` if it has none.</summary>
    internal static string? Of(TaskInspect task) =>
        task.Status switch
        {
            { Err: { Length: > 0 } error, Output: { Length: > 0 } output } => $"{error}: {output}",
            { Err: { Length: > 0 } error } => error,
            _ => null,
        };

    /// <summary>Returns what keeps a task from serving, also if its engine is too old to name it.</summary>
    internal static TaskObstacle ObstacleOf(TaskInspect task)
    {
        if (task.Status?.Obstacle is { } name)
        {
            return Enum.TryParse<TaskObstacle>(name, out var known) ? known : TaskObstacle.None;
        }

        return task.Status is { } status && Enum.TryParse<Model.TaskState>(status.State, ignoreCase: true, out var state)
            ? Model.OlderTexts.ObstacleOf(state, status.Message ?? "", status.Err ?? "")
            : TaskObstacle.None;
    }
}
