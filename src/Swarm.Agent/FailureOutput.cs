using Swarm.Model;

namespace Swarm.Agent;

/// <summary>Shortens what a failed task has printed to one line for its status, which many commands show.</summary>
internal static class FailureOutput
{
    private const int MaxLines = 3,
        MaxLength = 300;

    private const StringSplitOptions Trimmed = StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries;

    internal static string Of(string output, SwarmTask task, TaskObstacle obstacle)
    {
        var line = string.Join(" | ", output.Split('\n', Trimmed).TakeLast(MaxLines));

        // A task without a service was found as a container, and may have any secret.
        if (line.Length == 0 || task.ServiceId.Length == 0)
        {
            return "";
        }

        // No masking finds every form in which a program prints a secret. The files of a project are sent as secrets too.
        if (!task.Spec.Container.Secrets.IsEmpty)
        {
            return obstacle == TaskObstacle.Unhealthy
                ? "for the health check's output, run `swarm inspect` for the container on its node"
                : $"for its output, run `swarm service logs {task.ServiceName}`";
        }

        return line.Length <= MaxLength ? line : "..." + string.Concat(line.EnumerateRunes().TakeLast(MaxLength));
    }
}
