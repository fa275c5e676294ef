using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Agent;

/// <summary>Shortens what a failed task has printed to one line for its status, which many commands show.</summary>
internal static class FailureOutput
{
    private const int MaxLines = 3;

    /// <summary>The cause of a failed update has 300 characters, which must hold the error and a health check's exit status.</summary>
    private const int MaxLength = 270;

    private const StringSplitOptions Trimmed = StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries;

    /// <param name="secrets">Those of the task, or <c>null</c> if the node lacks one.</param>
    internal static string Of(string output, SwarmTask task, TaskObstacle obstacle, IReadOnlyList<Secret>? secrets = null)
    {
        // A task without a service was found as a container, and may have any secret.
        if (string.IsNullOrWhiteSpace(output) || task.ServiceId.Length == 0)
        {
            return "";
        }

        if (task.Spec.Container.Secrets.IsEmpty)
        {
            return Shorten(TerminalText.Visible(output));
        }

        // No masking finds every form in which a program prints a secret. The files of a project are sent as secrets too.
        if (obstacle != TaskObstacle.Unhealthy)
        {
            return $"for its output, run `swarm service logs {task.ServiceName}`";
        }

        if (secrets is null)
        {
            return "the health check's output is withheld, because the node lacks a secret that it would have to mask";
        }

        // No log has the output of a health check, so it is masked like that of a failed job.
        return Shorten(TerminalText.Visible(output, text => SecretValues.Mask(text, ProjectLabels.ValuesToMask(secrets))));
    }

    private static string Shorten(string output)
    {
        var line = string.Join(" | ", output.Split('\n', Trimmed).TakeLast(MaxLines).Select(TerminalText.Printable));
        return line.Length <= MaxLength ? line : "..." + string.Concat(line.EnumerateRunes().TakeLast(MaxLength));
    }
}
