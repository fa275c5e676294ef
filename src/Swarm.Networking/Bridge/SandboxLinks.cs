using System.Collections.Immutable;
using System.Net;
using Swarm.Linux;
using Swarm.Networking.Ipam;
using Swarm.Networking.Netlink;
using Swarm.Networking.Networks;
using Swarm.Networking.Sandboxes;

namespace Swarm.Networking.Bridge;

/// <summary>Sets up a container's network namespace: loopback, a link for each endpoint, and the routes.</summary>
internal static class SandboxLinks
{
    /// <summary>Creates the namespace with a loopback link only.</summary>
    /// <returns>The namespace and a socket in it. The caller disposes of both.</returns>
    public static (NetworkNamespace Namespace, RouteSocket Inside) Create(string path, string userNamespace, bool isWithoutIPv6) =>
        NetworkNamespace.Create(path, () => PrepareInside(isWithoutIPv6), userNamespace);

    /// <summary>
    /// Returns whether IPv6 is disabled in the namespace, by the request that created it or by the container.
    /// </summary>
    public static bool IsWithoutIPv6(NetworkNamespace ns) => ns.Run(() => Sysctl.Get("net/ipv6/conf/all/disable_ipv6")) == "1";

    /// <summary>Creates the link of an endpoint and configures it.</summary>
    /// <param name="request">
    /// Has the settings that the endpoint does not keep: kernel settings and link-local addresses.
    /// </param>
    public static void Connect(
        NetworkNamespace ns,
        RouteSocket inside,
        LiveNetwork network,
        BridgeEndpoint endpoint,
        EndpointRequest request
    )
    {
        if (network.Record.IsMacvlan)
        {
            var mode = MacvlanParent.SettingsOf(network.Record).Mode;
            var mac = mode == MacvlanSettings.Passthru ? null : endpoint.Mac; // the parent would take it over
            network.Route.AddMacvlan(new MacvlanLink(endpoint.LinkName, network.Link.Index, mode, network.Link.Mtu, mac), ns);
        }
        else
        {
            network.Route.AddVeth(
                new VethPair(endpoint.HostLink, network.Link.Index, network.Link.Mtu, endpoint.LinkName, endpoint.Mac),
                ns
            );
            SetPortOptions(network, endpoint);
        }

        if (endpoint.Address6 is not null)
        {
            ns.Run(() =>
            {
                Sysctl.Set($"net/ipv6/conf/{endpoint.LinkName}/disable_ipv6", "0");
                Sysctl.Set($"net/ipv6/conf/{endpoint.LinkName}/accept_ra", "0");
                // Addresses are unique, so duplicate address detection would only cost a second.
                Sysctl.Set($"net/ipv6/conf/{endpoint.LinkName}/accept_dad", "0");
            });
        }

        inside.SetUp(endpoint.LinkName);
        if (endpoint.Address is { } address)
        {
            inside.AddAddress(endpoint.LinkName, address, endpoint.PrefixLength);
        }

        if (endpoint.Address6 is { } address6)
        {
            inside.AddAddress(endpoint.LinkName, address6, endpoint.PrefixLength6);
        }

        if (network.Record.IsOverlay)
        {
            // All subnets of an overlay network are on one link.
            foreach (var pool in network.Record.Pools.Where(pool => NeedsRoute(endpoint, pool)))
            {
                inside.AddRoute(pool.Subnet, null, endpoint.LinkName);
            }
        }

        foreach (var local in request.LinkLocal.Where(local => !local.IsIPv6() || endpoint.Address6 is not null))
        {
            inside.AddAddress(endpoint.LinkName, local, local.IsIPv6() ? 64 : 16);
        }

        if (!request.Sysctls.IsEmpty)
        {
            ns.Run(() =>
            {
                foreach (var sysctl in request.Sysctls)
                {
                    SetSysctl(sysctl, endpoint.LinkName);
                }
            });
        }
    }

