using System.Collections.Immutable;
using MessagePack;

namespace Swarm.Rpc.Work;

/// <summary>Asks a node to check its machine and its connections to other nodes.</summary>
[MessagePackObject]
public sealed record CheckupRequest
{
    /// <summary>Nodes that this node must be able to connect to.</summary>
    [Key(0)]
    public ImmutableArray<CheckupPeer> Peers { get; init; } = [];

    /// <summary>The UDP port of overlay networks, or 0 outside a cluster.</summary>
    [Key(1)]
    public int DataPathPort { get; init; }

    /// <summary>The node's other ports that machines must reach, such as 2377/tcp.</summary>
    [Key(2)]
    public ImmutableArray<string> Ports { get; init; } = [];

    /// <summary>The addresses from which other nodes send the packets of overlay networks.</summary>
    [Key(3)]
    public ImmutableArray<string> DataPathSources { get; init; } = [];

    /// <summary>The ports that services publish, such as 8080/tcp.</summary>
    [Key(4)]
    public ImmutableArray<string> PublishedPorts { get; init; } = [];

    /// <summary>The ports of tasks to which those lead, such as 80/tcp.</summary>
    [Key(5)]
    public ImmutableArray<string> TargetPorts { get; init; } = [];

    /// <summary>A published TCP port of another node, as address:port, or nothing.</summary>
    [Key(6)]
    public string TriedPort { get; init; } = "";
}

[MessagePackObject]
public sealed record CheckupPeer
{
    [Key(0)]
    public string Name { get; init; } = "";

    /// <summary>The node's host:port.</summary>
    [Key(1)]
    public string Address { get; init; } = "";

    /// <summary>The node's id, if the caller judges <see cref="CheckupResponse.Unconnected"/> itself and wants no finding for it.</summary>
    [Key(2)]
    public string NodeId { get; init; } = "";
}

[MessagePackObject]
public sealed record CheckupResponse
{
    [Key(0)]
    public string Version { get; init; } = "";

    /// <summary>When the request arrived, by the node's clock.</summary>
    [Key(1)]
    public DateTimeOffset Started { get; init; }

    /// <summary>When the checks ended, by the node's clock.</summary>
    [Key(2)]
    public DateTimeOffset Finished { get; init; }

    [Key(3)]
    public ImmutableArray<Finding> Findings { get; init; } = [];

    /// <summary>The ids of the peers that accept no connection.</summary>
    [Key(4)]
    public ImmutableArray<string>? Unconnected { get; init; }

    /// <summary>The ids of the nodes that answer no probe of the data path. <c>null</c> if this node cannot send any.</summary>
    [Key(5)]
    public ImmutableArray<string>? Silent { get; init; }

    /// <summary>The same for probes of the largest size.</summary>
    [Key(6)]
    public ImmutableArray<string>? SilentAtFullSize { get; init; }

    /// <summary>The ids of the nodes that answer only some probes. <c>null</c> if this node cannot send any.</summary>
    [Key(7)]
    public ImmutableArray<string>? Lossy { get; init; }

    /// <summary>The ids of the tasks whose containers run or are paused.</summary>
    [Key(8)]
    public ImmutableArray<string>? LiveTasks { get; init; }

    /// <summary>The ids of those that are paused.</summary>
    [Key(9)]
    public ImmutableArray<string>? PausedTasks { get; init; }

    /// <summary>What has become of the connection to <see cref="CheckupRequest.TriedPort"/>.</summary>
    [Key(10)]
    public PortResult TriedPort { get; init; }
}

public enum PortResult : byte
{
    NotTried,
    Works,
    Refused,
    Silent,

    /// <summary>The connection has opened, and its next packet was lost.</summary>
    Stalls,
}

public enum FindingLevel : byte
{
    Ok,
    Warning,
    Failure,
}

/// <summary>The result of one check.</summary>
[MessagePackObject]
public sealed record Finding
{
    /// <summary>What was checked, such as kernel or disk.</summary>
    [Key(0)]
    public string Topic { get; init; } = "";

    [Key(1)]
    public FindingLevel Level { get; init; }

    [Key(2)]
    public string Text { get; init; } = "";

    /// <summary>What to do about it. Empty if nothing is wrong.</summary>
    [Key(3)]
    public string Advice { get; init; } = "";

    public static Finding Ok(string topic, string text) => new() { Topic = topic, Text = text };

    public static Finding Warning(string topic, string text, string advice) =>
        Ok(topic, text) with
        {
            Level = FindingLevel.Warning,
            Advice = advice,
        };

    public static Finding Failure(string topic, string text, string advice) =>
        Ok(topic, text) with
        {
            Level = FindingLevel.Failure,
            Advice = advice,
        };
}
