using System.Net;
using System.Net.Sockets;
using Swarm.Model;
using Swarm.Networking.Ipam;
using Swarm.Networking.Netlink;
using Swarm.Networking.Overlay.Sealing;

namespace Swarm.Networking.Overlay;

/// <summary>Finds the address and MTU that this node's overlay networks send with.</summary>
internal sealed class Underlay(RouteSocket host)
{
    private const string MtuOption = "com.docker.network.driver.mtu";
    private const int DefaultMtu = 1500,
        Overhead = 50,
        Overhead6 = 70; // RFC 7348: outer Ethernet, IP, UDP and VXLAN headers

    /// <summary>Describes the VXLAN link of a network. Its MTU fits into the packets of the host's link.</summary>
    public VxlanLink TunnelOf(string nodeId, NetworkTable table)
    {
        var address = UnderlayAddressOf(nodeId, table);
        var isIPv6 = address?.IsIPv6() == true;
        var (isOnHost, linkMtu) = UnderlayLinkOf(address);
        var isSealed = table.Keys is not null;
        var carried = isSealed ? SealedPath.MtuOf(linkMtu, isIPv6) : linkMtu;
        var defaultMtu = Math.Min(carried, ushort.MaxValue) - (isIPv6 ? Overhead6 : Overhead);

        // VXLAN cannot send from an address that the host does not have, such as the outer side of a NAT. The sealed
        // path only names it.
        return new VxlanLink(
            "vx-" + table.Network.Id[..Math.Min(table.Network.Id.Length, 12)],
            table.Network.Vni,
            isOnHost || isSealed ? address : null,
            table.DataPathPort,
            ConfiguredMtuOf(table) ?? defaultMtu
        );
    }

    /// <exception cref="NetworkFault">The network has IPv6, which this node cannot carry.</exception>
    public static void EnsureFamilies(NetworkTable table, VxlanLink tunnel)
    {
        const int minimumMtu6 = 1280; // RFC 8200, section 5
        if (table.Network.EnableIPv6 && !Socket.OSSupportsIPv6)
        {
            throw new NetworkFault(NetworkFaultKind.Unsupported, "it has IPv6, which is switched off in this node's kernel");
        }

        if (table.Network.EnableIPv6 && tunnel.Mtu < minimumMtu6)
        {
            throw new NetworkFault(
                NetworkFaultKind.Unsupported,
                $"IPv6 needs an MTU of {minimumMtu6}, and this network has {tunnel.Mtu} here: "
                    + "create it without --ipv6, or give the nodes' link a larger MTU"
            );
        }
    }

    private static int? ConfiguredMtuOf(NetworkTable table) =>
        table.Network.Driver.Options.TryGetValue(MtuOption, out var text) && int.TryParse(text, out var mtu) && mtu > 0 ? mtu : null;

    /// <exception cref="NetworkFault">The table does not have this node's address yet.</exception>
    public SealedEndpoint SealedEndpointOf(string nodeId, NetworkTable table)
    {
        var address = UnderlayAddressOf(nodeId, table)
            ?? throw new NetworkFault(NetworkFaultKind.Refused, "this node's own address is not known yet");
        var (isOnHost, mtu) = UnderlayLinkOf(address);
        return new SealedEndpoint(address, isOnHost, mtu, table.DataPathPort, SealedPath.PortOf(table));
    }

    /// <summary>Returns whether the host has the address, and the MTU of its link.</summary>
    private (bool IsOnHost, int Mtu) UnderlayLinkOf(IPAddress? address) =>
        host.Addresses().FirstOrDefault(found => found.Address.Equals(address)) is { } underlay
            ? (true, host.Links().First(link => link.Index == underlay.LinkIndex).Mtu)
            : (false, DefaultMtu);

    private static IPAddress? UnderlayAddressOf(string nodeId, NetworkTable table) =>
        table.Peers.GetValueOrDefault(nodeId) is { Underlay.Length: > 0 } self ? IPAddress.Parse(self.Underlay) : null;
}
