using System.Net;
using System.Net.Sockets;

namespace Swarm.Networking.Netlink;

/// <summary>A connection as the kernel tracks it.</summary>
/// <param name="Port">The port that the client sends to; 0 for protocols without ports.</param>
/// <param name="AnsweredBy">The address that receives the client's packets after translation.</param>
internal sealed record Flow(ProtocolType Protocol, int Port, IPAddress AnsweredBy, byte[] Tuple, byte[] Id)
{
    /// <summary>Whether it is a TCP connection that the server has answered, and that therefore cannot move to another.</summary>
    internal bool IsConnected { get; init; }

    /// <summary>Whether it is connected, and its client has not acknowledged the end of the server's data.</summary>
    internal bool IsOpen { get; init; }

    internal IPEndPoint Client { get; init; } = new(IPAddress.Any, 0);

    /// <summary>Where the client sends its packets.</summary>
    internal IPEndPoint Called { get; init; } = new(IPAddress.Any, 0);
}
