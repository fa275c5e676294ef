using System.Net;
using Swarm.Networking.Ipam;
using Swarm.Networking.Nftables;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Overlay;

/// <summary>Adds the chains and rules of <see cref="IngressRules"/> that do not depend on backends. Its sets must exist.</summary>
/// <param name="link">The host's end of the veth to the ingress network's bridge.</param>
/// <param name="mark">Mark of the packets to backends. It changes only the bits of <paramref name="mask"/>.</param>
internal sealed class IngressChains(RuleBatch batch, string link, int mark, int mask)
{
    private const int Port = RuleExpressions.FirstWord;
    private const byte Tcp = 6,
        Udp = 17;

    private static readonly Family IPv4 = new(FamilyInet, "", Source: 12, Destination: 16, Headers: 40),
        IPv6 = new(FamilyInet6, "6", Source: 8, Destination: 24, Headers: 60);

    private static readonly IPNetwork Loopback = IPNetwork.Parse("127.0.0.0/8");

    /// <param name="Source">Offset of the address in the packet's header.</param>
    /// <param name="Headers">Bytes of the headers of IP and TCP.</param>
    private sealed record Family(byte Number, string Suffix, int Source, int Destination, int Headers);

    /// <param name="localSubnets">Subnets of this node's own networks. Clients there are masqueraded.</param>
    public void Add(int mtu, IEnumerable<IPNetwork> localSubnets)
    {
        batch
            .Chain("arrive", "filter", HookPreRouting, ChainOrder.BeforeMangle)
            .Chain("depart", "route", HookLocalOut, ChainOrder.BeforeTranslation)
            .Chain("prerouting", "nat", HookPreRouting, ChainOrder.TranslateDestination)
            .Chain("output", "nat", HookLocalOut, ChainOrder.TranslateDestination)
            .Chain("postrouting", "nat", HookPostRouting, ChainOrder.TranslateSource)
            .Chain("leave", "filter", HookPostRouting, PriorityMangle)
            .Chain("forward", "filter", HookForward, PriorityFilter)
            .Chain("input", "filter", HookLocalIn, ChainOrder.BeforeFilter)
            .Chain("steer", "filter", HookPreRouting, ChainOrder.Last)
            .Chain("steer_own", "route", HookLocalOut, ChainOrder.Last);

        // All of the node's traffic passes these chains, so their first rule accepts the packets that no later rule would match.
        batch
            .Rule("arrive", rule => rule.IsFromLink(link, not: true).Accept())
            .Rule("leave", rule => rule.IsToLink(link, not: true).Accept())
            .Rule("forward", rule => rule.IsKnown().Accept());

        // Packets from the network get the mark, too: the reverse path checks of firewalls and of the kernel must use the same table.
        batch.Rule("arrive", rule => SetMark(rule)).Rule("steer", rule => SetMark(rule.IsFromLink(link)));
        AddSteering("steer");
        AddSteering("steer_own");
        AddPorts(IPv4, mtu);
        AddPorts(IPv6, mtu);
        batch.Rule("arrive", rule => rule.IsFamily(FamilyInet).IsInSubnet(IPv4.Destination, Loopback).Drop());
        foreach (var subnet in localSubnets.Prepend(Loopback))
        {
            var family = subnet.IsIPv6() ? IPv6 : IPv4;
            batch.Rule("postrouting", rule => rule.IsToLink(link).IsFamily(family.Number).IsInSubnet(family.Source, subnet).Masquerade());
        }

        batch
            .Rule("forward", rule => rule.IsToLink(link).IsNew().IsTranslated(not: true).Drop())
            .Rule("forward", rule => rule.IsFromLink(link).IsNew().Drop())
            .Rule("input", rule => rule.IsFromLink(link).IsNew().Drop());
    }

    /// <summary>
    /// Drops the packets of other clients to limited ports, and resets the connections that they had opened before. The node's own
    /// programs do not pass this hook.
    /// </summary>
    /// <param name="lastSet">The highest number of a set in the batch.</param>
    public void AddLimits(List<KeyValuePair<IngressPort, IngressTarget>> limited, int lastSet)
    {
        if (limited.Count == 0)
        {
            return;
        }

        batch.Chain("limits", "filter", HookPreRouting, ChainOrder.BeforeMangle);
        var shape = new SetShape(SetShape.Pair(SetShape.Protocol, SetShape.Port), 2 * sizeof(int), SetValue.Verdict);
        foreach (var family in (Family[])[IPv4, IPv6])
        {
            var map = "limited" + family.Suffix;
            batch.Set(map, shape, ++lastSet);
            var lists = limited.Where(pair => pair.Key.IPv6 == (family == IPv6)).GroupBy(pair => pair.Value.Clients);
            foreach (var (index, ports) in lists.Index())
            {
                var chain = $"allow{family.Suffix}_{index}";
                AddClients(chain, family, ports.First().Value.AllowedClients);
                batch.Add(map, ports.Select(port => new SetElement(IngressRules.Key(port.Key), Chain: chain)));
            }

            batch.Rule("limits", rule => IsToThisNode(rule, family).IsFromClient().LoadPort().GotoByMap(map, Port));
        }
    }

