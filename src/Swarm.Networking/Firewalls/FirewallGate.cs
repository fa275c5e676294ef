using System.Net;
using System.Net.Sockets;
using Swarm.Model;
using Swarm.Networking.Netlink;
using Swarm.Networking.Nftables;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Firewalls;

/// <summary>A published port whose clients the host's firewall must admit.</summary>
/// <param name="Address">The one address of the host at which it is published, or <c>null</c> for all of its family.</param>
internal readonly record struct GuardedPort(string Protocol, int Number, bool IPv6, IPAddress? Address = null);

/// <summary>
/// Lets the host's firewall judge the connections to published ports (decision 105). Their first packet stays untranslated, and so
/// passes the owner's rules for incoming packets. If it survives them, it returns through the <see cref="GateLink"/>, and is translated.
/// Does nothing on a host without such rules. Owned by one loop.
/// </summary>
/// <param name="bridge">The default bridge, which tells the daemons of a namespace apart.</param>
internal sealed class FirewallGate(HostTables tables, GateLink link, OtherFirewalls others, ConditionBoard conditions, string bridge)
{
    private const string Topic = "firewall gate",
        Hold = "hold",
        Admit = "admit",
        Ports = "ports",
        PortsAt = "ports_at";
    private const int Key = RuleExpressions.FirstWord;

    /// <summary>A kernel that was started with ipv6.disable=1 refuses rules of that family.</summary>
    public static readonly bool[] Families = Socket.OSSupportsIPv6 ? [false, true] : [false];

    private readonly Dictionary<string, HashSet<GuardedPort>> _byOwner = [];

    /// <summary>The links of this node's containers. It is <c>null</c> while the daemon collects the ports of its earlier run.</summary>
    private IReadOnlyList<string>? _inside;

    /// <summary>The ports in the kernel, or <c>null</c> if the tables are not written.</summary>
    private HashSet<GuardedPort>? _written;
    private bool _hasFailed;

    /// <summary>Guards further ports of an owner. Call it before they are published.</summary>
    public void Add(string owner, IEnumerable<GuardedPort> ports) => Set(owner, ports.Concat(_byOwner.GetValueOrDefault(owner, [])));

    /// <summary>Guards only these ports of an owner. Call it after the others are withdrawn.</summary>
    /// <exception cref="IOException">The kernel refuses the rules. The ports must not be published.</exception>
    public void Set(string owner, IEnumerable<GuardedPort> ports)
    {
        var now = ports.ToHashSet();
        if (now.SetEquals(_byOwner.GetValueOrDefault(owner, [])) && !_hasFailed)
        {
            return;
        }

        _byOwner.Remove(owner);
        if (now.Count > 0)
        {
            _byOwner.Add(owner, now);
        }

        Update();
    }

    /// <summary>Leaves the clients on these links alone, notices a new firewall, and restores the tables.</summary>
    public void Follow(IReadOnlyList<string> inside)
    {
        var (isFirst, hasOtherLinks) = (_inside is null, _inside?.SequenceEqual(inside) == false);
        _inside = inside;
        if (_written is not null && (hasOtherLinks || Families.Select(TableOf).Any(tables.IsDamaged)))
        {
            Replace(Wanted());
        }
        else if (_written is not null)
        {
            EnsureLink();
        }

        Update();
        if (isFirst && _written is null)
        {
            Remove();
        }
    }

    public void Remove()
    {
        _written = null;
        Array.ForEach(Families, ipv6 => tables.Delete(TableOf(ipv6)));
        link.Delete();
        conditions.Replace(Topic, []);
    }

    private HashSet<GuardedPort> Wanted() => [.. _byOwner.Values.SelectMany(ports => ports)];

    /// <summary>Written tables stay when the firewall stops, so that no port is open for a moment when it starts again.</summary>
    private void Update()
    {
        _hasFailed = true; // until the kernel has accepted
        if (_written is not null)
        {
            Change(_written, Wanted());
        }
        else if (_inside is not null && _byOwner.Count > 0 && others.FilterInput())
        {
            Replace(Wanted());
        }

        _hasFailed = false;
    }

    private void Change(HashSet<GuardedPort> before, HashSet<GuardedPort> now)
    {
        try
        {
            foreach (var ipv6 in before.SetEquals(now) ? [] : Families)
            {
                tables.Change(Elements(BatchOf(ipv6), ipv6, before.Except(now), now.Except(before)), "change the guarded ports");
            }

            _written = now;
        }
        catch (NetlinkException error) when (error.IsMissing)
        {
            Replace(now); // another program has just removed the table
        }
    }

