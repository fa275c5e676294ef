using MessagePack;

namespace Swarm.Model;

/// <summary>The manager from which a cluster was recovered.</summary>
[MessagePackObject]
public sealed record Survivor : VersionedRecord
{
    [Key(0)]
    public string NodeId { get; init; } = "";

    /// <summary>The <see cref="Cluster.Recoveries"/> that it has given the cluster.</summary>
    [Key(1)]
    public long Recoveries { get; init; }

    /// <summary>Returns whether a node that has followed this number and knows these removals must refuse the recovery.</summary>
    public bool IsRemovedFor(long followed, IEnumerable<string> removed) => Recoveries > followed && removed.Contains(NodeId);
}
