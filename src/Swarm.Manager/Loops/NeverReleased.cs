using Swarm.Model;

namespace Swarm.Manager.Loops;

/// <summary>How the record of a task shows that it was never told to start, even after it has been told to stop.</summary>
internal static class NeverReleased
{
    internal static SwarmTask Mark(SwarmTask stopped) => stopped with { DesiredState = TaskState.Remove, IsWithdrawn = true };

    internal static bool Is(SwarmTask task) =>
        task is { DesiredState: TaskState.Ready } or { DesiredState: TaskState.Remove, IsWithdrawn: true };
}
