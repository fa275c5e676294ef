using System.Net;
using Swarm.Model;
using Swarm.Networking.Ipam;
using Swarm.Networking.Nftables;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Overlay;

/// <summary>
/// Builds the rules that translate virtual IPs of services inside a container's namespace. One map leads from a virtual
/// IP to a chain that draws a random number; another leads from virtual IP and number to a backend. A change therefore
/// consists of a few elements, the same for every container of a network. Only the first packet of a connection is
/// looked up, so open connections keep a backend that has left the map. Connections to a virtual IP without backends
/// are refused at once.
/// </summary>
internal static class ServiceRules
{
    private const string Table = "swarm_services",
        Output = "output",
        PreRouting = "prerouting",
        Refuse = "refuse";
    private const byte Tcp = 6;

    private static readonly Family[] Families = [new(FamilyInet, 16, 4, ""), new(FamilyInet6, 24, 16, "6")];

    /// <param name="Offset">Offset of the destination address in the packet's header.</param>
    private sealed record Family(byte Number, int Offset, int Bytes, string Suffix)
    {
        public string Addresses => "addresses" + Suffix;

        public string Backends => "backends" + Suffix;

        public string Empty => "empty" + Suffix;

        public string Choose(int count) => $"choose{Suffix}_{count}";
    }

    /// <summary>Replaces the whole table.</summary>
    public static RuleBatch Whole(IEnumerable<NetworkTable> tables)
    {
        var batch = new RuleBatch(FamilyInetTables, Table)
            .Recreate()
            .Chain(Output, "nat", HookLocalOut, PriorityNatDestination)
            .Chain(PreRouting, "nat", HookPreRouting, PriorityNatDestination)
            .Chain(Refuse, "filter", HookLocalOut, PriorityFilter);
        var number = 0;
        foreach (var family in Families)
        {
            var type = family.Number == FamilyInet ? SetShape.Address : SetShape.Address6;
            batch
                .Set(family.Addresses, new SetShape(type, family.Bytes, SetValue.Verdict), ++number)
                .Set(
                    family.Backends,
                    new SetShape(SetShape.Pair(type, SetShape.Integer), family.Bytes + sizeof(int), SetValue.Bytes, type, family.Bytes),
                    ++number
                )
                .Set(family.Empty, new SetShape(type, family.Bytes), ++number);
            foreach (var chain in (ReadOnlySpan<string>)[Output, PreRouting])
            {
                batch.Rule(chain, rule => Destination(rule, family).GotoByMap(family.Addresses));
            }

            batch
                .Rule(Refuse, rule => Destination(rule, family).IsIn(family.Empty).IsProtocol(Tcp).Reset())
                .Rule(Refuse, rule => Destination(rule, family).IsIn(family.Empty).Unreachable());
        }

        foreach (var table in tables)
        {
            Change(batch, null, table);
        }

        return batch;
    }

    /// <summary>Changes the rules from one table of a network to another. `null` stands for no table.</summary>
    public static RuleBatch Change(NetworkTable? before, NetworkTable? after)
    {
        var batch = new RuleBatch(FamilyInetTables, Table);
        Change(batch, before, after);
        return batch;
    }

    /// <summary>
    /// Returns a line for each difference between the rules in the calling thread's namespace and the tables.
    /// </summary>
    public static IReadOnlyList<string> Faults(IReadOnlyList<NetworkTable> tables)
    {
        var all = tables.SelectMany(TableServices.BackendsByVirtualIp).ToList();
        var faults = new List<string>();
        foreach (var family in Families)
        {
            var own = all.Where(pair => pair.Key.IsIPv6() == (family.Number == FamilyInet6)).ToList();
            Compare(family.Addresses, own.Count(pair => pair.Value.Length > 0));
            Compare(family.Empty, own.Count(pair => pair.Value.Length == 0));
            Compare(family.Backends, own.Sum(pair => pair.Value.Length));
        }

        return faults;

        void Compare(string set, int wanted)
        {
            var present = SetCount.Of(Table, set);
            if (present != wanted)
            {
                faults.Add(
                    $"service rules, {set}: {(present is null ? "no" : $"{present}")} elements in the kernel, {wanted} in the table"
                );
            }
        }
    }

    private static void Change(RuleBatch batch, NetworkTable? before, NetworkTable? after)
    {
        var (old, current) = (TableServices.BackendsByVirtualIp(before), TableServices.BackendsByVirtualIp(after));
        foreach (var family in Families)
        {
            var changed = old
                .Keys.Union(current.Keys)
                .Where(address => address.IsIPv6() == (family.Number == FamilyInet6))
                .Select(address => (Address: address, Was: old.GetValueOrDefault(address), Now: current.GetValueOrDefault(address)))
                .Where(change => change.Was is null || change.Now is null || !change.Was.SequenceEqual(change.Now))
                .ToList();
            Change(batch, family, changed);
        }
    }

    private static void Change(RuleBatch batch, Family family, List<(IPAddress Address, IPAddress[]? Was, IPAddress[]? Now)> changed)
    {
        var removed = changed.Where(change => change.Was is not null && change.Was.Length != change.Now?.Length).ToList();
        var added = changed.Where(change => change.Now is not null && change.Now.Length != change.Was?.Length).ToList();
        batch
            .Delete(
                family.Addresses,
                removed.Where(change => change.Was!.Length > 0).Select(change => new SetElement(change.Address.GetAddressBytes()))
            )
            .Delete(
                family.Empty,
                removed.Where(change => change.Was!.Length == 0).Select(change => new SetElement(change.Address.GetAddressBytes()))
            )
            .Delete(
                family.Backends,
                changed
                    .SelectMany(change => Different(change.Address, change.Was, change.Now))
                    .Select(element => element with { Value = null })
            )
            .Add(family.Backends, changed.SelectMany(change => Different(change.Address, change.Now, change.Was)));
        foreach (var count in added.Select(change => change.Now!.Length).Where(count => count > 0).Distinct())
        {
            var chain = family.Choose(count);
            batch
                .Chain(chain)
                .Flush(chain)
                .Rule(chain, rule =>
                    rule.Load(NetworkHeader, family.Offset, family.Bytes, RuleExpressions.FirstWord)
                        .Random(count, RuleExpressions.FirstWord + (family.Bytes / sizeof(int)))
                        .Map(family.Backends, RuleExpressions.FirstWord)
                        .TranslateAddress(family.Number)
                );
        }

        batch
            .Add(
                family.Addresses,
                added
                    .Where(change => change.Now!.Length > 0)
                    .Select(change => new SetElement(change.Address.GetAddressBytes(), Chain: family.Choose(change.Now!.Length)))
            )
            .Add(
                family.Empty,
                added.Where(change => change.Now!.Length == 0).Select(change => new SetElement(change.Address.GetAddressBytes()))
            );
    }

    /// <summary>
    /// Returns the backends of <paramref name="these"/> that <paramref name="others"/> does not have at the same
    /// position.
    /// </summary>
    private static IEnumerable<SetElement> Different(IPAddress address, IPAddress[]? these, IPAddress[]? others) =>
        (these ?? [])
            .Select((backend, number) => (Backend: backend, Number: number))
            .Where(pair => others is null || pair.Number >= others.Length || !others[pair.Number].Equals(pair.Backend))
            .Select(pair => new SetElement(
                [.. address.GetAddressBytes(), .. BitConverter.GetBytes(pair.Number)],
                pair.Backend.GetAddressBytes()
            ));

    private static RuleExpressions Destination(RuleExpressions rule, Family family) =>
        rule.IsFamily(family.Number).Load(NetworkHeader, family.Offset, family.Bytes);
}
