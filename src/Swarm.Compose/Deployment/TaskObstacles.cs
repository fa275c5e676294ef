using Swarm.Api.Wire;
using Swarm.Model.Migrations;
using TaskObstacle = Swarm.Model.TaskObstacle;

namespace Swarm.Compose.Deployment;

public static class TaskObstacles
{
    public static bool IsUnhealthy(TaskInspect task) => Of(task) == TaskObstacle.Unhealthy;

    /// <summary>Returns what keeps a task from serving. Docker, and a status that an older version has stored, have only a text.</summary>
    public static TaskObstacle Of(TaskInspect task)
    {
        if (task.Status?.Obstacle is { } name)
        {
            return Enum.TryParse<TaskObstacle>(name, out var known) ? known : TaskObstacle.None;
        }

        return task.Status is { } status && Enum.TryParse<Model.TaskState>(status.State, ignoreCase: true, out var state)
            ? OlderTexts.ObstacleOf(state, status.Message ?? "", status.Err ?? "")
            : TaskObstacle.None;
    }
}
