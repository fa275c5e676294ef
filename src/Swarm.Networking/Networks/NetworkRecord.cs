using System.Collections.Immutable;
using System.Net;
using System.Text.Json.Serialization;
using Swarm.Networking.Ipam;

namespace Swarm.Networking.Networks;

/// <summary>
/// A network of this node, as stored and as <c>docker network inspect</c> shows it (Engine API v1.51, Network).
/// </summary>
public sealed record NetworkRecord
{
    public const string Bridge = "bridge",
        Host = "host",
        None = "none",
        Overlay = "overlay",
        Macvlan = "macvlan";

    /// <summary>The bridge that gives containers on overlay networks external access (Docker's own name).</summary>
    public const string Gateway = NodeLinks.GatewayBridge;

    public required string Name { get; init; }

    /// <summary>64 hexadecimal digits.</summary>
    public required string Id { get; init; }

    /// <summary>bridge, macvlan, host, null or overlay.</summary>
    public required string Driver { get; init; }

    public required DateTimeOffset Created { get; init; }

    public bool EnableIPv4 { get; init; } = true;

    public bool EnableIPv6 { get; init; }

    /// <summary>Whether containers on it have no external access and cannot be reached from outside.</summary>
    public bool Internal { get; init; }

    public bool Attachable { get; init; }

    /// <summary>The cluster's network that carries connections to published ports.</summary>
    public bool Ingress { get; init; }

    /// <summary>Whether the network only holds a configuration for other networks. Containers cannot join it.</summary>
    public bool ConfigOnly { get; init; }

    /// <summary>Name of the network that the configuration was taken from; empty if there is none.</summary>
    public string ConfigFrom { get; init; } = "";

    /// <summary>
    /// The gateway bridge of overlay networks. It is created when needed and removed with the last of them.
    /// </summary>
    public bool IsForOverlays { get; init; }

    /// <summary>
    /// This node's own copy of a cluster network, created for tasks and removed with the last of them.
    /// </summary>
    public bool IsOfCluster { get; init; }

    /// <summary>The subnets: at most one of each family, or any number on an overlay network.</summary>
    public ImmutableArray<NetworkPool> Pools { get; init; } = [];

    public ImmutableSortedDictionary<string, string> IpamOptions { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>Driver options by Docker's names, such as com.docker.network.bridge.name.</summary>
    public ImmutableSortedDictionary<string, string> Options { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    public ImmutableSortedDictionary<string, string> Labels { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>The link existed before the network, and stays when the network is removed.</summary>
    public bool LinkIsTheHosts { get; init; }

    [JsonIgnore]
    public bool IsPredefined => IsPredefinedName(Name);

    /// <summary>The managers allocate addresses and names of such a network.</summary>
    [JsonIgnore]
    public bool IsOverlay => Driver == Overlay;

    /// <summary>
    /// Containers are connected to a link of the host: no bridge, no firewall rules and no published ports.
    /// </summary>
    [JsonIgnore]
    public bool IsMacvlan => Driver == Macvlan;

    /// <summary>
    /// Containers resolve each other's names. False for predefined networks, the ingress network and the gateway
    /// bridge.
    /// </summary>
    [JsonIgnore]
    public bool HasNames => !IsPredefined && !Ingress && !ConfigOnly && Name != Gateway;

    /// <summary>Containers can reach other networks and machines.</summary>
    [JsonIgnore]
    public bool HasExternalAccess => !Internal && !(IsMacvlan && MacvlanSettings.Read(Id, Options, Internal).IsDummy);

    public NetworkPool? PoolOf(bool ipv6) => Pools.FirstOrDefault(pool => pool.Subnet.IsIPv6() == ipv6);

    /// <summary>Returns the pool that contains the address.</summary>
    public NetworkPool? PoolOf(IPAddress? address) => address is null ? null : Pools.FirstOrDefault(pool => pool.Subnet.Contains(address));

    public static bool IsPredefinedName(string name) => name is Bridge or Host or None or "default";
}

/// <summary>A subnet of a network.</summary>
/// <param name="Range">Where container addresses are allocated; `null` for the whole subnet.</param>
/// <param name="Gateway">The bridge's own address; `null` if it has none.</param>
/// <param name="Auxiliary">Named addresses that are assigned only on request.</param>
/// <param name="IsAsked">The user configured the subnet. Only then can containers request specific addresses.</param>
public sealed record NetworkPool(
    IPNetwork Subnet,
    IPNetwork? Range,
    IPAddress? Gateway,
    ImmutableSortedDictionary<string, IPAddress> Auxiliary,
    bool IsAsked
)
{
    /// <summary>Auxiliary address of a default gateway that is not the bridge itself (Docker's own keys).</summary>
    public const string DefaultGatewayName = "DefaultGatewayIPv4",
        DefaultGatewayName6 = "DefaultGatewayIPv6";

    /// <summary>The user named the subnet without a gateway. The API then shows none, or Terraform would replace the network.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool OmitsGateway { get; init; }

    /// <summary>Next hop of the containers' default route.</summary>
    [JsonIgnore]
    public IPAddress? DefaultGateway =>
        Auxiliary.GetValueOrDefault(DefaultGatewayName) ?? Auxiliary.GetValueOrDefault(DefaultGatewayName6) ?? Gateway;
}
