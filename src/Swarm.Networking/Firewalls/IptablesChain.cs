using Swarm.Model;

namespace Swarm.Networking.Firewalls;

/// <summary>
/// Keeps a chain in the filter table of iptables that accepts what is forwarded from and to this node's links. ufw and Docker drop
/// all other forwarded packets there. Our own nftables table still filters what the chain accepts.
/// </summary>
/// <param name="bridge">The default bridge, which tells the daemons of a namespace apart.</param>
internal sealed class IptablesChain(FirewallTool tool, string bridge)
{
    private const string Forward = "-A FORWARD ";

    /// <summary>Docker's own rules decide about packets to its bridges.</summary>
    private static readonly string[] DockerBridges = ["docker0", "docker_gwbridge", "br-+"];

    private readonly string _chain = "SWARM-" + bridge;

    /// <summary>Writes the chain if FORWARD drops packets. Removes it if there are no links.</summary>
    /// <param name="program">The variant of iptables, such as ip6tables-nft.</param>
    /// <returns>The firewall, if it drops incoming connections by default.</returns>
    public async Task<NodeFirewall?> AllowAsync(string program, IReadOnlyList<string> links)
    {
        var listed = (await tool.RunAsync(program, ["--wait", "--list-rules"])).Split('\n');
        if (Changes(listed, links) is { Count: > 0 } changes)
        {
            await tool.RunAsync(program + "-restore", ["--wait", "--noflush"], $"*filter\n{string.Join('\n', changes)}\nCOMMIT\n");
        }

        var dropsInput = listed.Contains("-P INPUT DROP") || Array.Exists(listed, DropsAllInput);
        var isUfw = Array.Exists(listed, rule => rule.EndsWith("-user-input", StringComparison.Ordinal));
        var plain = program.StartsWith("ip6", StringComparison.Ordinal) ? FirewallKind.Ip6tables : FirewallKind.Iptables;
        return dropsInput ? new NodeFirewall { Kind = isUfw ? FirewallKind.Ufw : plain } : null;
    }

    private List<string> Changes(string[] listed, IReadOnlyList<string> links)
    {
        var forward = listed.Where(line => line.StartsWith(Forward, StringComparison.Ordinal)).ToList();
        var hasJump = forward.Contains($"{Forward}-j {_chain}");
        var exists = listed.Contains($"-N {_chain}");
        if (links.Count == 0)
        {
            string[] unhook = hasJump ? [$"-D FORWARD -j {_chain}"] : [];
            return exists ? [.. unhook, $"-F {_chain}", $"-X {_chain}"] : [];
        }

        List<string> wanted =
        [
            .. links.Select(link => $"-A {_chain} -o {link} -j ACCEPT"),
            .. DockerBridges.Select(link => $"-A {_chain} -o {link} -j RETURN"),
            .. links.Select(link => $"-A {_chain} -i {link} -j ACCEPT"),
        ];
        var isCurrent = hasJump && listed.Where(line => line.StartsWith($"-A {_chain} ", StringComparison.Ordinal)).SequenceEqual(wanted);
        if (isCurrent || !(exists || listed.Contains("-P FORWARD DROP") || forward.Exists(Drops)))
        {
            return [];
        }

        // Users of Docker keep their own filters in DOCKER-USER, so that chain stays in front.
        var position = forward.IndexOf($"{Forward}-j DOCKER-USER") + 2;
        string[] hook = hasJump ? [] : [$"-I FORWARD {position} -j {_chain}"];
        return [$":{_chain} - [0:0]", .. wanted, .. hook];
    }

    private static bool DropsAllInput(string rule) => rule.StartsWith("-A INPUT -j ", StringComparison.Ordinal) && Drops(rule);

    private static bool Drops(string rule) =>
        rule.Contains(" -j DROP", StringComparison.Ordinal) || rule.Contains(" -j REJECT", StringComparison.Ordinal);
}
