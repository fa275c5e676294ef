using System.Net.Sockets;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Nftables;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Firewalls;

/// <summary>
/// Lets the traffic of containers through ufw, firewalld and Docker's rules. A packet must pass every table, so our own cannot accept
/// it for them. Runs no program on a host without such a firewall. Owned by one loop.
/// </summary>
/// <param name="bridge">The default bridge, which tells the daemons of a namespace apart.</param>
public sealed class OtherFirewalls(NetworkNamespace host, HostTables tables, string bridge, ConditionBoard conditions, TimeProvider time)
{
    private const string Topic = "other firewall";

    private readonly FirewallTool _tool = new(host, time);
    private readonly IptablesChain _iptables = new(new FirewallTool(host, time), bridge);
    private readonly FirewalldZone _firewalld = new(new FirewallTool(host, time));

    /// <summary>The generation of nftables and the links at the last success.</summary>
    private string _done = "";

    /// <summary>The firewall that drops incoming connections by default, or <c>null</c>. Any thread may read it.</summary>
    public NodeFirewall? Incoming { get; private set; }

    /// <summary>Is raised when <see cref="Incoming"/> has changed. A handler must not block.</summary>
    public event Action? IncomingChanged;

    /// <summary>Returns whether another program has a place for rules about incoming packets, whatever they say.</summary>
    public bool FilterInput() => tables.OthersInputChains().Count > 0 || host.Run(LegacyPrograms).Count > 0;

    /// <summary>Allows these links, and no longer the earlier ones. A failure becomes a condition, and the next call tries again.</summary>
    public async Task AllowAsync(IReadOnlyList<string> links)
    {
        var legacy = host.Run(LegacyPrograms);
        var state = $"{tables.Generation()} {string.Join(' ', links)}";
        if (state == _done && legacy.Count == 0)
        {
            return;
        }

        List<Condition> failures = [];
        List<NodeFirewall?> found = [];
        foreach (var program in tables.All().Select(ProgramOf).OfType<string>().Concat(legacy))
        {
            try
            {
                found.Add(await AllowInAsync(program, links));
            }
            catch (IOException error)
            {
                var message = $"cannot let the traffic of containers through the rules of {program}: {error.Message}";
                var remedy = $"install or repair it, or accept forwarded packets from and to the links {string.Join(", ", links)}";
                failures.Add(Condition.Warning(Topic, program, message, remedy));
            }
        }

        conditions.Replace(Topic, failures);
        _done = failures.Count == 0 ? state : "";
        NoteIncoming(found.OfType<NodeFirewall>().FirstOrDefault() ?? await FindOwnersChainAsync());
    }

    /// <summary>Returns a chain of nftables that drops by its policy, or by a rule without a condition.</summary>
    private async Task<NodeFirewall?> FindOwnersChainAsync()
    {
        foreach (var chain in tables.OthersInputChains().Where(chain => chain is not { Table.Name: "filter", Name: "INPUT" }))
        {
            var firewall = FirewallOf(chain);
            if (chain.DropsByPolicy || await HasRefusalOfAllAsync(chain, firewall))
            {
                return firewall;
            }
        }

        return null;
    }

    private async Task<bool> HasRefusalOfAllAsync(InputChain chain, NodeFirewall firewall)
    {
        try
        {
            return ListedRules
                .RefusalOfAll()
                .IsMatch(await _tool.RunAsync("nft", ["--terse", "list", "chain", .. firewall.Chain.Split(' ')]));
        }
        catch (IOException)
        {
            // nft cannot name the chain, or it is gone. To doubt costs only a sentence for those who publish a port.
            return tables.OthersInputChains().Contains(chain);
        }
    }

    /// <returns>The firewall, if it drops incoming connections by default.</returns>
    private async Task<NodeFirewall?> AllowInAsync(string program, IReadOnlyList<string> links)
    {
        if (program != "firewalld")
        {
            return await _iptables.AllowAsync(program, links);
        }

        await _firewalld.AllowAsync(links);
        return new NodeFirewall { Kind = FirewallKind.Firewalld };
    }

    private void NoteIncoming(NodeFirewall? now)
    {
        if (now != Incoming)
        {
            Incoming = now;
            IncomingChanged?.Invoke();
        }
    }

    private static NodeFirewall FirewallOf(InputChain chain)
    {
        var family = chain.Table.Family switch
        {
            FamilyInet => "ip",
            FamilyInet6 => "ip6",
            _ => "inet",
        };
        return new NodeFirewall { Kind = FirewallKind.Nftables, Chain = $"{family} {chain.Table.Name} {chain.Name}" };
    }

    private static string? ProgramOf(TableId table) =>
        table switch
        {
            (FamilyInet, "filter") => "iptables-nft",
            (FamilyInet6, "filter") when Socket.OSSupportsIPv6 => "ip6tables-nft",
            (FamilyInetTables, "firewalld") => "firewalld",
            _ => null,
        };

    /// <summary>Finds the tables of the older iptables, whose changes the kernel neither announces nor counts.</summary>
    private static List<string> LegacyPrograms() =>
        [
            .. from family in (string[])["ip", "ip6"]
            let names = $"/proc/thread-self/net/{family}_tables_names"
            where HasFilter(names)
            select $"{family}tables-legacy",
        ];

    private static bool HasFilter(string names)
    {
        try
        {
            return File.Exists(names) && File.ReadLines(names).Contains("filter");
        }
        catch (UnauthorizedAccessException)
        {
            return false; // in a lab without root, the file can belong to the machine's root
        }
    }
}
