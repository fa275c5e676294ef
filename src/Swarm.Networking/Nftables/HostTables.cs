using System.Buffers.Binary;
using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Netlink;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Nftables;

/// <summary>Names a table of nftables.</summary>
public readonly record struct TableId(byte Family, string Name);

/// <summary>A base chain that filters the packets for the host's own programs.</summary>
public sealed record InputChain(TableId Table, string Name, bool DropsByPolicy);

/// <summary>
/// Writes this daemon's tables in the host's namespace, and notices when another program has changed one. The kernel gives each table
/// and each rule a handle that it never uses again, so a saved copy that was loaded differs from the original. Owned by one loop.
/// </summary>
public sealed partial class HostTables(NetworkNamespace host, ConditionBoard conditions, ILogger logger) : IDisposable
{
    /// <summary>The purposes of a daemon's tables beside that of its bridges.</summary>
    public const string OfIngress = "ingress_",
        OfMembers = "members_",
        OfGate = "gate_",
        OfTransit = "transit_";

    private const string OwnPrefix = "swarm_";

    private static readonly string[] WithInputChain = [OfIngress, OfMembers, OfGate];

    private static readonly Condition Restored = Condition.Warning(
        "firewall",
        "removed rules",
        "another program removed or replaced this node's firewall rules, which were restored",
        "if this repeats, remove \"flush ruleset\" from /etc/nftables.conf"
    );

    private readonly NetlinkSocket _netlink = host.Run(() => new NetlinkSocket(NetlinkNetfilter));
    private readonly Dictionary<TableId, Stamp> _written = [];
    private readonly HashSet<TableId> _unwanted = [];

    /// <param name="FirstRule">The lowest handle of a rule. It changes when the table is flushed and filled again.</param>
    private sealed record Stamp(long Table, long FirstRule, int Rules);

    private sealed record Entry(TableId Table, long Handle);

