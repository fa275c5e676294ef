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
    public static IEnumerable<Finding> Of(string? rules, IReadOnlyList<string> ports, string bridge)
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
            var closed = ports.Where(port => !named.Contains(port.Split('/')[0])).ToList();
            if (DroppingChain(name, table, "input") is { } input && closed.Count > 0)
            {
                yield return Finding.Warning(
                    Topic,
                    $"table {name} drops incoming packets and has no rule for {string.Join(", ", closed)}",
                    Opening(name, table, input, closed)
                );
            }
        }
    }

    /// <summary>The chains of firewalld accept by policy, and end with a rule that rejects.</summary>
    private static string? DroppingChain(string name, string table, string hook) =>
        BaseChain()
            .Matches(table)
            .Where(chain => chain.Groups["hook"].Value == hook && (name == Firewalld || chain.Groups["policy"].Value == "drop"))
            .Select(chain => chain.Groups["name"].Value)
            .FirstOrDefault();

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

    private static string Opening(string name, string table, string chain, List<string> ports)
    {
        if (name == Firewalld)
        {
            return $"firewall-cmd --permanent {string.Join(' ', ports.Select(port => "--add-port=" + port))} && firewall-cmd --reload";
        }

        var isOfUfw = table.Contains("-user-input", StringComparison.Ordinal);
        var program = name.StartsWith("ip6 ", StringComparison.Ordinal) ? "ip6tables" : "iptables";
        return string.Join(" && ", ports.Select(port => port.Split('/')).Select(port => Command(port[0], port[1])));

        string Command(string number, string protocol)
        {
            if (isOfUfw)
            {
                return $"ufw allow {number}/{protocol}";
            }

            if (IsOfIptables(name, chain))
            {
                return $"{program} -I INPUT -p {protocol} --dport {number} -j ACCEPT";
            }

            return $"nft insert rule {name} {chain} {protocol} dport {number} accept";
        }
    }

    private static bool IsOfIptables(string name, string chain) => name is "ip filter" or "ip6 filter" && chain is "INPUT" or "FORWARD";

    [GeneratedRegex(@"chain (?<name>\S+) \{\s+type filter hook (?<hook>\w+) [^;]*; policy (?<policy>\w+);")]
    private static partial Regex BaseChain();

    /// <summary>Matches numbers, except the values of counters.</summary>
    [GeneratedRegex(@"(?<!packets |bytes )\b\d+\b")]
    private static partial Regex Number();
}
