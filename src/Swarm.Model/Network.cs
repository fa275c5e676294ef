using MessagePack;

namespace Swarm.Model;

/// <summary>
/// A cluster network. The requested settings never change; the allocator adds <see cref="Vni"/> and
/// <see cref="Pools"/>.
/// </summary>
[MessagePackObject]
public sealed record Network : VersionedRecord, IStoreObject
{
    /// <summary>Driver option that requests a VXLAN identifier, and that shows it.</summary>
    public const string VniOption = "com.docker.network.driver.overlay.vxlanid_list";

    private const string Overlay = "overlay";

    [Key(0)]
    public string Id { get; init; } = "";

    [Key(1)]
    public Meta Meta { get; init; } = new();

    [Key(2)]
    public Annotations Annotations { get; init; } = new();

    [Key(3)]
    public DriverConfig Driver { get; init; } = new();

    /// <summary>Whether standalone containers may join.</summary>
    [Key(4)]
    public bool Attachable { get; init; }

    /// <summary>Whether this is the ingress network, which carries published ports.</summary>
    [Key(5)]
    public bool Ingress { get; init; }

    /// <summary>Whether members can only reach each other.</summary>
    [Key(6)]
    public bool Internal { get; init; }

    [Key(7)]
    public bool EnableIPv6 { get; init; }

    /// <summary>The requested pools. The allocator chooses all unspecified values.</summary>
    [Key(8)]
    public ImmutableArray<NetworkPool> RequestedPools { get; init; } = [];

    [Key(9)]
    public DriverConfig? Ipam { get; init; }

    /// <summary>VXLAN network identifier from 4096 to 2^24 - 1, or 0 if not allocated.</summary>
    [Key(10)]
    public int Vni { get; init; }

    /// <summary>
    /// Allocated pools with subnet and gateway, IPv4 first. A member gets one address per family, from the first pool
    /// with free addresses. Empty if not allocated.
    /// </summary>
    [Key(11)]
    public ImmutableArray<NetworkPool> Pools { get; init; } = [];

    /// <summary>
    /// The last address allocated from each pool. The search for the next one starts after it, so that released
    /// addresses are not reused immediately. Every transaction that allocates addresses updates it, so concurrent
    /// allocations conflict. Not sent to nodes.
    /// </summary>
    [Key(12)]
    public ImmutableArray<string> LastAllocated { get; init; } = [];

    /// <summary>
    /// The encryption keys, or <c>null</c> if the network is not encrypted. They are sent to nodes as
    /// <see cref="NetworkTable.Keys"/>, not as part of the network.
    /// </summary>
    [Key(13)]
    public NetworkKeys? Keys { get; init; }

    /// <summary>
    /// Name of the node-local network that contains the configuration, or empty if this spec contains it.
    /// </summary>
    [Key(14)]
    public string ConfigFrom { get; init; } = "";

    /// <summary>
    /// Whether each node creates its own local network with its own addresses. The cluster then only stores that the
    /// network exists.
    /// </summary>
    [IgnoreMember]
    public bool IsNodeLocal => DriverName != Overlay;

    [IgnoreMember]
    public string DriverName => Driver.Name.Length == 0 ? Overlay : Driver.Name;

    /// <summary>The pools known to the cluster. Networks created by the nodes may have others.</summary>
    [IgnoreMember]
    public ImmutableArray<NetworkPool> KnownPools => IsNodeLocal ? RequestedPools : Pools;

    [IgnoreMember]
    public string? UniqueName => Annotations.Name;

    [IgnoreMember]
    public TableKind Table => TableKind.Network;

    public IStoreObject WithMeta(Meta meta) => this with { Meta = meta };
}

/// <summary>An address pool of a network.</summary>
[MessagePackObject]
public sealed record NetworkPool : VersionedRecord
{
    /// <summary>Subnet in CIDR notation, or empty for any.</summary>
    [Key(0)]
    public string Subnet { get; init; } = "";

    /// <summary>
    /// Part of the subnet from which addresses are allocated, in CIDR notation, or empty for all of it.
    /// </summary>
    [Key(1)]
    public string Range { get; init; } = "";

    /// <summary>
    /// Gateway address without prefix length, or empty for any. It is only reserved: members use their own node's
    /// bridge as the gateway.
    /// </summary>
    [Key(2)]
    public string Gateway { get; init; } = "";

    /// <summary>Reserved addresses that are never allocated, by name.</summary>
    [Key(3)]
    public ImmutableSortedDictionary<string, string> Auxiliary { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty.WithComparers(StringComparer.Ordinal);
}

/// <summary>The attachment of a task, a container or a node to a network.</summary>
[MessagePackObject]
public sealed record NetworkAttachment : VersionedRecord
{
    [Key(0), Shared]
    public string NetworkId { get; init; } = "";

    /// <summary>Addresses in CIDR notation, at most one per family.</summary>
    [Key(1)]
    public ImmutableArray<string> Addresses { get; init; } = [];

    /// <summary>Additional names by which other members can resolve it.</summary>
    [Key(2)]
    public ImmutableArray<string> Aliases { get; init; } = [];
}
