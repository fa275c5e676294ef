using MessagePack;

namespace Swarm.Model;

/// <summary>
/// Everything a node needs to know about a network it participates in: endpoints, their locations and service names.
/// Built by the leader from a single store view, so tables with equal indexes are equal on all nodes.
/// </summary>
[MessagePackObject]
public sealed record NetworkTable : VersionedRecord
{
    /// <summary>Store index from which the table was built.</summary>
    [Key(0)]
    public long Index { get; init; }

    [Key(1)]
    public Network Network { get; init; } = new();

    /// <summary>Endpoints by task ID, without terminated tasks.</summary>
    [Key(2)]
    public ImmutableSortedDictionary<string, NetworkEndpoint> Endpoints { get; init; } =
        ImmutableSortedDictionary<string, NetworkEndpoint>.Empty.WithComparers(StringComparer.Ordinal);

    /// <summary>Services by service ID.</summary>
    [Key(3)]
    public ImmutableSortedDictionary<string, NetworkService> Services { get; init; } =
        ImmutableSortedDictionary<string, NetworkService>.Empty.WithComparers(StringComparer.Ordinal);

    /// <summary>All participating nodes by node ID, including the receiver.</summary>
    [Key(4)]
    public ImmutableSortedDictionary<string, NetworkPeer> Peers { get; init; } =
        ImmutableSortedDictionary<string, NetworkPeer>.Empty.WithComparers(StringComparer.Ordinal);

    /// <summary>UDP port on which all nodes receive VXLAN traffic.</summary>
    [Key(5)]
    public int DataPathPort { get; init; } = 4789;

    /// <summary>
    /// The encryption keys, or <c>null</c> if the network is not encrypted. With keys, nodes neither send nor accept
    /// unencrypted traffic of the network.
    /// </summary>
    [Key(6)]
    public NetworkKeys? Keys { get; init; }
}

/// <summary>A task or attached container on a network. Its MAC address is derived from its first address.</summary>
[MessagePackObject]
public sealed record NetworkEndpoint : VersionedRecord
{
    [Key(0)]
    public string NodeId { get; init; } = "";

    /// <summary>Addresses in CIDR notation, at most one per family.</summary>
    [Key(1)]
    public ImmutableArray<string> Addresses { get; init; } = [];

    /// <summary>
    /// The unique container name, followed by aliases that others may share. Reverse lookups return the first name.
    /// </summary>
    [Key(2)]
    public ImmutableArray<string> Names { get; init; } = [];

    /// <summary>ID of its service, or empty if it has none.</summary>
    [Key(3)]
    public string ServiceId { get; init; } = "";

    /// <summary>
    /// Whether it accepts new connections for its service: the task is running, healthy and not being stopped, and its
    /// node is available.
    /// </summary>
    [Key(4)]
    public bool IsServing { get; init; }

    /// <summary>Whether the leader counts it as serving, but this node knows better. Never set by a manager.</summary>
    [Key(5)]
    public bool IsAvoided { get; init; }

    /// <summary>On the ingress network: how the proxy reaches the task of a site.</summary>
    [Key(6)]
    public TaskRoute? Route { get; init; }

    /// <summary>Whether the managers have given the task up, although it has not ended: its node is down, or does not stop it.</summary>
    [Key(7)]
    public bool IsReplaced { get; init; }

    /// <summary>Whether its service has switched off the aborts of connections with <see cref="ConnectionsLabel"/>.</summary>
    [Key(8)]
    public bool KeepsConnections { get; init; }

    /// <summary>Whether its node is down, and each other node must find out for itself whether the task is dead.</summary>
    [Key(9)]
    public bool IsSilent { get; init; }

    /// <summary>Whether it is silent, and does not answer this node. Never set by a manager.</summary>
    [Key(10)]
    public bool IsUnreachable { get; init; }
}

/// <summary>A node on one of its networks.</summary>
public sealed record NetworkMember(string NetworkId, string NodeId);

/// <summary>A service on a network.</summary>
[MessagePackObject]
public sealed record NetworkService : VersionedRecord
{
    /// <summary>The service name, followed by its aliases on this network.</summary>
    [Key(0)]
    public ImmutableArray<string> Names { get; init; } = [];

    /// <summary>
    /// Virtual IPs without prefix length, at most one per family. If empty, the service names resolve to its endpoints.
    /// </summary>
    [Key(1)]
    public ImmutableArray<string> VirtualIps { get; init; } = [];

    /// <summary>On the ingress network: the ports that every node publishes for the service.</summary>
    [Key(2)]
    public ImmutableArray<PortConfig> Ports { get; init; } = [];

    /// <summary>On the ingress network: whether nodes prefer local backends.</summary>
    [Key(3)]
    public bool LocalFirst { get; init; }

    /// <summary>
    /// The stack in the format of <see cref="StackName"/>. Containers of the same stack resolve this service before
    /// others with the same name.
    /// </summary>
    [Key(4)]
    public string Stack { get; init; } = "";

    /// <summary>
    /// On the ingress network: the ports that its tasks accept there, which are the targets of <see cref="Ports"/> and the port of its
    /// site. Empty in tables that earlier versions have stored.
    /// </summary>
    [Key(5)]
    public ImmutableArray<PortConfig> OpenPorts { get; init; } = [];

    /// <summary>
    /// On the ingress network: the ports that only <see cref="AllowedClients"/> may reach. They are not among <see cref="Ports"/>, which
    /// are open to all.
    /// </summary>
    [Key(6)]
    public ImmutableArray<PortConfig> LimitedPorts { get; init; } = [];

    /// <summary>Networks in CIDR notation.</summary>
    [Key(7)]
    public ImmutableArray<string> AllowedClients { get; init; } = [];

    /// <summary>Those of <see cref="Ports"/> whose clients each node's own firewall must admit.</summary>
    [Key(8)]
    public ImmutableArray<PortConfig> GuardedPorts { get; init; } = [];
}

/// <summary>A node that participates in a network.</summary>
[MessagePackObject]
public sealed record NetworkPeer : VersionedRecord
{
    /// <summary>
    /// Address to which other nodes send VXLAN traffic, without port. Empty on encrypted networks, see
    /// <see cref="SealedAddress"/>.
    /// </summary>
    [Key(0)]
    public string Address { get; init; } = "";

    /// <summary>The node's own addresses on the ingress network in CIDR notation; empty on other networks.</summary>
    [Key(1)]
    public ImmutableArray<string> Addresses { get; init; } = [];

    /// <summary>
    /// Replaces <see cref="Address"/> on encrypted networks, so that nodes of versions without encryption find no peers
    /// to send plain text to. Empty on other networks.
    /// </summary>
    [Key(2)]
    public string SealedAddress { get; init; } = "";

    /// <inheritdoc cref="NodeStatus.LostAt"/>
    [Key(3)]
    public DateTimeOffset? LostAt { get; init; }

    /// <summary>When the node came back from being down. It is <c>null</c> while the node is down, and if it never was.</summary>
    [Key(4)]
    public DateTimeOffset? ReturnedAt { get; init; }

    /// <summary>The address, whether the network is encrypted or not.</summary>
    [IgnoreMember]
    public string Underlay => Address.Length > 0 ? Address : SealedAddress;
}
