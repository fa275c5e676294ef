namespace Swarm.Agent;

/// <summary>
/// Has the containers of tasks killed at a given time, whether the daemon still runs then or not: by their shims in production, as
/// scripted in the simulator. No call waits.
/// </summary>
public interface ITaskLeases
{
    /// <summary>The time of a clock that cannot be set, and that keeps running while the machine is suspended.</summary>
    TimeSpan Now { get; }

    /// <summary>Returns the running tasks that have a lease, also from an earlier daemon.</summary>
    IEnumerable<string> List();

    /// <summary>Does nothing unless the task's container runs.</summary>
    /// <param name="end">A time of <see cref="Now"/>, or <c>null</c> to lift the lease.</param>
    /// <exception cref="IOException">The lease is as it was.</exception>
    void Set(string taskId, TimeSpan? end);

    /// <summary>Returns whether the task's container is certain to be killed at the time that was last set.</summary>
    bool IsEnforced(string taskId);
}
