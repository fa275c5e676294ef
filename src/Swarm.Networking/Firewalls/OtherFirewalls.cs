using System.Net.Sockets;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Netlink;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Firewalls;

/// <summary>
/// Lets the traffic of containers through ufw, firewalld and Docker's rules. A packet must pass every table, so our own cannot accept
/// it for them. Runs no program on a host without such a firewall. Owned by one loop.
/// </summary>
/// <param name="bridge">The default bridge, which tells the daemons of a namespace apart.</param>
internal sealed class OtherFirewalls(NetworkNamespace host, string bridge, ConditionBoard conditions, TimeProvider time) : IDisposable
{
    private const string Topic = "other firewall";

    /// <summary>NFT_MSG_GETTABLE and NFT_MSG_GETGEN. The first attributes of their answers are the name and the generation.</summary>
    private const ushort GetTable = (RulesSubsystem << 8) | 1,
        GetGeneration = (RulesSubsystem << 8) | 16,
        FirstAttribute = 1;

    private readonly NetlinkSocket _netlink = host.Run(() => new NetlinkSocket(NetlinkNetfilter));
    private readonly IptablesChain _iptables = new(new FirewallTool(host, time), bridge);
    private readonly FirewalldZone _firewalld = new(new FirewallTool(host, time));

    /// <summary>The generation of nftables and the links at the last success.</summary>
    private string _done = "";

    private sealed record Table(byte Family, string Name);

    /// <summary>Allows these links, and no longer the earlier ones. A failure becomes a condition, and the next call tries again.</summary>
    public async Task AllowAsync(IReadOnlyList<string> links)
    {
        var legacy = host.Run(LegacyPrograms);
        var request = new NetlinkRequest(GetGeneration, 0, NetfilterHeaderBytes);
        var state = $"{_netlink.Get(request, "read the generation of nftables", ReadGeneration)} {string.Join(' ', links)}";
        if (state == _done && legacy.Count == 0)
        {
            return;
        }

        var tables = _netlink.Dump(() => new NetlinkRequest(GetTable, FlagDump, NetfilterHeaderBytes), "list tables", ReadTable);
        List<Condition> failures = [];
        foreach (var program in tables.Select(ProgramOf).OfType<string>().Concat(legacy))
        {
            try
            {
                await (program == "firewalld" ? _firewalld.AllowAsync(links) : _iptables.AllowAsync(program, links));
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
    }

    public void Dispose() => _netlink.Dispose();

    private static string? ProgramOf(Table table) =>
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

    private static string? ReadGeneration(ReadOnlySpan<byte> payload) => Convert.ToHexString(First(payload).Value);

    private static Table? ReadTable(ReadOnlySpan<byte> payload) => new(payload[0], First(payload).Text);

    private static NetlinkAttributes First(ReadOnlySpan<byte> payload)
    {
        var attributes = new NetlinkAttributes(payload[NetfilterHeaderBytes..]);
        while (attributes.Next())
        {
            if (attributes.Type == FirstAttribute)
            {
                return attributes;
            }
        }

        throw new IOException("an answer of nftables lacks its first attribute");
    }
}
