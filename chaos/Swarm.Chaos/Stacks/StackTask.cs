namespace Swarm.Chaos.Stacks;

/// <summary>A task that should run, as the managers last described it.</summary>
/// <param name="Service">The service's name in the compose file.</param>
/// <param name="Node">The name of its node. Empty until it has one.</param>
/// <param name="Container">The ID of its container. Empty until it has one.</param>
/// <param name="Addresses">Its addresses in the stack's networks.</param>
public sealed record StackTask(
    string Id,
    string Service,
    ulong Slot,
    string Node,
    string Container,
    string State,
    IReadOnlyList<string> Addresses,
    string? Error
)
{
    internal string Hostname { get; init; } = "";

    /// <summary>The host name that it has instead if it is a single replica with data.</summary>
    internal string FixedHostname { get; init; } = "";

    internal int ExitStatus { get; init; }

    /// <summary>Whether its health check has failed. It then still runs until its grace period is over.</summary>
    internal bool IsUnhealthy { get; init; }

    public bool IsRunning => State == "running" && Container.Length > 0;

    /// <summary>The name that a replacement inherits, such as "db.1". A service with a task on each node has "proxy on w2".</summary>
    public string Name => Slot > 0 ? $"{Service}.{Slot}" : ToString();

    /// <summary>The name in reports, such as "db.1 on w2".</summary>
    public override string ToString() => $"{Service}{(Slot > 0 ? $".{Slot}" : "")}{(Node.Length > 0 ? " on " + Node : "")}";
}
