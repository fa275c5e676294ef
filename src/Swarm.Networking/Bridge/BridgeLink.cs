using System.Net;
using System.Net.Sockets;
using Swarm.Linux;
using Swarm.Networking.Ipam;
using Swarm.Networking.Netlink;
using Swarm.Networking.Networks;

namespace Swarm.Networking.Bridge;

/// <summary>A bridge in the host's namespace: its link, its addresses and the kernel settings that it needs.</summary>
/// <param name="HasBridgeNetfilter">
/// The host runs br_netfilter: the IP firewall also sees frames between two ports of the bridge.
/// </param>
internal sealed record BridgeLink(string Name, int Index, int Mtu, bool HasBridgeNetfilter)
{
    private const int DefaultMtu = 1500;

    /// <summary>Creates the bridge if it is missing and sets its addresses and options. Idempotent.</summary>
    /// <param name="mtu">Bytes; 0 takes the MTU of the default route's link.</param>
    public static BridgeLink Ensure(NetworkNamespace host, RouteSocket route, NetworkRecord network, BridgeSettings settings, int mtu)
    {
        var name = settings.LinkName;
        var addresses = network
            .Pools.Where(pool => pool.Gateway is not null && settings.HasAddress(pool.Subnet.IsIPv6()))
            .Select(pool => new InterfaceAddress(pool.Gateway!, pool.Subnet.PrefixLength))
            .ToList();
        if (Find(route, name) is null)
        {
            // Without a hardware address of its own, a bridge takes the lowest one of its ports, which changes with the
            // containers.
            var source = addresses.Select(address => address.Address).FirstOrDefault(IPAddress.Loopback);
            route.AddBridge(name, MacAddresses.Of(source));
        }

        if (network.EnableIPv6)
        {
            host.Run(() =>
            {
                Sysctl.Set($"net/ipv6/conf/{name}/disable_ipv6", "0");
                Sysctl.Set($"net/ipv6/conf/{name}/accept_ra", "0");
                Sysctl.Set($"net/ipv6/conf/{name}/accept_dad", "0");
            });
        }

        SetAddresses(route, name, addresses, network.LinkIsTheHosts);
        if (mtu == 0)
        {
            mtu = settings.Mtu > 0 ? settings.Mtu : DefaultRouteMtu(route);
        }

        route.SetMtu(name, mtu);
        route.SetUp(name);
        var hasBridgeNetfilter = host.Run(() =>
        {
            // Lets the host reach published ports at 127.0.0.1. The raw chain stops containers from using it the other
            // way.
            Sysctl.Set($"net/ipv4/conf/{name}/route_localnet", "1");
            return Sysctl.Get("net/bridge/bridge-nf-call-iptables") == "1";
        });
        return new BridgeLink(name, route.FindLink(name)!.Index, mtu, hasBridgeNetfilter);
    }

    /// <returns>`null` if there is no such link.</returns>
    /// <exception cref="NetworkFault">The link is not a bridge.</exception>
    public static Link? Find(RouteSocket route, string name)
    {
        var link = route.FindLink(name);
        return link is null or { Kind: "bridge" }
            ? link
            : throw new NetworkFault(
                NetworkFaultKind.Refused,
                $"link {name} exists and is not a bridge; choose another bridge name for the network"
            );
    }

    /// <summary>Returns the link's addresses of one family, without link-local ones.</summary>
    public static IReadOnlyList<InterfaceAddress> AddressesOf(RouteSocket route, int index, bool ipv6) =>
        [
            .. route
                .Addresses()
                .Where(address => address.LinkIndex == index && address.Address.IsIPv6() == ipv6 && !address.Address.IsIPv6LinkLocal)
                .Select(address => new InterfaceAddress(address.Address, address.PrefixLength)),
        ];

    private static void SetAddresses(RouteSocket route, string name, List<InterfaceAddress> wanted, bool keepOthers)
    {
        var index = route.FindLink(name)!.Index;
        var present = route
            .Addresses()
            .Where(address => address.LinkIndex == index)
            .Select(address => new InterfaceAddress(address.Address, address.PrefixLength))
            .ToList();
        foreach (var stale in present.Except(wanted).Where(other => !keepOthers && !other.Address.IsIPv6LinkLocal))
        {
            route.DeleteAddress(name, stale.Address, stale.PrefixLength);
        }

        foreach (var missing in wanted.Except(present))
        {
            route.AddAddress(name, missing.Address, missing.PrefixLength);
        }
    }

    private static int DefaultRouteMtu(RouteSocket route)
    {
        var defaultRoute = route
            .Routes()
            .FirstOrDefault(found => found.Destination is null && found.Gateway?.AddressFamily == AddressFamily.InterNetwork);
        return route.Links().FirstOrDefault(link => link.Index == defaultRoute?.OutputLinkIndex)?.Mtu ?? DefaultMtu;
    }
}
