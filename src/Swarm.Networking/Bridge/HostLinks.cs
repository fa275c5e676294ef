using System.Net;
using Swarm.Linux;
using Swarm.Networking.Firewalls;
using Swarm.Networking.Ipam;
using Swarm.Networking.Netlink;
using Swarm.Networking.Networks;

namespace Swarm.Networking.Bridge;

/// <summary>Creates and deletes the links that this node's own networks have in the host's namespace.</summary>
internal sealed class HostLinks(BridgeOptions options, NetworkNamespace host, RouteSocket route, Forwarding forwarding)
{
    /// <summary>Creates the network's bridge or macvlan parent if it is missing.</summary>
    /// <exception cref="NetworkFault">The kernel or the host lacks what the network needs.</exception>
    public LiveNetwork Ensure(NetworkRecord record)
    {
        var settings = BridgeSettings.Read(record.Id, record.Options);
        var link = record.IsMacvlan ? MacvlanParent.Ensure(route, record, settings.Mtu) : EnsureBridge(record, settings);
        return new LiveNetwork(record, settings, link, route);
    }

    /// <summary>
    /// Returns a macvlan network whose parent is missing. The parent is looked up again when a container joins.
    /// </summary>
    public LiveNetwork WithoutParent(NetworkRecord record) =>
        new(record, BridgeSettings.Read(record.Id, record.Options), new BridgeLink("", 0, 0, HasBridgeNetfilter: false), route);

    /// <exception cref="NetworkFault">The kernel has no macvlan, or the parent does not accept such links.</exception>
    public void ProbeMacvlan(LiveNetwork network) => MacvlanParent.Probe(route, network.Link, network.Record);

    public BridgeLink EnsureBridge(NetworkRecord record, BridgeSettings settings)
    {
        var link = BridgeLink.Ensure(host, route, record, settings, settings.Mtu > 0 ? settings.Mtu : options.Mtu);
        if (options.Forwards)
        {
            forwarding.TurnOn(ipv6: false);
        }

        if (options.Forwards && record.EnableIPv6)
        {
            forwarding.TurnOn(ipv6: true);
        }

        return link;
    }

    /// <summary>
    /// Returns whether the host has the network's link already. Such a link stays when the network is removed.
    /// </summary>
    /// <exception cref="NetworkFault">
    /// The network needs a bridge, and the host has another kind of link by that name.
    /// </exception>
    public bool HasLinkOf(NetworkRecord record) =>
        record.IsMacvlan ? Exists(LinkNameOf(record)) : FindBridge(LinkNameOf(record)) is not null;

    public bool Exists(string name) => route.FindLink(name) is not null;

    /// <summary>Returns whether the network's bridge still is the one that was created for it.</summary>
    public bool HasBridge(LiveNetwork network) => route.FindLink(network.Link.Name)?.Index == network.Link.Index;

    /// <returns>`null` if there is no such link.</returns>
    /// <exception cref="NetworkFault">The link is not a bridge.</exception>
    public Link? FindBridge(string name) => BridgeLink.Find(route, name);

    /// <summary>Returns the addresses of a link, without link-local ones.</summary>
    public IReadOnlyList<InterfaceAddress> AddressesOf(int linkIndex, bool ipv6) => BridgeLink.AddressesOf(route, linkIndex, ipv6);

    public void Delete(NetworkRecord record) => route.TryDeleteLink(LinkNameOf(record));

    /// <summary>Restores bridges that are down or lack their address. Those that the host had before are left to their owner.</summary>
    public void KeepUp(IEnumerable<LiveNetwork> bridges)
    {
        var addresses = route.Addresses().ToLookup(one => one.LinkIndex, one => one.Address);
        foreach (var network in bridges.Where(network => !network.Record.LinkIsTheHosts))
        {
            var gateways = network
                .Record.Pools.Where(pool => !pool.Subnet.IsIPv6() && network.Settings.HasAddress(ipv6: false))
                .Select(pool => pool.Gateway)
                .OfType<IPAddress>();
            if (route.FindLink(network.Link.Index) is { } link && (!link.IsUp || gateways.Except(addresses[link.Index]).Any()))
            {
                var message = $"another program took the bridge {link.Name} down or removed its address, and it was restored";
                options.Conditions.RaiseIncident(Model.Condition.Warning("bridge", link.Name, message, "tell it to leave this link alone"));

                // A link that was down has also lost its IPv6 addresses.
                BridgeLink.Ensure(host, route, network.Record, network.Settings, network.Link.Mtu);
            }
        }
    }

    /// <summary>Reports forwarding that was switched off. That may be the operator's wish, so it stays off.</summary>
    public void CheckForwarding(bool isNeeded)
    {
        var off = Model.Condition.Failure(
            "forwarding",
            "",
            "IP forwarding is switched off, so containers and published ports are cut off from other machines",
            "sysctl -w net.ipv4.ip_forward=1, and remove the setting from /etc/sysctl.d"
        );
        var isOff = isNeeded && options.Forwards && forwarding.IsOff;
        options.Conditions.Replace(off.Topic, isOff ? [off] : []);
    }

    /// <summary>Reports bridges whose subnet another bridge has too, such as one of a Docker that was stopped when we chose.</summary>
    public void CheckSubnets(IEnumerable<LiveNetwork> bridges)
    {
        const string topic = "bridge subnet";
        var links = route
            .Addresses()
            .Where(one => !one.Address.IsIPv6LinkLocal)
            .ToLookup(one => Subnets.Of(one.Address, one.PrefixLength), one => one.LinkIndex);
        options.Conditions.Replace(
            topic,
            from network in bridges
            from pool in network.Record.Pools
            where links[pool.Subnet].Contains(network.Link.Index)
            from other in links[pool.Subnet].Where(index => index != network.Link.Index).Select(route.FindLink)
            where other is { Kind: "bridge", IsUp: true }
            select Model.Condition.Failure(
                topic,
                network.Record.Name,
                $"the bridges {network.Link.Name} (network {network.Record.Name}) and {other.Name} both have {pool.Subnet}, "
                    + "so the containers on one of them are cut off",
                "remove one of them, or create its network again with another subnet"
            )
        );
    }

    /// <summary>Returns the bridges that lead to other machines, because a network card is one of their ports.</summary>
    public List<string> UplinkBridges()
    {
        var links = route.Links();
        var masters = links.Where(link => link.Kind is "" or "bond" or "team" or "vlan").Select(link => link.MasterIndex).ToHashSet();
        return [.. links.Where(link => link.Kind == "bridge" && masters.Contains(link.Index)).Select(link => link.Name)];
    }

    /// <summary>Returns the subnets that the host has addresses in or routes to.</summary>
    public List<IPNetwork> UsedSubnets() =>
        [
            .. route.Addresses().Select(address => Subnets.Of(address.Address, address.PrefixLength)),
            .. route.Routes().Select(found => found.Destination).OfType<IPNetwork>().Where(network => network.PrefixLength > 0),
        ];

    private static string LinkNameOf(NetworkRecord record) =>
        record.IsMacvlan ? MacvlanParent.SettingsOf(record).Parent : BridgeSettings.Read(record.Id, record.Options).LinkName;
}
