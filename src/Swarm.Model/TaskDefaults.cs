namespace Swarm.Model;

/// <summary>Docker's values for the settings that a task's spec leaves out.</summary>
internal static class TaskDefaults
{
    internal static readonly TimeSpan StopGracePeriod = TimeSpan.FromSeconds(10);

    /// <summary>Applies only to tasks that ended by themselves, not to those whose node was lost or drained.</summary>
    internal static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(5);
}
