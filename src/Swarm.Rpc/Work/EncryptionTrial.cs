using System.Collections.Immutable;
using MessagePack;
using Swarm.Model;

namespace Swarm.Rpc.Work;

/// <summary>Asks a node to try the encrypted data path, while the other nodes do the same.</summary>
[MessagePackObject]
public sealed record EncryptionTrialRequest
{
    /// <summary>The id of the node that is asked.</summary>
    [Key(0)]
    public string NodeId { get; init; } = "";

    /// <summary>Has all nodes as its peers. Its index tells the trials apart.</summary>
    [Key(1)]
    public NetworkTable Nodes { get; init; } = new();
}

[MessagePackObject]
public sealed record EncryptionTrialResponse
{
    /// <summary>The ids of the nodes whose datagrams have not arrived.</summary>
    [Key(0)]
    public ImmutableArray<string> Unheard { get; init; } = [];
}
