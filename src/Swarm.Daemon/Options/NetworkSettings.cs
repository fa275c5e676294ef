using System.Collections.Immutable;
using System.Net;
using Swarm.Networking.Ipam;

namespace Swarm.Daemon.Options;

/// <summary>Settings of the default bridge network, and defaults for other networks of this node.</summary>
public sealed record NetworkSettings
{
    /// <summary>Name of the bridge of the network `bridge`. "none" disables that network.</summary>
    public required string Bridge { get; init; }

    /// <summary>
    /// The bridge's name was requested explicitly, so a name used by another daemon is an error. Otherwise the next free name is taken.
    /// </summary>
    public bool RequiresBridge { get; init; }

    /// <summary>Address and prefix of the bridge. `null` takes the first free subnet of the default pools.</summary>
    public InterfaceAddress? BridgeAddress { get; init; }

    /// <summary>IPv6 address and prefix of the bridge. `null` with <see cref="IPv6"/> takes a subnet unique to this node.</summary>
    public InterfaceAddress? BridgeAddress6 { get; init; }

    /// <summary>Enables IPv6 on the default network.</summary>
    public bool IPv6 { get; init; }

    /// <summary>Part of the bridge's subnet from which containers get addresses. `null` for all of it.</summary>
    public IPNetwork? ContainerRange { get; init; }

    /// <inheritdoc cref="ContainerRange"/>
    public IPNetwork? ContainerRange6 { get; init; }

    /// <summary>Default gateway of containers. `null` for the bridge.</summary>
    public IPAddress? DefaultGateway { get; init; }

    /// <inheritdoc cref="DefaultGateway"/>
    public IPAddress? DefaultGateway6 { get; init; }

    /// <summary>Host address for ports published without one. `null` for all addresses.</summary>
    public IPAddress? PublishAddress { get; init; }

    /// <summary>MTU in bytes. 0 takes that of the default route.</summary>
    public int Mtu { get; init; }

    /// <summary>Allows containers on the default network to reach each other.</summary>
    public bool InterContainerCommunication { get; init; } = true;
    public bool Masquerade { get; init; } = true;

    /// <summary>--userland-proxy: serves published ports on IPv6 and ::1 where the kernel cannot translate the addresses.</summary>
    public bool PortProxy { get; init; } = true;

    /// <summary>--allow-direct-routing: makes published ports reachable at the containers' own addresses, too.</summary>
    public bool DirectRouting { get; init; }

    /// <summary>
    /// Creates firewall rules. Without them, only the port proxy serves published ports, and no traffic is masqueraded.
    /// </summary>
    public bool FirewallRules { get; init; } = true;

    /// <summary>Enables IP forwarding on the host.</summary>
    public bool IpForwarding { get; init; } = true;

    /// <summary>--ip-forward-no-drop.</summary>
    internal bool ForwardsForOthers { get; init; }

    /// <summary>Pools from which new networks get a subnet of the given prefix length. Empty for Docker's pools.</summary>
    public IReadOnlyList<DefaultPool> AddressPools { get; init; } = [];

    /// <summary>Default options of new networks, by driver.</summary>
    public ImmutableDictionary<string, ImmutableDictionary<string, string>> DriverOptions { get; init; } =
        ImmutableDictionary<string, ImmutableDictionary<string, string>>.Empty;
}
