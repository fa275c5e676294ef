using Swarm.Api.Wire;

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
}
