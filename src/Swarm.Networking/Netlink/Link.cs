using System.Net;
using System.Net.NetworkInformation;

namespace Swarm.Networking.Netlink;

/// <summary>A network link as the kernel describes it.</summary>
/// <param name="Kind">bridge, veth, dummy, vxlan...; empty for hardware and loopback.</param>
/// <param name="MasterIndex">The bridge that the link is a port of, or 0.</param>
public sealed record Link(int Index, string Name, string Kind, bool IsUp, int Mtu, PhysicalAddress Mac, int MasterIndex)
{
    /// <summary>A text that a program attached to the link; usually empty.</summary>
    public string Alias { get; init; } = "";

    /// <summary>Whether the link is up and connected.</summary>
    public bool HasCarrier { get; init; }

    /// <summary>Whether the link is like Ethernet: it has multicast, and finds other machines by their hardware address.</summary>
    public bool HasNeighbours { get; init; }
}

/// <summary>An IP address of a link.</summary>
public sealed record LinkAddress(int LinkIndex, IPAddress Address, int PrefixLength)
{
    /// <summary>Time until the kernel removes the address, or <c>null</c> if it is permanent.</summary>
    public TimeSpan? Lifetime { get; init; }
}

/// <summary>A route of the main table.</summary>
/// <param name="Destination">`null` for the default route.</param>
public sealed record Route(IPNetwork? Destination, IPAddress? Gateway, int OutputLinkIndex);

/// <summary>
/// A macvlan link to create: a link with its own hardware address on top of another one (ip-link(8)).
/// </summary>
/// <param name="Mode">MACVLAN_MODE_ of linux/if_link.h.</param>
/// <param name="Mtu">Bytes; 0 takes the MTU of the parent.</param>
/// <param name="Mac">`null` lets the kernel choose.</param>
public sealed record MacvlanLink(string Name, int ParentIndex, int Mode, int Mtu, PhysicalAddress? Mac);

/// <summary>A pair of links to create. The peer may be in another namespace.</summary>
/// <param name="Name">Name of this end, at most 15 bytes.</param>
/// <param name="MasterIndex">The bridge that this end becomes a port of, or 0.</param>
/// <param name="Mtu">Bytes, for both ends; 0 leaves the kernel's default of 1500.</param>
/// <param name="PeerMac">`null` lets the kernel choose.</param>
public sealed record VethPair(string Name, int MasterIndex, int Mtu, string PeerName, PhysicalAddress? PeerMac);
