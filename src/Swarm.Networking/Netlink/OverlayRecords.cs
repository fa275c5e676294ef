using System.Net;
using System.Net.NetworkInformation;

namespace Swarm.Networking.Netlink;

/// <summary>A VXLAN link to create (ip-link(8)).</summary>
/// <param name="Local">Source address of its packets; `null` lets the route decide.</param>
/// <param name="Port">UDP port of both sides.</param>
public sealed record VxlanLink(string Name, int Vni, IPAddress? Local, int Port, int Mtu);

/// <summary>A static neighbour or forwarding entry, in place of what the kernel would learn.</summary>
/// <param name="Address">
/// The IP address of a neighbour, or the node at the other end of a tunnel; `null` for a port.
/// </param>
public sealed record LinkEntry(LinkEntryKind Kind, int LinkIndex, PhysicalAddress Mac, IPAddress? Address);

public enum LinkEntryKind
{
    /// <summary>Maps an IP address to a hardware address.</summary>
    Neighbour,

    /// <summary>Makes a VXLAN link send frames for a hardware address to a node.</summary>
    Tunnel,

    /// <summary>Makes a bridge send frames for a hardware address to a port.</summary>
    Port,
}

/// <summary>A route in a table other than the main one.</summary>
/// <param name="Gateway">Next hop on the link; `null` if the destination itself is on the link.</param>
public sealed record TableRoute(int Table, IPNetwork Destination, IPAddress? Gateway, int LinkIndex);

/// <summary>A policy routing rule (ip-rule(8)): packets with the mark use another routing table.</summary>
/// <param name="Mask">The bits of a packet's mark to compare.</param>
public sealed record MarkRule(bool IPv6, int Priority, int Mark, int Mask, int Table)
{
    /// <summary>Whether it names the kernel as its origin. systemd-networkd deletes all other rules when it configures a link.</summary>
    public bool IsOfKernel { get; init; }
}
