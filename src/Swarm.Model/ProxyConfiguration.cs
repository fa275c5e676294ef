using MessagePack;

namespace Swarm.Model;

/// <summary>What the HTTP proxy of every node needs, except for the tasks, which are in the ingress network's table.</summary>
[MessagePackObject]
public sealed record ProxyConfiguration : VersionedRecord
{
    /// <summary>The configuration of a cluster without sites and floating addresses. The proxy does not run.</summary>
    public static readonly ProxyConfiguration Empty = new();

    [Key(0)]
    public int HttpPort { get; init; }

    [Key(1)]
    public int HttpsPort { get; init; }

    /// <summary>Oldest first. If two have the same address, the older one gets it.</summary>
    [Key(2)]
    public ImmutableArray<Site> Sites { get; init; } = [];

    /// <summary>Secrets with a certificate chain and its key.</summary>
    [Key(3)]
    public ImmutableArray<Secret> Certificates { get; init; } = [];

    /// <summary>The key authorizations of open ACME challenges, by host name.</summary>
    [Key(4)]
    public ImmutableSortedDictionary<string, string> Challenges { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty.WithComparers(StringComparer.Ordinal);

    /// <summary>They also exist without sites, for published ports.</summary>
    [Key(5)]
    public ImmutableArray<string> FloatingAddresses { get; init; } = [];

    /// <inheritdoc cref="ClusterProxy.TrustedProxies"/>
    [Key(6)]
    public ImmutableArray<string> TrustedProxies { get; init; } = [];

    /// <summary>The cluster's CA, whose certificates are preferred to those of earlier ones.</summary>
    [Key(7)]
    public string AcmeDirectory { get; init; } = "";

    /// <summary>The ids of the nodes that are drained, in order.</summary>
    [Key(8)]
    public ImmutableArray<string> DrainedNodes { get; init; } = [];

    /// <summary>Whether the drained nodes must keep their visitors, because no other node can serve them.</summary>
    [Key(9)]
    public bool NeedsDrainedNodes { get; init; }

    /// <summary>The longest stop grace period that a site has set.</summary>
    [Key(10)]
    public TimeSpan LongestGrace { get; init; }

    /// <summary>Returns whether a node must pass its visitors to others.</summary>
    public bool IsOutOfFront(string nodeId) => !NeedsDrainedNodes && DrainedNodes.Contains(nodeId);
}
