using System.Net;
using System.Net.Sockets;
using Swarm.Model;
using Swarm.Networking.Ipam;
using Swarm.Networking.Nftables;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Overlay;

/// <summary>
/// Drops the VXLAN packets of this node's networks that do not come from a node, because VXLAN authenticates nothing. It leaves other
/// identifiers alone, since another program may use the same port. Owned by one loop.
/// </summary>
/// <param name="bridge">The default bridge, which tells the daemons of a namespace apart.</param>
internal sealed class MemberFilter(HostTables tables, string bridge)
{
    private const string Input = "input",
        Forward = "forward";

    /// <summary>Offset from the header of UDP, which that of VXLAN follows (RFC 7348, section 5).</summary>
    private const int Identifier = 12;

    private static readonly Family[] Families =
    [
        new(FamilyInet, "members", SetShape.Address, Source: 12, Bytes: 4),
        new(FamilyInet6, "members6", SetShape.Address6, Source: 8, Bytes: 16),
    ];

    private readonly TableId _table = new(FamilyInetTables, HostTables.NameOf(HostTables.OfMembers, bridge));
    private Scope? _written;

    /// <param name="Source">Offset of the address in the packet's header. The destination follows it.</param>
    private sealed record Family(byte Number, string Set, int Type, int Source, int Bytes);

    private sealed record Scope(int Port, HashSet<int> Identifiers, HashSet<string> Members);

    /// <summary>Makes the rules match the tables. Call it before the links of a new network are created.</summary>
    public void Follow(IEnumerable<NetworkTable> networks)
    {
        var overlays = networks.Where(table => !table.Network.IsNodeLocal).ToList();
        var wanted = new Scope(
            overlays.FirstOrDefault()?.DataPathPort ?? 0,
            [.. overlays.Select(table => table.Network.Vni)],
            [.. overlays.SelectMany(table => table.Peers.Values).Select(peer => peer.Underlay).Where(address => address.Length > 0)]
        );
        var isCurrent =
            _written?.Port == wanted.Port
            && _written.Identifiers.SetEquals(wanted.Identifiers)
            && _written.Members.SetEquals(wanted.Members);
        if (!isCurrent)
        {
            Write(wanted);
        }
    }

    public void Repair()
    {
        if (_written is not null && tables.IsDamaged(_table))
        {
            Write(_written);
        }
    }

    private void Write(Scope scope)
    {
        if (scope.Identifiers.Count == 0)
        {
            tables.Delete(_table);
        }
        else
        {
            tables.Replace(Rules(scope), "limit the data path to the cluster's nodes");
        }

        _written = scope;
    }

    private RuleBatch Rules(Scope scope)
    {
        var batch = new RuleBatch(_table.Family, _table.Name).Recreate();
        var members = scope.Members.Select(IPAddress.Parse).Distinct().ToLookup(address => address.IsIPv6() ? FamilyInet6 : FamilyInet);
        foreach (var (index, family) in Families.Index())
        {
            batch
                .Set(family.Set, new SetShape(family.Type, family.Bytes), index + 1)
                .Add(family.Set, members[family.Number].Select(address => new SetElement(address.GetAddressBytes())));
        }

        // The packets of this node's containers are forwarded, and would reach another node with this one's address.
        foreach (var (chain, hook) in ((string, int)[])[(Input, HookLocalIn), (Forward, HookForward)])
        {
            batch
                .Chain(chain, "filter", hook, PriorityFilter)
                .Rule(chain, rule => rule.Meta(MetaProtocol).Is([(byte)ProtocolType.Udp], not: true).Accept())
                .Rule(chain, rule =>
                    IsUdp(rule).Load(TransportHeader, PortKey.DestinationPort, 2).Is(PortKey.Word(scope.Port)[..2], not: true).Accept()
                );
            foreach (var family in Families)
            {
                batch.Rule(chain, rule => LoadAddress(rule, family, family.Source).IsIn(family.Set).Accept());
                if (chain == Forward)
                {
                    batch.Rule(chain, rule =>
                        LoadAddress(rule, family, family.Source + family.Bytes).IsNotIn(family.Set, RuleExpressions.First).Accept()
                    );
                }
            }

            foreach (var number in scope.Identifiers.Order())
            {
                byte[] identifier = [(byte)(number >> 16), (byte)(number >> 8), (byte)number];
                batch.Rule(chain, rule => rule.Load(TransportHeader, Identifier, identifier.Length).Is(identifier).Drop());
            }
        }

        return batch;
    }

    private static RuleExpressions IsUdp(RuleExpressions rule) => rule.IsProtocol((byte)ProtocolType.Udp);

    private static RuleExpressions LoadAddress(RuleExpressions rule, Family family, int offset) =>
        rule.IsFamily(family.Number).Load(NetworkHeader, offset, family.Bytes);
}
