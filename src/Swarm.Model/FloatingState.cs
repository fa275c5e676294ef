using MessagePack;

namespace Swarm.Model;

public enum FloatingRole : byte
{
    /// <summary>The node cannot hold the address.</summary>
    Unable,

    /// <summary>The node can take over the address.</summary>
    Standby,

    Holder,

    /// <summary>The address has another use on the node, so no node should hold it.</summary>
    Conflict,
}

/// <summary>What one node does with a floating address.</summary>
[MessagePackObject]
public sealed record FloatingState : VersionedRecord
{
    [Key(0)]
    public FloatingRole Role { get; init; }

    /// <summary>Why the node is unable, or the other use of the address, such as "gateway".</summary>
    [Key(1)]
    public string Reason { get; init; } = "";

    /// <summary>Whether another machine, which may be a node, answers for the address.</summary>
    [Key(2)]
    public bool IsElsewhere { get; init; }
}
