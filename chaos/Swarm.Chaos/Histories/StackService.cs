namespace Swarm.Chaos.Histories;

/// <summary>A service of the stack that a run tests.</summary>
/// <param name="Name">The name in the compose file.</param>
/// <param name="Replicas">The wanted number of tasks. <c>null</c> for one on each node.</param>
/// <param name="IsJob">Indicates that its tasks end by themselves.</param>
public sealed record StackService(string Name, int? Replicas, bool HasHealthCheck, bool IsJob = false)
{
    /// <summary>
    /// The time that the cluster waits before it replaces a task that ended. <c>null</c> if it does not replace it, or if the
    /// time is unknown.
    /// </summary>
    public TimeSpan? RestartDelay { get; init; }

    /// <summary>The longest time from a container's start to its first health check. It gets no requests before.</summary>
    public TimeSpan FirstCheck { get; init; }

    /// <summary>Whether its description gives no reason for that wait. An empty volume of its image may still cause it.</summary>
    internal bool IsCheckedEarly { get; init; }

    /// <summary>Whether `start_interval` decides that time, and not `interval`.</summary>
    internal bool HasStartPeriod { get; init; }

    /// <summary>The folders of its containers whose content stays on one node.</summary>
    public IReadOnlyList<string> Data { get; init; } = [];

    /// <summary>Its further names in the stack's networks.</summary>
    public IReadOnlyList<string> Aliases { get; init; } = [];

    /// <summary>The ports that it publishes.</summary>
    public IReadOnlyList<int> PublishedPorts { get; init; } = [];

    /// <summary>Those of its published ports that have a fixed number.</summary>
    internal IReadOnlyList<Api.Wire.PortConfig> Ports { get; init; } = [];

    /// <summary>The folders whose content a replacement must find: those of <see cref="Data"/> that are not disposable.</summary>
    internal IReadOnlyList<string> KeptData { get; init; } = [];

    /// <summary>The folders of <see cref="Data"/> that are directories of this machine, so that no fault of a disk reaches them.</summary>
    internal IReadOnlyList<string> BoundData { get; init; } = [];

    /// <summary>Whether it runs a known database, queue or cache.</summary>
    internal bool IsStore { get; init; }

    /// <summary>The command of its health check, or nothing.</summary>
    internal string HealthCheck { get; init; } = "";

    /// <summary>Whether an update starts each new task before it stops the old one.</summary>
    internal bool StartsFirst { get; init; }

    /// <summary>Whether its signal to stop is SIGKILL.</summary>
    internal bool StopsByKill { get; init; }

    /// <summary>The other members of its store.</summary>
    internal IReadOnlyList<string> Peers { get; init; } = [];

    /// <summary>The services that it waits for, or that its settings name.</summary>
    internal IReadOnlyList<string> Dependencies { get; init; } = [];
}
