using System.Net.Sockets;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Nftables;

/// <summary>The key of a port in a set: its protocol and its number, each padded to 4 bytes.</summary>
internal static class PortKey
{
    public const byte Sctp = 132;

    /// <summary>Offset in the headers of TCP, UDP and SCTP.</summary>
    public const int DestinationPort = 2;

    /// <param name="protocol">tcp, udp or sctp.</param>
    public static byte[] Of(string protocol, int port) => [NumberOf(protocol), 0, 0, 0, .. Word(port)];

    public static byte[] Word(int port) => [(byte)(port >> 8), (byte)port, 0, 0];

    public static byte NumberOf(string protocol) =>
        protocol switch
        {
            "tcp" => (byte)ProtocolType.Tcp,
            "udp" => (byte)ProtocolType.Udp,
            _ => Sctp,
        };

    /// <summary>Loads the key of a packet's destination.</summary>
    public static RuleExpressions LoadPort(this RuleExpressions rule, int register = RuleExpressions.FirstWord) =>
        rule.Meta(MetaProtocol, register).Load(TransportHeader, DestinationPort, sizeof(ushort), register + 1);
}
