using System.Net;
using Swarm.Networking.Nftables;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Overlay;

/// <summary>
/// Builds the rules that send connections to published ports to a backend on any node. The backend sees the client's
/// own address, and its own rules return the answers to this node. The whole table, and each change, is one transaction of
/// netlink messages.
/// </summary>
/// <param name="bridge">The default bridge, which tells the daemons of a namespace apart.</param>
/// <param name="link">The host's end of the veth to the ingress network's bridge.</param>
internal sealed class IngressRules(string bridge, string link)
{
    private const int Word = 4;

    private readonly HashSet<(bool IPv6, int Count)> _choices = [];

    /// <summary>Marks packets to backends, which are routed by <see cref="RoutingTable"/>.</summary>
    public int Mark => 0x10000000 | ((int)(Hash() & 0xff) << 20);

    public static int Mask => 0x1ff00000;

    /// <summary>Number of the routing table, unlikely to be used by another program.</summary>
    public int RoutingTable => 0x53570000 | (int)(Hash() & 0xffff);

    public TableId Table { get; } = new(FamilyInetTables, HostTables.NameOf(HostTables.OfIngress, bridge));

    /// <summary>Replaces the whole table.</summary>
    /// <param name="localSubnets">Subnets of this node's own networks. Clients there are masqueraded.</param>
    public RuleBatch Whole(IReadOnlyDictionary<IngressPort, IngressTarget> ports, int mtu, IReadOnlyCollection<IPNetwork> localSubnets)
    {
        _choices.Clear();
        var batch = new RuleBatch(Table.Family, Table.Name).Recreate();
        var port = SetShape.Pair(SetShape.Protocol, SetShape.Port);
        var number = 0;
        foreach (var (suffix, address, bytes) in ((string, int, int)[])[("", SetShape.Address, 4), ("6", SetShape.Address6, 16)])
        {
            var backends = new SetShape(
                SetShape.Pair(port, SetShape.Priority),
                3 * Word,
                SetValue.Bytes,
                SetShape.Pair(address, SetShape.Port),
                bytes + Word
            );
            batch
                .Set("ports" + suffix, new SetShape(port, 2 * Word, SetValue.Verdict), ++number)
                .Set("backends" + suffix, backends, ++number)
                .Set("published" + suffix, new SetShape(port, 2 * Word), ++number)
                .Set("empty" + suffix, new SetShape(port, 2 * Word), ++number);
        }

        var chains = new IngressChains(batch, link, Mark, Mask);
        chains.Add(mtu, localSubnets);
        chains.AddLimits([.. ports.Where(pair => pair.Value.Clients is not null)], number);
        return Change(batch, new Dictionary<IngressPort, IngressTarget>(), ports);
    }

    /// <summary>Returns whether ports differ in who may reach them, which only <see cref="Whole"/> writes.</summary>
    public static bool DifferInLimits(
        IReadOnlyDictionary<IngressPort, IngressTarget> before,
        IReadOnlyDictionary<IngressPort, IngressTarget> after
    ) => before.Keys.Union(after.Keys).Any(port => before.GetValueOrDefault(port)?.Clients != after.GetValueOrDefault(port)?.Clients);

    /// <summary>Changes only the elements that differ.</summary>
    public RuleBatch Change(
        IReadOnlyDictionary<IngressPort, IngressTarget> before,
        IReadOnlyDictionary<IngressPort, IngressTarget> after
    ) => Change(new RuleBatch(Table.Family, Table.Name), before, after);

