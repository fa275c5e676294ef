namespace Swarm.Api.Wire;

/// <summary>Records of the audit trail.</summary>
public sealed record AuditList
{
    /// <summary>Oldest first.</summary>
    public IReadOnlyList<AuditEntry> Records { get; init; } = [];

    /// <summary>A sentence for each node whose records are missing.</summary>
    public IReadOnlyList<string> Missing { get; init; } = [];
}

/// <summary>Something that a client did on a node, or tried to do.</summary>
/// <param name="Node">The host name of the node that recorded it.</param>
/// <param name="Result">Empty while the request runs, and if the daemon ended meanwhile.</param>
public sealed record AuditEntry(DateTimeOffset Time, string Node, string Who, string From, string Action, string Details, string Result);
