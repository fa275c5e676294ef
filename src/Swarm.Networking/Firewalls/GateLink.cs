using System.Net;
using System.Net.Sockets;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Netlink;

namespace Swarm.Networking.Firewalls;

/// <summary>The veth pair through which the <see cref="FirewallGate"/> sends a packet to its own host again.</summary>
/// <param name="bridge">The default bridge, which tells the daemons of a namespace apart.</param>
internal sealed class GateLink(NetworkNamespace host, RouteSocket route, string bridge)
{
    /// <summary>A datagram that arrived in fragments passes whole.</summary>
    private const int Mtu = ushort.MaxValue;

    /// <summary>The kernel's check of the source address refuses all packets on a link without an address.</summary>
    private static readonly IPAddress AnyOwnAddress = IPAddress.Parse("127.83.87.1");

    private readonly string _id = Identifiers.Derive(bridge, "gate")[..12];

    /// <summary>The end at which the packets arrive.</summary>
    public string Return => NodeLinks.GateReturnPrefix + _id;

    private string Entry => NodeLinks.GatePrefix + _id;

    /// <summary>
    /// Returns the address whose route leads into the pair. A rule that named the link could not be loaded from a saved ruleset before
    /// the link exists. No machine has these addresses (RFC 3927, section 2.1, and RFC 6666).
    /// </summary>
    public IPAddress NextHop(bool ipv6)
    {
        var number = Convert.FromHexString(_id)[0] % 254 + 1;
        return IPAddress.Parse(ipv6 ? $"100::5357:{number}" : $"169.254.255.{number}");
    }

    /// <summary>Creates the pair, and restores what another program has changed. Idempotent.</summary>
    public void Ensure()
    {
        if (route.FindLink(Return) is not { IsUp: true } || route.FindLink(Entry) is not { IsUp: true })
        {
            Create();
        }

        host.Run(Configure);
        var (entry, mac) = (route.FindLink(Entry)!.Index, route.FindLink(Return)!.Mac);
        var hops = FirewallGate.Families.Select(NextHop).ToList();
        route.Put([.. hops.Select(hop => new LinkEntry(LinkEntryKind.Neighbour, entry, mac, hop))]);

        // The kernel reads this table first, so the routing rules of a VPN cannot take the packets.
        route.Put(
            [
                .. hops.Select(hop => new TableRoute(
                    RouteConstants.RouteTableLocal,
                    new IPNetwork(hop, IpAddresses.Bits(hop.AddressFamily)),
                    null,
                    entry
                )),
            ],
            []
        );
    }

    public void Delete() => route.TryDeleteLink(Entry);

    private void Create()
    {
        Delete();

        // udev replaces a hardware address that the kernel has chosen.
        route.AddVeth(new VethPair(Entry, 0, Mtu, Return, Ipam.MacAddresses.Of(NextHop(ipv6: false))), null);
        host.Run(Configure);
        route.AddAddress(Return, AnyOwnAddress, IpAddresses.Bits(AnyOwnAddress.AddressFamily));
        route.SetUp(Return);
    }

    /// <summary>udev resets such settings soon after a link appears, and sysctl may do that for all links at any time.</summary>
    private void Configure()
    {
        // The clients are not behind this link, so only the loose check passes them.
        Sysctl.Set($"net/ipv4/conf/{Return}/rp_filter", "2");
        foreach (var link in Socket.OSSupportsIPv6 ? (string[])[Entry, Return] : [])
        {
            const string generateNone = "1";
            Sysctl.Set($"net/ipv6/conf/{link}/addr_gen_mode", generateNone);
            Sysctl.Set($"net/ipv6/conf/{link}/accept_ra", "0");
            Sysctl.Set($"net/ipv6/conf/{link}/disable_ipv6", "0");
        }
    }
}
