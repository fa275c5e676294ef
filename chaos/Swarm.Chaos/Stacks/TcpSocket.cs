using System.Globalization;
using System.Net;

namespace Swarm.Chaos.Stacks;

/// <summary>A line of /proc/net/tcp or tcp6 (proc_net_tcp.rst). Its addresses are hexadecimal, in the CPU's byte order.</summary>
internal sealed record TcpSocket(string Local, string Peer, string State, long Unread)
{
    private const int IPv4Digits = 8;

    public int Port => (int)Hex(Local.Split(':')[1]);

    /// <summary>Whether it is a server for others, which one in 127.0.0.0/8 is not.</summary>
    public bool IsListening => State == "0A" && !Local.Contains("7F:", StringComparison.Ordinal);

    public bool IsClosedByPeer => State == "08";

    /// <summary>The peer's FIN counts as a byte.</summary>
    public bool HasUnreadData => IsClosedByPeer ? Unread > 1 : State == "01" && Unread > 0;

    /// <summary>The peer's IPv4 address, which is also the end of an IPv4-mapped one.</summary>
    public string PeerAddress => $"{new IPAddress(Hex(Peer.Split(':')[0][^IPv4Digits..]))}";

    /// <summary>Returns <c>null</c> for the heading.</summary>
    public static TcpSocket? Parse(string line) =>
        line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [not "sl", var local, var peer, var state, var queues, ..]
            ? new TcpSocket(local, peer, state, Hex(queues.Split(':')[1]))
            : null;

    private static long Hex(string digits) => long.Parse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
}