    private void AddClients(string chain, Family family, IPNetwork[] networks)
    {
        batch.Chain(chain);
        foreach (var network in networks.Where(network => network.IsIPv6() == (family == IPv6)))
        {
            batch.Rule(chain, rule => rule.IsFamily(family.Number).IsInSubnet(family.Source, network).Accept());
        }

        batch.Rule(chain, rule => rule.IsSyn(not: true).Reset()).Rule(chain, rule => rule.Drop());
    }

    private void AddPorts(Family family, int mtu)
    {
        // Both sides derive their segment size from their own links, which have a larger MTU.
        batch
            .Rule("arrive", rule => rule.IsFamily(family.Number).LimitSegmentSize(mtu - family.Headers))
            .Rule("leave", rule => rule.IsFamily(family.Number).LimitSegmentSize(mtu - family.Headers));
        foreach (var chain in (string[])["prerouting", "output"])
        {
            batch.Rule(chain, rule => IsToThisNode(rule, family).LoadPort().GotoByMap("ports" + family.Suffix, Port));
        }

        // The kernel looks for a route as soon as it has translated a packet of the node itself.
        batch.Rule("depart", rule => SetMark(IsToPortIn("published", OfFamily(rule).IsFromClient())));
        batch
            .Rule("input", rule => IsToPortIn("empty", OfFamily(rule).IsProtocol(Tcp)).Reset())
            .Rule("input", rule => IsToPortIn("empty", OfFamily(rule)).Unreachable());

        // These flows are claimed for clients whose task is gone. The socket that occupies the port would drop their packets.
        batch.Rule("input", rule => IsToPortIn("published", OfFamily(rule).IsProtocol(Tcp).IsFromClient(not: true)).Reset());

        RuleExpressions OfFamily(RuleExpressions rule) => rule.IsFamily(family.Number);

        // Each packet of the node passes these rules, so the costly lookup of its route comes last.
        RuleExpressions IsToPortIn(string set, RuleExpressions rule) =>
            IsToOwnAddress(rule.LoadPort().IsIn(set + family.Suffix, Port), family);
    }

    /// <summary>Marks the packets to backends at the last moment, because no bit of the mark is safe from other programs.</summary>
    private void AddSteering(string chain)
    {
        // A router's "fragmentation needed" must reach the task too, or its large packets are lost (RFC 1191).
        batch
            .Rule(chain, rule => rule.IsTranslated(not: true).Accept())
            .Rule(chain, rule => rule.IsFromClient(not: true).Accept())
            .Rule(chain, rule => SetMark(rule.IsRelated()).Accept());
        foreach (var (family, protocol) in ((Family[])[IPv4, IPv6]).SelectMany(_ => (byte[])[Tcp, Udp, PortKey.Sctp], ValueTuple.Create))
        {
            batch.Rule(chain, rule =>
                SetMark(rule.IsFamily(family.Number).IsProtocol(protocol).TrackCalledPort(Port).IsIn("published" + family.Suffix, Port))
                    .Accept()
            );
        }
    }

    private RuleExpressions SetMark(RuleExpressions rule) =>
        rule.Meta(MetaMark).And(BitConverter.GetBytes(~mask), BitConverter.GetBytes(mark)).SetMark();

    private static RuleExpressions IsToThisNode(RuleExpressions rule, Family family) =>
        IsToOwnAddress(rule.IsFamily(family.Number), family);

    /// <summary>Leaves out ::1, because the kernel routes no packet with this source to another link.</summary>
    private static RuleExpressions IsToOwnAddress(RuleExpressions rule, Family family)
    {
        if (family == IPv6)
        {
            var loopback = IPAddress.IPv6Loopback.GetAddressBytes();
            rule.Load(NetworkHeader, family.Destination, loopback.Length).Is(loopback, not: true);
        }

        return rule.IsToLocalAddress();
    }
}
