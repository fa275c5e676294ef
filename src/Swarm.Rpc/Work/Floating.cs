using System.Collections.Immutable;
using MessagePack;
using Swarm.Model;

namespace Swarm.Rpc.Work;

/// <summary>Asks a node what it does with floating addresses, or would do if they were set.</summary>
[MessagePackObject]
public sealed record FloatingRequest
{
    [Key(0)]
    public ImmutableArray<string> Addresses { get; init; } = [];
}

[MessagePackObject]
public sealed record FloatingResponse
{
    /// <summary>In the order of the request.</summary>
    [Key(0)]
    public ImmutableArray<FloatingState> States { get; init; } = [];
}
