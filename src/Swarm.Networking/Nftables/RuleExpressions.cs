using System.Net;
using System.Text;
using Swarm.Networking.Netlink;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Nftables;

/// <summary>
/// Builds the expressions of a rule (linux/nf_tables.h), which load, compare and translate values in registers.
/// Register 1 has 16 bytes, which are also addressable as <see cref="FirstWord"/> and the three words after it. <see
/// cref="FirstWord"/> + 4 is the start of the next register.
/// </summary>
public sealed class RuleExpressions(NetlinkRequest rule)
{
    public const int First = 1,
        FirstWord = 8; // NFT_REG_1, NFT_REG32_00

    private const int Verdict = 0,
        LinkNameBytes = 16;

    /// <summary>Matches packets of a family.</summary>
    public RuleExpressions IsFamily(byte family) => Meta(MetaFamily).Is([family]);

    /// <summary>Matches packets of a transport protocol.</summary>
    public RuleExpressions IsProtocol(byte protocol) => Meta(MetaProtocol).Is([protocol]);

    /// <summary>Matches packets that arrived through a link.</summary>
    public RuleExpressions IsFromLink(string link, bool not = false) => Meta(MetaInputName).Is(LinkName(link), not);

    /// <summary>Matches packets that leave through a link.</summary>
    public RuleExpressions IsToLink(string link, bool not = false) => Meta(MetaOutputName).Is(LinkName(link), not);

    /// <summary>Matches packets that arrived through a kind of link, such as bridge.</summary>
    public RuleExpressions IsFromKind(string kind) => Meta(MetaInputKind).Is(LinkName(kind));

    /// <param name="offset">Offset of an address in the packet's header.</param>
    public RuleExpressions IsInSubnet(int offset, IPNetwork subnet, bool not = false)
    {
        var address = subnet.BaseAddress.GetAddressBytes();
        byte[] prefix = [.. address.Select((_, index) => (byte)(0xff00 >> Math.Clamp(subnet.PrefixLength - (8 * index), 0, 8)))];
        return Load(NetworkHeader, offset, address.Length).And(prefix).Is(address, not);
    }

    /// <summary>Matches packets whose destination is an address of this namespace.</summary>
    public RuleExpressions IsToLocalAddress() =>
        Add("fib", () =>
                rule.AddBigEndian(FibDestination, First).AddBigEndian(FibResult, FibAddressType).AddBigEndian(FibFlags, FibOfDestination)
            )
            .Is(BitConverter.GetBytes(RouteTypeLocal));

    /// <summary>Matches the first packet of a connection.</summary>
    public RuleExpressions IsNew() => HasBit(TrackState, TrackStateNew);

    /// <summary>Matches ICMP errors about a connection.</summary>
    public RuleExpressions IsRelated() => HasBit(TrackState, TrackStateRelated);

    /// <summary>Matches the packets of a connection that has been answered, and errors about one.</summary>
    public RuleExpressions IsKnown() => HasBit(TrackState, TrackStateEstablished | TrackStateRelated);

    /// <summary>Matches connections whose destination has been changed.</summary>
    public RuleExpressions IsTranslated(bool not = false) => HasBit(TrackStatus, TrackStatusTranslated, not);

    /// <summary>Matches the packets of a connection's client.</summary>
    public RuleExpressions IsFromClient(bool not = false) => Track(TrackOwnDirection).Is([0], not);

    /// <summary>
    /// Loads the protocol and the port that the client has called, as two words. nft 1.0.6 can read such a rule again only if it has
    /// matched one protocol before.
    /// </summary>
    public RuleExpressions TrackCalledPort(int register) =>
        Meta(MetaProtocol, register)
            .Add("ct", () =>
                rule.AddBigEndian(TrackDestination, register + 1).AddBigEndian(TrackKey, TrackDestinationPort).Add(TrackDirection, [0])
            );

    /// <summary>Loads metadata of the packet into a register.</summary>
    public RuleExpressions Meta(int key, int register = First) =>
        Add("meta", () => rule.AddBigEndian(MetaRegister, register).AddBigEndian(MetaKey, key));

