namespace Swarm.Model;

/// <summary>Docker's values for the settings that a task's spec leaves out.</summary>
public static class TaskDefaults
{
    public static readonly TimeSpan StopGracePeriod = TimeSpan.FromSeconds(10);

    /// <summary>Applies only to tasks that ended by themselves, not to those whose node was lost or drained.</summary>
    public static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(5);
}