    /// <summary>Returns the name of one of the tables of a daemon.</summary>
    /// <param name="bridge">The default bridge, which tells the daemons of a namespace apart.</param>
    public static string NameOf(string purpose, string bridge) =>
        OwnPrefix + purpose + string.Concat(bridge.Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '_'));

    /// <summary>Applies a batch that replaces its table.</summary>
    public void Replace(RuleBatch batch, string what)
    {
        host.Run(() => batch.Apply(what));
        NoteReplaced(batch.Table, batch.Rules);
    }

    /// <summary>Applies a batch that changes elements, or adds rules.</summary>
    public void Change(RuleBatch batch, string what)
    {
        host.Run(() => batch.Apply(what));
        var before = _written[batch.Table];
        _written[batch.Table] = before with { Rules = before.Rules + batch.Rules };
    }

    /// <summary>Deletes a table if it exists, also one of an earlier run.</summary>
    public void Delete(TableId table)
    {
        _written.Remove(table);
        _unwanted.Add(table);
        if (Exists(table))
        {
            host.Run(() => new RuleBatch(table.Family, table.Name).DeleteTable().Apply($"delete table {table.Name}"));
        }
    }

    /// <summary>Deletes the tables again that a saved ruleset has brought back.</summary>
    public void DeleteReturned() => All().FindAll(_unwanted.Contains).ForEach(Delete);

    /// <summary>Remembers a table that was just written with so many rules.</summary>
    public void NoteReplaced(TableId table, int rules)
    {
        _unwanted.Remove(table);
        _written[table] = StampOf(table) with { Rules = rules };
    }

    /// <summary>Returns whether another program has changed a table since it was written, and reports that.</summary>
    public bool IsDamaged(TableId table)
    {
        if (!_written.TryGetValue(table, out var written) || StampOf(table) == written)
        {
            return false;
        }

        LogDamaged(logger, table.Name);
        conditions.RaiseIncident(Restored);
        return true;
    }

    public bool Exists(TableId table) => All().Contains(table);

    /// <summary>Lists the tables of all programs.</summary>
    public List<TableId> All() => Tables().ConvertAll(entry => entry.Table);

    /// <summary>Returns a value that changes with each transaction of any program.</summary>
    public string? Generation() =>
        _netlink.Get(new NetlinkRequest(GetGeneration, 0, NetfilterHeaderBytes), "read the generation of nftables", payload =>
            Convert.ToHexString(Attribute(payload[NetfilterHeaderBytes..], GenerationId))
        );

    /// <summary>Lists the chains with which other programs filter incoming packets.</summary>
    public List<InputChain> OthersInputChains() =>
        _netlink.Dump(
            () => new NetlinkRequest(GetChain, FlagDump, NetfilterHeaderBytes),
            "list chains",
            payload =>
            {
                var chain = payload[NetfilterHeaderBytes..];
                var table = new TableId(payload[0], TextOf(chain, ChainTable));
                var hook = Attribute(Attribute(chain, ChainHook), HookNumber);
                var filtersInput = !hook.IsEmpty && NumberOf(hook) == HookLocalIn && TextOf(chain, ChainType) == "filter";
                var isForIP = table.Family is FamilyInetTables or FamilyInet or FamilyInet6;
                var isOfOthers = !Array.Exists(WithInputChain, purpose =>
                    table.Name.StartsWith(OwnPrefix + purpose, StringComparison.Ordinal)
                );
                return filtersInput && isForIP && isOfOthers
                    ? new InputChain(table, TextOf(chain, ChainName), NumberOf(Attribute(chain, ChainPolicy)) == VerdictDrop)
                    : null;
            }
        );

    public void Dispose() => _netlink.Dispose();

    private Stamp StampOf(TableId table)
    {
        if (Tables().Find(entry => entry.Table == table) is not { } found)
        {
            return new Stamp(0, 0, 0);
        }

        var rules = _netlink.Dump(RequestRules, "list rules", payload => EntryOf(payload, RuleTable, RuleHandle));
        return new Stamp(found.Handle, rules.Select(rule => rule.Handle).DefaultIfEmpty().Min(), rules.Count);

        NetlinkRequest RequestRules()
        {
            var request = new NetlinkRequest(GetRule, FlagDump, NetfilterHeaderBytes);
            request.Fixed[0] = table.Family;
            return request.Add(RuleTable, table.Name);
        }
    }

    private List<Entry> Tables() =>
        _netlink.Dump(
            () => new NetlinkRequest(GetTable, FlagDump, NetfilterHeaderBytes),
            "list tables",
            payload => EntryOf(payload, TableName, TableHandle)
        );

    private static Entry EntryOf(ReadOnlySpan<byte> payload, ushort name, ushort handle)
    {
        var attributes = payload[NetfilterHeaderBytes..];
        return new Entry(
            new TableId(payload[0], TextOf(attributes, name)),
            BinaryPrimitives.ReadInt64BigEndian(Attribute(attributes, handle))
        );
    }

    private static int NumberOf(ReadOnlySpan<byte> value) => BinaryPrimitives.ReadInt32BigEndian(value);

    private static string TextOf(ReadOnlySpan<byte> attributes, ushort type) =>
        System.Text.Encoding.UTF8.GetString(Attribute(attributes, type).TrimEnd((byte)0));

    /// <summary>Returns no bytes if there is no such attribute.</summary>
    private static ReadOnlySpan<byte> Attribute(ReadOnlySpan<byte> bytes, ushort type)
    {
        var attributes = new NetlinkAttributes(bytes);
        while (attributes.Next())
        {
            if (attributes.Type == type)
            {
                return attributes.Value;
            }
        }

        return [];
    }

    [LoggerMessage(7113, LogLevel.Warning, "Another program removed or replaced firewall rules of table {Table}; restoring them")]
    private static partial void LogDamaged(ILogger logger, string table);
}
