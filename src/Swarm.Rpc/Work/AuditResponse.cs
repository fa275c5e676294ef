using System.Collections.Immutable;
using MessagePack;
using Swarm.Model;

namespace Swarm.Rpc.Work;

[MessagePackObject]
public sealed record AuditResponse
{
    /// <summary>Oldest first.</summary>
    [Key(0)]
    public ImmutableArray<AuditRecord> Records { get; init; } = [];
}
