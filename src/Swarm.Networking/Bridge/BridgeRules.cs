using System.Globalization;
using System.Net;
using System.Text;
using Swarm.Networking.Ipam;
using Swarm.Networking.Networks;
using Swarm.Networking.Nftables;
using Swarm.Networking.Ports;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Bridge;

/// <summary>
/// Writes the bridges' nftables table as text (nft(8)), and changes of its elements as netlink messages. Each is one
/// transaction, and touches no other table.
/// </summary>
/// <param name="link">
/// The default bridge. No two daemons of a namespace share it, so their tables have different names.
/// </param>
/// <param name="direct">Published ports can also be reached at the containers' own addresses.</param>
internal sealed class BridgeRules(string link, bool direct)
{
    private static readonly (string Map, string Address)[] Families = [("published", "ipv4_addr"), ("published6", "ipv6_addr")];

    /// <summary>Name of the table, without its family.</summary>
    public string Name { get; } = HostTables.NameOf("", link);

    public TableId Id => new(FamilyInetTables, Name);

    private string Table => "inet " + Name;

    /// <summary>Replaces the whole table.</summary>
    public string Whole(IReadOnlyCollection<LiveNetwork> networks, IEnumerable<PortForward> ports)
    {
        var text = new StringBuilder(Delete()).Append($"; add table {Table}");
        foreach (var (map, address) in Families)
        {
            text.Append($"; add map {Table} {map} {{ type inet_proto . inet_service : {address} . inet_service; }}")
                .Append($"; add map {Table} {map}_at {{ type {address} . inet_proto . inet_service : {address} . inet_service; }}")
                .Append($"; add set {Table} {map}_routed {{ type {address} . inet_proto . inet_service; }}");
        }

        Chain(text, "prerouting", "nat", "prerouting", ChainOrder.TranslateDestination);
        Chain(text, "output", "nat", "output", ChainOrder.TranslateDestination);
        Chain(text, "postrouting", "nat", "postrouting", ChainOrder.TranslateSource);
        Chain(text, "forward", "filter", "forward", PriorityFilter);
        Chain(text, "raw", "filter", "prerouting", PriorityRaw);
        foreach (var chain in (ReadOnlySpan<string>)["prerouting", "output"])
        {
            Rule(text, chain, "fib daddr type local dnat ip to ip daddr . meta l4proto . th dport map @published_at");
            Rule(text, chain, "fib daddr type local dnat ip to meta l4proto . th dport map @published");

            // The kernel never routes ::1 out of the host, so a translated connection would time out. Untranslated, it
            // is refused at once.
            Rule(text, chain, "ip6 daddr != ::1 fib daddr type local dnat ip6 to ip6 daddr . meta l4proto . th dport map @published6_at");
            Rule(text, chain, "ip6 daddr != ::1 fib daddr type local dnat ip6 to meta l4proto . th dport map @published6");
        }

        foreach (var name in networks.Where(network => network.Record.Internal).Select(network => network.Link.Name))
        {
            Rule(text, "forward", $"iifname \"{name}\" oifname != \"{name}\" drop");
            Rule(text, "forward", $"iifname != \"{name}\" oifname \"{name}\" drop");
        }

        // The rules of each network concern only new connections, so the cost of a stream does not grow with the networks.
        Rule(text, "forward", "ct state established accept");
        foreach (var network in networks)
        {
            Masquerade(text, network);
            Forward(text, network);
        }

        if (networks.Count > 0)
        {
            // With route_localnet, the host reaches containers from 127.0.0.0/8. Containers must not reach the host's
            // loopback.
            var bridges = string.Join(", ", networks.Select(network => $"\"{network.Link.Name}\""));
            Rule(text, "raw", $"ip daddr 127.0.0.0/8 iifname {{ {bridges} }} drop");
        }

        foreach (var set in ports.GroupBy(SetOf))
        {
            text.Append($"; add element {Table} {set.Key} {{ {string.Join(", ", set.Select(TextOf).Distinct())} }}");
        }

        return text.ToString();
    }

    /// <summary>
    /// Deletes the table. It is added first, because deleting a table that does not exist is an error.
    /// </summary>
    private string Delete() => $"add table {Table}; delete table {Table}";

    public RuleBatch Change(IEnumerable<PortForward> withdrawn, IEnumerable<PortForward> published)
    {
        var batch = new RuleBatch(FamilyInetTables, Name);
        foreach (var set in withdrawn.GroupBy(SetOf))
        {
            batch.Delete(set.Key, set.Select(forward => ElementOf(forward) with { Value = null }));
        }

        foreach (var set in published.GroupBy(SetOf))
        {
            batch.Add(set.Key, set.Select(ElementOf));
        }

        return batch;
    }

