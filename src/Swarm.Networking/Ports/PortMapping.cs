using System.Net;
using System.Net.Sockets;

namespace Swarm.Networking.Ports;

/// <summary>A container's port that is published on the host.</summary>
/// <param name="Protocol">tcp, udp or sctp.</param>
/// <param name="HostAddress">
/// 0.0.0.0 and :: stand for all addresses of a family. In a request, `null` stands for both families.
/// </param>
/// <param name="HostPort">In a request, 0 takes any free port.</param>
public sealed record PortMapping(string Protocol, int ContainerPort, IPAddress? HostAddress, int HostPort)
{
    /// <summary>End of the requested port range, of which the first free port is used; 0 without a range.</summary>
    public int LastHostPort { get; init; }

    /// <summary>Whether the host's firewall must admit its clients.</summary>
    public bool IsGuarded { get; init; }

    /// <summary>Whether the port is published on all addresses of the host.</summary>
    internal bool IsEverywhere => HostAddress is null || HostAddress.Equals(IPAddress.Any) || HostAddress.Equals(IPAddress.IPv6Any);

    internal bool IsIPv6 => HostAddress?.AddressFamily == AddressFamily.InterNetworkV6;
}

/// <summary>A published port with the container address that it leads to.</summary>
/// <param name="IsRouted">Clients use the container's own address, without translation.</param>
internal readonly record struct PortForward(PortMapping Port, IPAddress Address, bool IsRouted = false);
