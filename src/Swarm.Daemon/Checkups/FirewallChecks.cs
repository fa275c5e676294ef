using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Swarm.Model;
using Swarm.Networking.Bridge;
using Swarm.Networking.Firewalls;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Checkups;

/// <summary>
/// Finds tables of other programs that drop the node's traffic, and writes the commands that let it through. A table that names a link
/// or a port is assumed to accept it.
/// </summary>
internal static partial class FirewallChecks
{
    private const string Topic = "firewall",
        Firewalld = "inet firewalld";

    private const string PortsPattern = @"(?<protocol>tcp|udp|sctp) dport (\{ )?((?<range>[0-9]{1,5}(-[0-9]{1,5})?),? )+(\} )?";

    /// <param name="rules">Output of `nft list ruleset`, or `null` if it cannot be read.</param>
    /// <param name="ports">Ports, such as 4789/udp, that other machines must reach.</param>
    /// <param name="bridge">Name of the default bridge.</param>
    /// <param name="nodes">Addresses of the other nodes.</param>
    public static IEnumerable<Finding> Of(string? rules, IReadOnlyList<string> ports, string bridge, IReadOnlyList<string> nodes)
    {
        if (rules is null)
        {
            yield return Finding.Warning(Topic, "the rules cannot be read", "run nft list ruleset as root to see why");
            yield break;
        }

        foreach (var (name, table) in TablesOf(rules))
        {
            if (DroppingChain(name, table, "forward") is { } forward && !table.Contains(bridge, StringComparison.Ordinal))
            {
                yield return Finding.Warning(
                    Topic,
                    $"table {name} drops forwarded packets, so containers may reach nothing",
                    Forwarding(name, forward, bridge)
                );
            }

            var named = Number().Matches(table).Select(match => match.Value).ToHashSet();
            var sources = nodes
                .Where(node => IsAddress(node) && !name.StartsWith(IsIPv6(node) ? "ip " : "ip6 ", StringComparison.Ordinal))
                .ToList();
            var closed = ports.Where(port => !named.Contains(port.Split('/')[0]) && (sources.Count > 0 || !IsOfOverlays(port))).ToList();
            if (DroppingChain(name, table, "input") is { } input && closed.Count > 0)
            {
                yield return Finding.Warning(
                    Topic,
                    $"table {name} drops incoming packets and has no rule for {string.Join(", ", closed)}",
                    Opening(name, table, input, closed, sources)
                );
            }
        }
    }

    /// <summary>
    /// Finds rules that refuse the port of a service. One with further conditions, or after a rule that accepts the port, is taken for a
    /// restriction that the owner wants. The result is a warning, because other rules may still let some clients through.
    /// </summary>
    /// <param name="published">The ports before their translation, such as 8080/tcp.</param>
    /// <param name="targets">The ports after it.</param>
    public static IEnumerable<Finding> OfPublished(string rules, IReadOnlyList<string> published, IReadOnlyList<string> targets) =>
        from table in TablesOf(rules)
        from chain in BaseChain().Matches(table.Text)
        let hook = chain.Groups["hook"].Value
        where hook is "prerouting" or "forward"
        let place = $"{table.Name} {chain.Groups["name"].Value}"
        let verdicts = VerdictOnPorts().Matches(chain.Groups["rules"].Value)
        from port in hook == "forward" ? targets : published
        where verdicts.FirstOrDefault(rule => Covers(rule, port))?.Groups["accepts"].Success == false
        select Finding.Warning(
            Topic,
            $"a rule in chain {place} drops the packets for port {port} of a published service",
            $"delete that rule; nft --handle list chain {place} shows it"
        );

    /// <summary>Lists the ports that an earlier version has published, and that therefore pass a firewall that drops by default.</summary>
    public static IEnumerable<Finding> OfEarlierPorts(BridgeNetworks networks)
    {
        var ofContainers =
            from port in networks.Sandboxes.Values.SelectMany(sandbox => sandbox.Ports)
            where !port.IsGuarded && !IPAddress.IsLoopback(port.HostAddress ?? IPAddress.Any)
            select $"{port.HostPort}/{port.Protocol}";
        var ofServices =
            from service in networks.Tables.Values.SelectMany(table => table.Services.Values)
            from port in service.Ports.Except(service.GuardedPorts)
            select $"{port.PublishedPort}/{port.Protocol}".ToLowerInvariant();
        var open = ofContainers.Union(ofServices).Order(StringComparer.Ordinal).ToList();
        if (open.Count > 0 && networks.OtherFirewalls.Incoming is not null)
        {
            yield return Finding.Warning(
                Topic,
                $"these ports are older than the upgrade, and are open to everybody whatever the firewall says: {string.Join(", ", open)}",
                "name their clients with the label swarm.ingress.allow, or remove each port and publish it again"
            );
        }
    }