    /// <summary>Sets the packet's mark to the first register.</summary>
    public RuleExpressions SetMark() => SetMeta(MetaMark);

    /// <summary>Sets metadata of the packet to the first register.</summary>
    public RuleExpressions SetMeta(int key) => Add("meta", () => rule.AddBigEndian(MetaKey, key).AddBigEndian(MetaSource, First));

    /// <summary>Sends an unchanged copy of the packet along the route to an address.</summary>
    public RuleExpressions SendCopyVia(IPAddress nextHop) =>
        Immediate(nextHop.GetAddressBytes()).Add("dup", () => rule.AddBigEndian(CopyAddress, First));

    /// <summary>Matches TCP packets that open a connection.</summary>
    public RuleExpressions IsSyn(bool not = false)
    {
        const byte tcp = 6,
            flagsOffset = 13,
            syn = 2;
        return IsProtocol(tcp).Load(TransportHeader, flagsOffset, 1).And([syn]).Is([0], !not);
    }

    /// <summary>Loads bytes of a header into a register.</summary>
    public RuleExpressions Load(int header, int offset, int length, int register = First) =>
        Add("payload", () =>
            rule.AddBigEndian(PayloadRegister, register)
                .AddBigEndian(PayloadBase, header)
                .AddBigEndian(PayloadOffset, offset)
                .AddBigEndian(PayloadLength, length)
        );

    /// <summary>Matches if the first register has this value.</summary>
    public RuleExpressions Is(byte[] value, bool not = false) =>
        Add("cmp", () =>
            rule.AddBigEndian(CompareRegister, First)
                .AddBigEndian(CompareOperation, not ? 1 : 0)
                .Nest(CompareData | NestedBit)
                .Add(DataValue, value)
                .End()
        );

    /// <summary>Masks the first register.</summary>
    /// <param name="flipped">Bits to invert afterwards.</param>
    public RuleExpressions And(byte[] mask, byte[]? flipped = null) =>
        Add("bitwise", () =>
            rule.AddBigEndian(BitwiseSource, First)
                .AddBigEndian(BitwiseDestination, First)
                .AddBigEndian(BitwiseLength, mask.Length)
                .Nest(BitwiseMask | NestedBit)
                .Add(DataValue, mask)
                .End()
                .Nest(BitwiseXor | NestedBit)
                .Add(DataValue, flipped ?? new byte[mask.Length])
                .End()
        );

    /// <summary>Loads a constant into the first register.</summary>
    public RuleExpressions Immediate(byte[] value) =>
        Add("immediate", () => rule.AddBigEndian(ImmediateRegister, First).Nest(ImmediateData | NestedBit).Add(DataValue, value).End());

    /// <summary>Matches if a register is in the set.</summary>
    public RuleExpressions IsIn(string set, int register = First) =>
        Add("lookup", () => rule.Add(LookupSet, set).AddBigEndian(LookupSource, register));

    /// <summary>Matches if a register is not in the set.</summary>
    public RuleExpressions IsNotIn(string set, int register) =>
        Add("lookup", () => rule.Add(LookupSet, set).AddBigEndian(LookupSource, register).AddBigEndian(LookupFlags, LookupInverted));

    /// <summary>Looks up a register in a map and loads the result into the first register.</summary>
    public RuleExpressions Map(string map, int register = First) =>
        Add("lookup", () => rule.Add(LookupSet, map).AddBigEndian(LookupSource, register).AddBigEndian(LookupDestination, First));

    /// <summary>Continues at the chain that the map has for a register.</summary>
    public RuleExpressions GotoByMap(string map, int register = First) =>
        Add("lookup", () => rule.Add(LookupSet, map).AddBigEndian(LookupSource, register).AddBigEndian(LookupDestination, Verdict));

    /// <summary>Loads a random number below <paramref name="modulus"/>: four bytes in the machine's order.</summary>
    public RuleExpressions Random(int modulus, int register) =>
        Add("numgen", () =>
            rule.AddBigEndian(NumberDestination, register).AddBigEndian(NumberModulus, modulus).AddBigEndian(NumberType, NumberRandom)
        );

