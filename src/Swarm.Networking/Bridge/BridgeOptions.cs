using System.Collections.Immutable;
using System.Net;
using Swarm.Networking.Ipam;
using Swarm.Networking.Networks;

namespace Swarm.Networking.Bridge;

/// <summary>
/// Options of a daemon's networks: its folders, the default network <c>bridge</c>, and defaults of new networks.
/// </summary>
/// <param name="RunFolder">
/// Holds the namespaces of containers (netns/) and their endpoints (endpoints/). It may be a tmpfs, since namespaces do
/// not survive a reboot either.
/// </param>
/// <param name="InstanceId">
/// Any text that stays the same for this node. The ids of the predefined networks are derived from it.
/// </param>
public sealed record BridgeOptions(string RunFolder, string InstanceId)
{
    /// <summary>Holds a file for each user network, which survives a reboot.</summary>
    public string StateFolder { get; init; } = Path.Combine(RunFolder, "networks");

    /// <summary>
    /// Name of the default bridge, at most 15 bytes. It tells the daemons of one namespace apart: the nftables table is
    /// named after it.
    /// </summary>
    public string LinkName { get; init; } = "swarm0";

    /// <summary>
    /// --bridge: the user manages the bridge, and its addresses take precedence over <see cref="FixedCidr"/>.
    /// </summary>
    public bool IsBridgeUserManaged { get; init; }

    /// <summary>
    /// --bip: the bridge's address and prefix length, such as <c>10.10.0.1/24</c>. `null` takes a default pool that the
    /// host does not use.
    /// </summary>
    public InterfaceAddress? Address { get; init; }

    /// <summary>--bip6: the same for IPv6.</summary>
    public InterfaceAddress? Address6 { get; init; }

    /// <summary>--ipv6: enables IPv6 on the default bridge.</summary>
    public bool EnableIPv6 { get; init; }

    /// <summary>
    /// --fixed-cidr, --fixed-cidr-v6: the part of the default bridge's subnet that container addresses are taken from.
    /// </summary>
    public IPNetwork? FixedCidr { get; init; }

    /// <inheritdoc cref="FixedCidr"/>
    public IPNetwork? FixedCidr6 { get; init; }

    /// <summary>
    /// --default-gateway: next hop of containers on the default bridge, in place of the bridge itself.
    /// </summary>
    public IPAddress? DefaultGateway { get; init; }

    /// <inheritdoc cref="DefaultGateway"/>
    public IPAddress? DefaultGateway6 { get; init; }

    /// <summary>--icc: containers on the default bridge can reach each other.</summary>
    public bool Icc { get; init; } = true;

    /// <summary>--ip-masq: masquerades connections that leave the default bridge.</summary>
    public bool Masquerade { get; init; } = true;

    /// <summary>
    /// --ip: host address of published ports that do not name one, on the default bridge. `null` means all addresses.
    /// </summary>
    public IPAddress? HostBinding { get; init; }

    /// <summary>--iptables: creates firewall rules. Without them, only the port proxy serves published ports.</summary>
    public bool ManagesFirewall { get; init; } = true;

    /// <summary>--allow-direct-routing: published ports can also be reached at the containers' own addresses.</summary>
    public bool RoutesDirectly { get; init; }

    /// <summary>--userland-proxy: serves IPv6 clients of IPv4-only containers, and clients at ::1.</summary>
    public bool HasPortProxy { get; init; } = true;

    /// <summary>False with --bridge=none, which disables the default network.</summary>
    public bool HasBridge { get; init; } = true;

    /// <summary>--ip-forward: enables forwarding on the host.</summary>
    public bool Forwards { get; init; } = true;

    /// <summary>--ip-forward-no-drop: a host on which the daemon enables forwarding routes for other machines too.</summary>
    public bool ForwardsForOthers { get; init; }

    /// <summary>Bytes; 0 takes the MTU of the default route's link.</summary>
    public int Mtu { get; init; }

    /// <summary>--default-address-pool: where subnets of new networks are taken from.</summary>
    public ImmutableArray<DefaultPool> DefaultPools { get; init; } = Ipam.DefaultPools.Docker;

    /// <summary>--default-network-opt: driver options of new networks, by driver.</summary>
    public ImmutableDictionary<string, ImmutableDictionary<string, string>> DefaultNetworkOptions { get; init; } =
        ImmutableDictionary<string, ImmutableDictionary<string, string>>.Empty;

    /// <summary>Is told about networks, ports and rules that do not work.</summary>
    public Model.ConditionBoard Conditions { get; init; } = new(TimeProvider.System);

    internal NetworkDefaults NewNetworks => new(DefaultPools, InstanceId, DefaultNetworkOptions);

    internal string SpareFolder => Path.Combine(RunFolder, "spares");
}