    /// <param name="sysctl">A setting of the form net.X.Y.IFNAME.Z=V.</param>
    private static void SetSysctl(string sysctl, string link)
    {
        if (sysctl.Split('=', 2) is not [var name, var value] || name.Split('.') is not [var root, var protocol, var kind, _, var setting])
        {
            throw new NetworkFault(NetworkFaultKind.Refused, $"expected sysctl '{sysctl}' to have format net.X.Y.IFNAME.Z=V");
        }

        var path = $"{root}/{protocol}/{kind}/{link}/{setting}";
        try
        {
            Sysctl.Set(path, value);
        }
        catch (IOException error)
        {
            throw new NetworkFault(NetworkFaultKind.Refused, $"unable to write to '/proc/sys/{path}': {error.Message}", error);
        }
    }

    /// <summary>Returns whether the subnet is not the endpoint's own, which the kernel routes by itself.</summary>
    private static bool NeedsRoute(BridgeEndpoint endpoint, NetworkPool pool) =>
        (pool.Subnet.IsIPv6() ? endpoint.Address6 : endpoint.Address) is { } own && !pool.Subnet.Contains(own);

    /// <summary>Sets the options of a bridge port. They are lost when the port moves to another bridge.</summary>
    public static void SetPortOptions(LiveNetwork network, BridgeEndpoint endpoint)
    {
        var host = network.Route;
        if (network.Record.IsOverlay)
        {
            host.SetLearning(endpoint.HostLink, on: false); // the forwarding entries come from the network's table
            return;
        }

        // With bridge-nf-call-iptables, a container's connection to its own published port is translated inside the
        // bridge.
        host.SetHairpin(endpoint.HostLink, on: true);
        if (!network.Settings.Icc && !network.Link.HasBridgeNetfilter)
        {
            // The firewall does not see frames inside the bridge. Isolated ports reach the host and other networks, but
            // not each other.
            host.SetIsolated(endpoint.HostLink, on: true);
        }
    }

    /// <summary>Replaces the default routes by those of two endpoints.</summary>
    /// <param name="gateway">`null` removes the IPv4 default route.</param>
    /// <param name="gateway6">`null` removes the IPv6 default route.</param>
    public static void SetDefaultRoutes(RouteSocket inside, BridgeEndpoint? gateway, BridgeEndpoint? gateway6)
    {
        SetDefaultRoute(inside, ipv6: false, gateway?.Gateway, link: null);
        var link = gateway6?.Gateway6?.IsIPv6LinkLocal == true ? gateway6.LinkName : null; // such an address exists on every link
        SetDefaultRoute(inside, ipv6: true, gateway6?.Gateway6, link);
    }

    private static void SetDefaultRoute(RouteSocket inside, bool ipv6, IPAddress? wanted, string? link)
    {
        var present = inside
            .Routes()
            .Where(route => route.Destination is null or { PrefixLength: 0 })
            .Select(route => route.Gateway)
            .OfType<IPAddress>()
            .Where(gateway => gateway.IsIPv6() == ipv6)
            .ToList();
        foreach (var stale in present.Where(gateway => !gateway.Equals(wanted)))
        {
            inside.DeleteRoute(null, stale, null);
        }

        if (wanted is not null && !present.Contains(wanted))
        {
            inside.AddRoute(null, wanted, link);
        }
    }

    /// <summary>
    /// Prepares the namespace as Docker does: IPv6 only on networks that have it, and low ports and ping without
    /// privileges.
    /// </summary>
    private static RouteSocket PrepareInside(bool isWithoutIPv6)
    {
        if (Directory.Exists("/proc/sys/net/ipv6")) // missing if the kernel was started without IPv6
        {
            var scope = isWithoutIPv6 ? "all" : "default"; // "all" includes loopback
            Sysctl.Set($"net/ipv6/conf/{scope}/disable_ipv6", "1");
        }

        Sysctl.Set("net/ipv4/ip_unprivileged_port_start", "0");
        File.WriteAllText("/proc/sys/net/ipv4/ping_group_range", OwnUserNamespace.AllGroupsRange);
        var inside = new RouteSocket();
        inside.SetUp("lo");
        return inside;
    }
}
