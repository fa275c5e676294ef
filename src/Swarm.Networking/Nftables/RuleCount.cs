using Swarm.Linux;
using Swarm.Networking.Netlink;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Nftables;

/// <summary>Counts the rules of a table, which is a cheap way to notice that another program flushed it.</summary>
internal static class RuleCount
{
    public static readonly Model.Condition Removed = Model.Condition.Warning(
        "firewall",
        "removed rules",
        "another program removed this node's firewall rules, which were restored",
        "if this repeats, remove \"flush ruleset\" from /etc/nftables.conf"
    );

    /// <param name="table">Name of a table of the family inet, without the family.</param>
    /// <returns>0 if there is no such table.</returns>
    public static int Of(NetworkNamespace ns, string table)
    {
        using var netlink = ns.Run(() => new NetlinkSocket(NetlinkNetfilter));
        try
        {
            return netlink.Dump(() => Request(table), "list rules", payload => IsOf(payload, table) ? table : null).Count;
        }
        catch (NetlinkException error) when (error.IsMissing)
        {
            return 0;
        }
    }

    private static NetlinkRequest Request(string table)
    {
        var request = new NetlinkRequest(GetRule, FlagDump, NetfilterHeaderBytes);
        request.Fixed[0] = FamilyInetTables;
        return request.Add(RuleTable, table);
    }

    private static bool IsOf(ReadOnlySpan<byte> payload, string table)
    {
        var attributes = new NetlinkAttributes(payload[NetfilterHeaderBytes..]);
        while (attributes.Next())
        {
            if (attributes.Type == RuleTable)
            {
                return attributes.Text == table;
            }
        }

        return false;
    }
}