    private static IEnumerable<(string Name, string Text)> TablesOf(string rules) =>
        ("\n" + rules).Split("\ntable ").Skip(1).Select(table => (table.Split(" {")[0], table));

    private static bool Covers(Match rule, string port)
    {
        var number = int.Parse(port.Split('/')[0], CultureInfo.InvariantCulture);
        return rule.Groups["protocol"].Value == port.Split('/')[1]
            && rule.Groups["range"]
                .Captures.Select(range => Array.ConvertAll(range.Value.Split('-'), end => int.Parse(end, CultureInfo.InvariantCulture)))
                .Any(ends => ends[0] <= number && number <= ends[^1]);
    }

    /// <summary>The chains of firewalld accept by policy, and end with a rule that rejects.</summary>
    private static string? DroppingChain(string name, string table, string hook) =>
        BaseChain()
            .Matches(table)
            .Where(chain => chain.Groups["hook"].Value == hook && (name == Firewalld || Drops(chain)))
            .Select(chain => chain.Groups["name"].Value)
            .FirstOrDefault();

    private static bool Drops(Match chain) =>
        chain.Groups["policy"].Value == "drop" || ListedRules.RefusalOfAll().IsMatch(chain.Groups["rules"].Value);

    private static string Forwarding(string name, string chain, string bridge)
    {
        if (name == Firewalld || IsOfIptables(name, chain))
        {
            return "a running daemon lets its links through by itself, unless it has --iptables=false";
        }

        var commands =
            from direction in (string[])["iifname", "oifname"]
            from link in (string[])[bridge, "docker_gwbridge", "br-*", "si*"]
            select $"insert rule {name} {chain} {direction} \"{link}\" accept";
        return $"nft '{string.Join("; ", commands)}'";
    }

    /// <summary>VXLAN is not authenticated, so the ports of overlays are opened for the other nodes only.</summary>
    private static string Opening(string name, string table, string chain, List<string> ports, List<string> nodes)
    {
        var firewall = new NodeFirewall { Kind = KindOf(name, table, chain), Chain = $"{name} {chain}" };
        return firewall.Opening(ports.SelectMany(port => IsOfOverlays(port) ? nodes : [""], (port, source) => (port, source)));
    }

    private static FirewallKind KindOf(string name, string table, string chain) =>
        name switch
        {
            Firewalld => FirewallKind.Firewalld,
            _ when table.Contains("-user-input", StringComparison.Ordinal) => FirewallKind.Ufw,
            "ip6 filter" when IsOfIptables(name, chain) => FirewallKind.Ip6tables,
            _ when IsOfIptables(name, chain) => FirewallKind.Iptables,
            _ => FirewallKind.Nftables,
        };

    private static bool IsOfOverlays(string port) => port.EndsWith("/udp", StringComparison.Ordinal);

    /// <summary>A worker chooses its address, and the parser accepts any text as a zone.</summary>
    private static bool IsAddress(string text) => IPAddress.TryParse(text, out _) && !text.Contains('%', StringComparison.Ordinal);

    private static bool IsIPv6(string address) => address.Contains(':', StringComparison.Ordinal);

    private static bool IsOfIptables(string name, string chain) => name is "ip filter" or "ip6 filter" && chain is "INPUT" or "FORWARD";

    [GeneratedRegex(@"chain (?<name>\S+) \{\s+type filter hook (?<hook>\w+) [^;]*; policy (?<policy>\w+);(?<rules>(\n\t\t.*)*)")]
    private static partial Regex BaseChain();

    /// <summary>Matches a rule that refuses ports without a further condition, or that accepts them with any.</summary>
    [GeneratedRegex(
        $@"^\s*(meta l4proto \w+ )?{PortsPattern}{ListedRules.RefusalPattern}|{PortsPattern}.*(?<accepts>accept)",
        RegexOptions.Multiline
    )]
    private static partial Regex VerdictOnPorts();

    /// <summary>Matches numbers, except the values of counters.</summary>
    [GeneratedRegex(@"(?<!packets |bytes )\b\d+\b")]
    private static partial Regex Number();
}
