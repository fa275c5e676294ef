namespace Swarm.Chaos.Histories;

/// <summary>The tasks of a service that a fault hit.</summary>
/// <param name="Tasks">The number of tasks that were hit.</param>
/// <param name="Of">The number of tasks that ran at that moment.</param>
public sealed record ServiceHit(string Service, int Tasks, int Of)
{
    /// <summary>The tasks that were hit, such as "web.1".</summary>
    public IReadOnlyList<string> Names { get; init; } = [];

    /// <summary>The tasks that should have run at that moment, but did not.</summary>
    public IReadOnlyList<string> Away { get; init; } = [];

    public bool IsWhole => Tasks >= Of;

    internal bool IsOnOneNode { get; init; } = true;
}
