using MessagePack;

namespace Swarm.Rpc.Volumes;

/// <summary>Tells the nodes that a service has a volume, whether a task runs or not.</summary>
[MessagePackObject]
public sealed record UsedVolume
{
    [Key(0)]
    public string Name { get; init; } = "";

    /// <summary>Empty if no service needs the volume any more. Its node then only reports it.</summary>
    [Key(1)]
    public string Service { get; init; } = "";

    /// <summary>The node with the data, or empty.</summary>
    [Key(2)]
    public string NodeId { get; init; } = "";

    /// <summary>Whether the data is moving away from that node, or about to.</summary>
    [Key(3)]
    public bool IsLeaving { get; init; }

    /// <summary>The current copy, if it is known.</summary>
    [Key(4)]
    public string CopyId { get; init; } = "";

    /// <summary>Whether tasks may use a copy on any node, which that node must then report.</summary>
    [Key(5)]
    public bool IsLocal { get; init; }

    /// <summary>Whether its node must report a <see cref="VolumeWrite"/>.</summary>
    [Key(6)]
    public bool IsWatched { get; init; }
}

/// <summary>Tells the leader whether a task has written to a watched volume.</summary>
[MessagePackObject]
public sealed record VolumeWrite
{
    [Key(0)]
    public string Name { get; init; } = "";

    [Key(1)]
    public bool IsWritten { get; init; }
}