    private RuleBatch Change(
        RuleBatch batch,
        IReadOnlyDictionary<IngressPort, IngressTarget> before,
        IReadOnlyDictionary<IngressPort, IngressTarget> after
    )
    {
        foreach (var ipv6 in (ReadOnlySpan<bool>)[false, true])
        {
            var changed = before
                .Keys.Union(after.Keys)
                .Where(port => port.IPv6 == ipv6)
                .Select(port => (Port: port, Was: before.GetValueOrDefault(port), Now: after.GetValueOrDefault(port)))
                .Where(change => !Equals(change.Was, change.Now))
                .ToList();
            var removed = changed
                .Where(change => change.Was is not null && change.Was.Backends.Length != change.Now?.Backends.Length)
                .ToList();
            var added = changed
                .Where(change => change.Now is not null && change.Now.Backends.Length != change.Was?.Backends.Length)
                .ToList();
            var suffix = Suffix(ipv6);
            batch
                .Delete(
                    "published" + suffix,
                    changed.Where(change => change.Now is null).Select(change => new SetElement(Key(change.Port)))
                )
                .Delete(
                    "ports" + suffix,
                    removed.Where(change => change.Was!.Backends.Length > 0).Select(change => new SetElement(Key(change.Port)))
                )
                .Delete(
                    "empty" + suffix,
                    removed.Where(change => change.Was!.Backends.Length == 0).Select(change => new SetElement(Key(change.Port)))
                )
                .Delete(
                    "backends" + suffix,
                    changed
                        .SelectMany(change => Different(change.Port, change.Was, change.Now))
                        .Select(element => element with { Value = null })
                )
                .Add("backends" + suffix, changed.SelectMany(change => Different(change.Port, change.Now, change.Was)));
            foreach (
                var count in added
                    .Select(change => change.Now!.Backends.Length)
                    .Where(count => count > 0 && _choices.Add((ipv6, count)))
                    .ToList()
            )
            {
                Choose(batch, ipv6, count);
            }

            batch
                .Add(
                    "ports" + suffix,
                    added
                        .Where(change => change.Now!.Backends.Length > 0)
                        .Select(change => new SetElement(Key(change.Port), Chain: Choice(ipv6, change.Now!.Backends.Length)))
                )
                .Add(
                    "empty" + suffix,
                    added.Where(change => change.Now!.Backends.Length == 0).Select(change => new SetElement(Key(change.Port)))
                )
                .Add("published" + suffix, changed.Where(change => change.Was is null).Select(change => new SetElement(Key(change.Port))));
        }

        return batch;
    }

    /// <summary>
    /// nft cannot load a random number as part of a key, so a saved ruleset would fail. The number therefore passes through the packet's
    /// priority, which the kernel resets when the packet enters the overlay's namespace.
    /// </summary>
    private static void Choose(RuleBatch batch, bool ipv6, int count) =>
        batch
            .Chain(Choice(ipv6, count))
            .Rule(Choice(ipv6, count), rule =>
                rule.Random(count, RuleExpressions.First)
                    .SetMeta(MetaPriority)
                    .LoadPort()
                    .Meta(MetaPriority, RuleExpressions.FirstWord + 2)
                    .Map("backends" + Suffix(ipv6), RuleExpressions.FirstWord)
                    .TranslateAddress(ipv6 ? FamilyInet6 : FamilyInet, RuleExpressions.FirstWord + (ipv6 ? 4 : 1))
            );

    /// <summary>
    /// Returns the backends of <paramref name="these"/> that <paramref name="others"/> does not have at the same
    /// position.
    /// </summary>
    private static IEnumerable<SetElement> Different(IngressPort port, IngressTarget? these, IngressTarget? others) =>
        (these?.Backends ?? [])
            .Select((backend, number) => (Backend: backend, Number: number))
            .Where(pair =>
                others is null
                || these!.Port != others.Port
                || pair.Number >= others.Backends.Length
                || !others.Backends[pair.Number].Equals(pair.Backend)
            )
            .Select(pair => new SetElement(
                [.. Key(port), .. BitConverter.GetBytes(pair.Number)],
                [.. pair.Backend.GetAddressBytes(), .. PortKey.Word(these!.Port)]
            ));

    public static byte[] Key(IngressPort port) => PortKey.Of(port.Protocol, port.Number);

    private static string Choice(bool ipv6, int count) => $"choose{Suffix(ipv6)}_{count}";

    private static string Suffix(bool ipv6) => ipv6 ? "6" : "";

    // FNV-1a: the same after a restart.
    private uint Hash() => bridge.Aggregate(2166136261u, (hash, letter) => unchecked((hash ^ letter) * 16777619u));
}
