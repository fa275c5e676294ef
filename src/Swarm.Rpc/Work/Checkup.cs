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
}

[MessagePackObject]
public sealed record CheckupPeer
{
    [Key(0)]
    public string Name { get; init; } = "";

    /// <summary>The node's host:port.</summary>
    [Key(1)]
    public string Address { get; init; } = "";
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
