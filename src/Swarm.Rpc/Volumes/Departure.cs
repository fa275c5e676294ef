using System.Collections.Immutable;
using MessagePack;

namespace Swarm.Rpc.Volumes;

/// <summary>Asks a manager what the cluster would lose if the calling node left.</summary>
[MessagePackObject]
public sealed record DepartureRequest;

[MessagePackObject]
public sealed record DepartureResponse
{
    /// <summary>A sentence for each last copy on the node.</summary>
    [Key(0)]
    public ImmutableArray<string> Warnings { get; init; } = [];

    /// <summary>Names the last copies that a leave deletes, or is empty.</summary>
    [Key(1)]
    public string Deleted { get; init; } = "";
}
