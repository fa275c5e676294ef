using Swarm.Linux;
using Swarm.Networking.Nftables;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Firewalls;

/// <summary>
/// Turns forwarding on, and keeps a host that did not forward before from routing for its neighbours. The containers and virtual
/// machines of other programs keep working: they may leave their bridge, and be reached by a translation. Owned by one loop.
/// </summary>
/// <param name="folder">Has a file for each family that the daemon has turned on. Like the setting, it ends with a reboot.</param>
/// <param name="drops">False if the owner filters forwarded packets.</param>
internal sealed class Forwarding(NetworkNamespace host, HostTables tables, string bridge, string folder, bool drops)
{
    private const string Chain = "transit",
        Bridge = "bridge";

    private static readonly Family IPv4 = new(FamilyInet, "net/ipv4/ip_forward", "forwards-ipv4"),
        IPv6 = new(FamilyInet6, "net/ipv6/conf/all/forwarding", "forwards-ipv6");

    private readonly TableId _table = new(FamilyInetTables, HostTables.NameOf(HostTables.OfTransit, bridge));
    private IReadOnlyList<string>? _links;
    private IReadOnlyList<string> _uplinks = [];

    private sealed record Family(byte Number, string Setting, string File);

    public bool IsOff => host.Run(() => Sysctl.Get(IPv4.Setting)) == "0";

    public void TurnOn(bool ipv6)
    {
        var family = ipv6 ? IPv6 : IPv4;
        if (host.Run(() => Sysctl.Get(family.Setting)) != "0")
        {
            return;
        }

        Directory.CreateDirectory(folder);
        File.Create(PathOf(family)).Dispose();
        Write(_links ?? []);
        host.Run(() => Sysctl.Set(family.Setting, "1"));
    }

    /// <summary>Leaves the packets from and to these links to the rules of their networks, and restores the table.</summary>
    /// <param name="uplinks">The bridges that lead to other machines.</param>
    public void Follow(IReadOnlyList<string> links, IReadOnlyList<string> uplinks)
    {
        var isCurrent = _links?.SequenceEqual(links) == true && _uplinks.SequenceEqual(uplinks);
        _uplinks = uplinks;
        if (!isCurrent || tables.IsDamaged(_table))
        {
            Write(links);
        }
    }

    /// <summary>Forwarding stays on, because other programs may have come to rely on it.</summary>
    public void Remove()
    {
        tables.Delete(_table);
        Guarded().ForEach(family => File.Delete(PathOf(family)));
    }

    private string PathOf(Family family) => Path.Combine(folder, family.File);

    private List<Family> Guarded() => [.. ((Family[])[IPv4, IPv6]).Where(family => File.Exists(PathOf(family)))];

    private void Write(IReadOnlyList<string> links)
    {
        if (drops && Guarded() is [_, ..] guarded)
        {
            tables.Replace(Rules(guarded, links), "limit what the host forwards");
        }
        else
        {
            tables.Delete(_table);
        }

        _links = links;
    }

    private RuleBatch Rules(List<Family> guarded, IReadOnlyList<string> links)
    {
        var batch = new RuleBatch(_table.Family, _table.Name)
            .Recreate()
            .Chain(Chain, "filter", HookForward, PriorityFilter)
            .Rule(Chain, rule => rule.IsKnown().Accept())
            .Rule(Chain, rule => rule.IsTranslated().Accept());
        foreach (var link in links)
        {
            batch.Rule(Chain, rule => rule.IsFromLink(link).Accept()).Rule(Chain, rule => rule.IsToLink(link).Accept());
        }

        // With br_netfilter, frames between two ports of a bridge pass this hook too.
        foreach (var (uplink, family) in _uplinks.SelectMany(_ => guarded, ValueTuple.Create))
        {
            batch.Rule(Chain, rule => rule.IsFamily(family.Number).IsFromLink(uplink).IsToLink(uplink, not: true).Drop());
        }

        batch.Rule(Chain, rule => rule.IsFromKind(Bridge).Accept());
        foreach (var family in guarded)
        {
            batch.Rule(Chain, rule => rule.IsFamily(family.Number).Drop());
        }

        return batch;
    }
}