    /// <summary>
    /// Masquerades connections to other machines, from containers to published ports on the same bridge, and from the
    /// host's loopback.
    /// </summary>
    private void Masquerade(StringBuilder text, LiveNetwork network)
    {
        var name = network.Link.Name;
        foreach (var pool in network.Record.Pools.Where(pool => network.Settings.Mode(pool.Subnet.IsIPv6()) != GatewayMode.Routed))
        {
            var fromSubnet = (pool.Subnet.IsIPv6() ? "ip6" : "ip") + $" saddr {pool.Subnet}";
            if (!network.Record.Internal && (pool.Subnet.IsIPv6() ? network.Settings.Masquerade6 : network.Settings.Masquerade4))
            {
                var snatAddress = pool.Subnet.IsIPv6() ? network.Settings.Source6 : network.Settings.Source4;
                var action = snatAddress is null ? "masquerade" : $"snat {(snatAddress.IsIPv6() ? "ip6" : "ip")} to {snatAddress}";
                Rule(text, "postrouting", $"{fromSubnet} oifname != \"{name}\" {action}");
            }

            Rule(text, "postrouting", $"oifname \"{name}\" {fromSubnet} ct status dnat masquerade");
        }

        Rule(text, "postrouting", $"oifname \"{name}\" ip saddr 127.0.0.0/8 masquerade");
    }

    /// <summary>
    /// Filters new connections to containers. Other machines and other networks
    /// could otherwise route to ports that are not published.
    /// </summary>
    private void Forward(StringBuilder text, LiveNetwork network)
    {
        var name = network.Link.Name;
        if (!network.Settings.Icc && network.Link.HasBridgeNetfilter)
        {
            // Without br_netfilter, isolated bridge ports do this. With it, they would also block published ports of
            // neighbours.
            Rule(text, "forward", $"iifname \"{name}\" oifname \"{name}\" ct state new ct status & dnat != dnat drop");
        }

        if (network.Record.Internal)
        {
            return;
        }

        // These protocols are keywords of nft. It would look up ipv6-icmp in /etc/protocols, which a minimal system lacks.
        foreach (
            var (family, address, icmp, map, mode) in ((string, string, string, string, GatewayMode)[])
                [
                    ("ipv4", "ip", "icmp", "published", network.Settings.Mode4),
                    ("ipv6", "ip6", "icmpv6", "published6", network.Settings.Mode6),
                ]
        )
        {
            var newConnection = $"meta nfproto {family} iifname != \"{name}\" oifname \"{name}\" ct state new ct status & dnat != dnat";
            if (mode == GatewayMode.Nat && !direct)
            {
                var trusted = network.Settings.Trusted is { IsEmpty: false } names
                    ? $"iifname != {{ {string.Join(", ", names.Select(trustedLink => $"\"{trustedLink}\""))} }} "
                    : "";
                Rule(text, "forward", $"{newConnection} {trusted}drop");
            }

            if (network.Settings.OpensPorts(ipv6: address == "ip6", direct))
            {
                Rule(
                    text,
                    "forward",
                    $"{newConnection} meta l4proto {{ tcp, udp, sctp }} {address} daddr . meta l4proto . th dport != @{map}_routed drop"
                );
                Rule(
                    text,
                    "forward",
                    $"{newConnection} meta l4proto != {{ tcp, udp, sctp{(mode == GatewayMode.Routed ? ", " + icmp : "")} }} drop"
                );
            }
        }
    }

    private static string SetOf(PortForward forward)
    {
        var map = forward.Address.IsIPv6() ? "published6" : "published";
        if (forward.IsRouted)
        {
            return map + "_routed";
        }

        return forward.Port.IsEverywhere ? map : map + "_at";
    }

    private static string TextOf(PortForward forward)
    {
        var (port, address, isRouted) = forward;
        if (isRouted)
        {
            return $"{address} . {port.Protocol} . {port.ContainerPort}";
        }

        // An element has no place for the zone of a link-local address.
        var host = port.IsEverywhere ? "" : $"{new IPAddress(port.HostAddress!.GetAddressBytes())} . ";
        return $"{host}{port.Protocol} . {port.HostPort} : {address} . {port.ContainerPort}";
    }

    /// <summary>Returns the bytes that nft makes of <see cref="TextOf"/>: the parts in their order, each padded to 4 bytes.</summary>
    private static SetElement ElementOf(PortForward forward)
    {
        var (port, address, isRouted) = forward;
        if (isRouted)
        {
            return new SetElement([.. address.GetAddressBytes(), .. PortKey.Of(port.Protocol, port.ContainerPort)]);
        }

        var host = port.IsEverywhere ? [] : port.HostAddress!.GetAddressBytes();
        return new SetElement(
            [.. host, .. PortKey.Of(port.Protocol, port.HostPort)],
            [.. address.GetAddressBytes(), .. PortKey.Word(port.ContainerPort)]
        );
    }

    private void Chain(StringBuilder text, string name, string type, string hook, int priority) =>
        text.Append(CultureInfo.InvariantCulture, $"; add chain {Table} {name} {{ type {type} hook {hook} priority {priority}; }}");

    private void Rule(StringBuilder text, string chain, string rule) => text.Append($"; add rule {Table} {chain} {rule}");
}