    private void Replace(HashSet<GuardedPort> ports)
    {
        _written = null;
        EnsureLink();
        Array.ForEach(Families, ipv6 => Replace(ports, ipv6));
        _written = ports;
    }

    /// <summary>Without its module, the gate still closes the ports, and all other rules of the node keep working.</summary>
    private void Replace(HashSet<GuardedPort> ports, bool ipv6)
    {
        const string what = "lead published ports through the host's firewall";
        var module = ipv6 ? "nft_dup_ipv6" : "nft_dup_ipv4";
        try
        {
            tables.Replace(Elements(Rules(ipv6, admits: true), ipv6, [], ports), what);
            conditions.Clear(Topic, module);
        }
        catch (NetlinkException error) when (error.IsMissing)
        {
            tables.Replace(Elements(Rules(ipv6, admits: false), ipv6, [], ports), what);
            Report(module, $"the kernel lacks {module}", "install a kernel with that module");
        }
    }

    private void EnsureLink()
    {
        try
        {
            link.Ensure();
            conditions.Clear(Topic, "link");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Report("link", error.Message, "remove the cause; the node keeps trying");
        }
    }

    private void Report(string subject, string cause, string remedy) =>
        conditions.Raise(
            Condition.Failure(Topic, subject, $"new published ports stay closed even if the firewall allows them: {cause}", remedy)
        );

    private RuleBatch Rules(bool ipv6, bool admits)
    {
        var (family, destination, bytes, type) = ipv6 ? (FamilyInet6, 24, 16, SetShape.Address6) : (FamilyInet, 16, 4, SetShape.Address);
        var port = SetShape.Pair(SetShape.Protocol, SetShape.Port);
        var portAt = SetShape.Pair(SetShape.Pair(type, SetShape.Protocol), SetShape.Port);
        var batch = BatchOf(ipv6)
            .Recreate()
            .Set(Ports, new SetShape(port, 2 * sizeof(int)), 1)
            .Set(PortsAt, new SetShape(portAt, bytes + (2 * sizeof(int))), 2)
            .Chain(Hold, "nat", HookPreRouting, ChainOrder.HoldGuarded)
            .Chain(Admit, "filter", HookLocalIn, ChainOrder.Last)
            .Rule(Admit, rule => rule.IsKnown().Accept());
        foreach (var name in (string[])["lo", link.Return, .. _inside!])
        {
            batch.Rule(Hold, rule => rule.IsFromLink(name).Accept()).Rule(Admit, rule => rule.IsFromLink(name).Accept());
        }

        Func<RuleExpressions, RuleExpressions>[] matches =
        [
            rule => rule.LoadPort().IsIn(Ports, Key),
            rule => rule.Load(NetworkHeader, destination, bytes, Key).LoadPort(Key + (bytes / sizeof(int))).IsIn(PortsAt, Key),
        ];
        foreach (var isGuarded in matches)
        {
            // The first translation of a connection is its only one, even if it changes nothing.
            batch.Rule(Hold, rule => isGuarded(rule).IsToLocalAddress().Load(NetworkHeader, destination, bytes).TranslateAddress(family));
            if (admits)
            {
                batch.Rule(Admit, rule => isGuarded(rule).IsToLocalAddress().SendCopyVia(link.NextHop(ipv6)).Drop());
            }
        }

        return batch;
    }

    private static RuleBatch Elements(RuleBatch batch, bool ipv6, IEnumerable<GuardedPort> removed, IEnumerable<GuardedPort> added)
    {
        foreach (var set in removed.Where(port => port.IPv6 == ipv6).GroupBy(SetOf, ElementOf))
        {
            batch.Delete(set.Key, set);
        }

        foreach (var set in added.Where(port => port.IPv6 == ipv6).GroupBy(SetOf, ElementOf))
        {
            batch.Add(set.Key, set);
        }

        return batch;
    }

    private static string SetOf(GuardedPort port) => port.Address is null ? Ports : PortsAt;

    private static SetElement ElementOf(GuardedPort port) =>
        new([.. port.Address?.GetAddressBytes() ?? [], .. PortKey.Of(port.Protocol, port.Number)]);

    /// <summary>The family inet cannot send a copy of a packet, so each family has a table.</summary>
    private TableId TableOf(bool ipv6) => new(ipv6 ? FamilyInet6 : FamilyInet, HostTables.NameOf(HostTables.OfGate, bridge));

    private RuleBatch BatchOf(bool ipv6) => new(TableOf(ipv6).Family, TableOf(ipv6).Name);
}
