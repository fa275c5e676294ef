using System.Net;
using System.Text.RegularExpressions;
using Swarm.Rpc.Work;

namespace Swarm.Checkups;

/// <summary>
/// Finds tables of other programs that drop the node's traffic, and writes the commands that let it through. A table that names a link
/// or a port is assumed to accept it.
/// </summary>
internal static partial class FirewallChecks
{
    private const string Topic = "firewall",
        Firewalld = "inet firewalld";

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

        foreach (var table in ("\n" + rules).Split("\ntable ").Skip(1))
        {
            var name = table.Split(" {")[0];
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

    /// <summary>The chains of firewalld accept by policy, and end with a rule that rejects.</summary>
    private static string? DroppingChain(string name, string table, string hook) =>
        BaseChain()
            .Matches(table)
            .Where(chain => chain.Groups["hook"].Value == hook && (name == Firewalld || Drops(chain)))
            .Select(chain => chain.Groups["name"].Value)
            .FirstOrDefault();

    private static bool Drops(Match chain) => chain.Groups["policy"].Value == "drop" || RefusalOfAll().IsMatch(chain.Groups["rules"].Value);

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
        var rules = ports.SelectMany(
            port => IsOfOverlays(port) ? nodes : [""],
            (port, source) => Command(port.Split('/')[0], port.Split('/')[1], source)
        );
        return string.Join(" && ", name == Firewalld ? rules.Append("firewall-cmd --reload") : rules);

        string Command(string number, string protocol, string source)
        {
            var isForAll = source.Length == 0;
            if (name == Firewalld)
            {
                var family = IsIPv6(source) ? "ipv6" : "ipv4";
                var rule = $"rule family={family} source address={source} port port={number} protocol={protocol} accept";
                return "firewall-cmd --permanent " + (isForAll ? $"--add-port={number}/{protocol}" : $"--add-rich-rule='{rule}'");
            }

            if (table.Contains("-user-input", StringComparison.Ordinal))
            {
                return isForAll ? $"ufw allow {number}/{protocol}" : $"ufw allow from {source} to any port {number} proto {protocol}";
            }

            if (IsOfIptables(name, chain))
            {
                var program = name.StartsWith("ip6 ", StringComparison.Ordinal) ? "ip6tables" : "iptables";
                return $"{program} -I INPUT {(isForAll ? "" : $"-s {source} ")}-p {protocol} --dport {number} -j ACCEPT";
            }

            var match = $"{(IsIPv6(source) ? "ip6" : "ip")} saddr {source} ";
            return $"nft insert rule {name} {chain} {(isForAll ? "" : match)}{protocol} dport {number} accept";
        }
    }

    private static bool IsOfOverlays(string port) => port.EndsWith("/udp", StringComparison.Ordinal);

    /// <summary>A worker chooses its address, and the parser accepts any text as a zone.</summary>
    private static bool IsAddress(string text) => IPAddress.TryParse(text, out _) && !text.Contains('%', StringComparison.Ordinal);

    private static bool IsIPv6(string address) => address.Contains(':', StringComparison.Ordinal);

    private static bool IsOfIptables(string name, string chain) => name is "ip filter" or "ip6 filter" && chain is "INPUT" or "FORWARD";

    [GeneratedRegex(@"chain (?<name>\S+) \{\s+type filter hook (?<hook>\w+) [^;]*; policy (?<policy>\w+);(?<rules>(\n\t\t.*)*)")]
    private static partial Regex BaseChain();

    /// <summary>Matches a rule without a condition that drops or rejects. Without libxtables, nft prints the target of iptables.</summary>
    [GeneratedRegex(@"^\s*(counter (packets \d+ bytes \d+ )?)?(drop|reject|(# )?xt[ _](target ""?)?REJECT)\b", RegexOptions.Multiline)]
    private static partial Regex RefusalOfAll();

    /// <summary>Matches numbers, except the values of counters.</summary>
    [GeneratedRegex(@"(?<!packets |bytes )\b\d+\b")]
    private static partial Regex Number();
}
