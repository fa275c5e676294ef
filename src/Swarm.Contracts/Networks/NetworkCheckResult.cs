namespace Swarm.Api.Wire;

/// <summary>Differences between a node's state of a cluster network and the store.</summary>
public sealed record NetworkCheckResult
{
    public string NodeID { get; init; } = "";

    /// <summary>
    /// The store index that the node's state is based on, or <c>null</c> if the node has no state or did not respond.
    /// </summary>
    public long? Index { get; init; }

    /// <summary>The differences, one line each.</summary>
    public IReadOnlyList<string> Differences { get; init; } = [];
}