    /// <summary>Changes the destination to the address in the first register.</summary>
    /// <param name="port">The register with the new port; 0 keeps the port.</param>
    public RuleExpressions TranslateAddress(byte family, int port = 0) => Add("nat", () =>
        {
            rule.AddBigEndian(NatType, NatDestination).AddBigEndian(NatFamily, family).AddBigEndian(NatAddressRegister, First);
            return port > 0 ? rule.AddBigEndian(NatPortRegister, port) : rule;
        });

    /// <summary>Changes the destination port to the first register.</summary>
    public RuleExpressions TranslatePort(byte family) =>
        Add("nat", () => rule.AddBigEndian(NatType, NatDestination).AddBigEndian(NatFamily, family).AddBigEndian(NatPortRegister, First));

    /// <summary>Changes the source to the address of the link through which the packet leaves.</summary>
    public RuleExpressions Masquerade() => Add("masq", () => rule);

    /// <summary>Lowers the maximum segment size that a TCP SYN announces (RFC 9293, 3.7.1), and matches only such packets.</summary>
    public RuleExpressions LimitSegmentSize(int bytes)
    {
        const byte segmentSize = 2,
            valueOffset = 2;
        return IsSyn()
            .Immediate([(byte)(bytes >> 8), (byte)bytes])
            .Add("exthdr", () =>
                rule.AddBigEndian(OptionSource, First)
                    .Add(OptionType, [segmentSize])
                    .AddBigEndian(OptionOffset, valueOffset)
                    .AddBigEndian(OptionLength, sizeof(ushort))
                    .AddBigEndian(OptionKind, OptionOfTcp)
            );
    }

    /// <summary>Discards the packet.</summary>
    public RuleExpressions Drop() => End(VerdictDrop);

    /// <summary>Ends this base chain. Those with a later priority still see the packet.</summary>
    public RuleExpressions Accept() => End(VerdictAccept);

    private RuleExpressions End(int verdict) =>
        Add("immediate", () =>
            rule.AddBigEndian(ImmediateRegister, Verdict)
                .Nest(ImmediateData | NestedBit)
                .Nest(DataVerdict | NestedBit)
                .AddBigEndian(VerdictCode, verdict)
                .End()
                .End()
        );

    /// <summary>Rejects the packet with a TCP reset.</summary>
    public RuleExpressions Reset() => Add("reject", () => rule.AddBigEndian(RejectType, RejectReset));

    /// <summary>Rejects the packet with "port unreachable".</summary>
    public RuleExpressions Unreachable() =>
        Add("reject", () => rule.AddBigEndian(RejectType, RejectAnyFamily).Add(RejectCode, [(byte)RejectPortUnreachable]));

    /// <summary>Loads the state or the mark of the connection into the first register.</summary>
    public RuleExpressions Track(int key) => Add("ct", () => rule.AddBigEndian(TrackDestination, First).AddBigEndian(TrackKey, key));

    /// <summary>Sets the connection's mark to the first register.</summary>
    public RuleExpressions SetTrackMark() => Add("ct", () => rule.AddBigEndian(TrackKey, TrackMark).AddBigEndian(TrackSource, First));

    /// <summary>
    /// Assigns packets in the original direction to the conntrack zone in the first two bytes of the first register.
    /// Answers have no zone. Must run before the kernel looks up the connection (priority raw).
    /// </summary>
    public RuleExpressions SetZoneOfOriginalDirection() =>
        Add("ct", () => rule.AddBigEndian(TrackKey, TrackZone).Add(TrackDirection, [0]).AddBigEndian(TrackSource, First));

    private RuleExpressions HasBit(int key, int bits, bool not = false) =>
        Track(key).And(BitConverter.GetBytes(bits)).Is(new byte[sizeof(int)], !not);

    private static byte[] LinkName(string link)
    {
        var name = new byte[LinkNameBytes];
        Encoding.ASCII.GetBytes(link, name);
        return name;
    }

    private RuleExpressions Add(string name, Func<NetlinkRequest> data)
    {
        rule.Nest(ListElement | NestedBit).Add(ExpressionName, name).Nest(ExpressionData | NestedBit);
        data().End().End();
        return this;
    }
}
