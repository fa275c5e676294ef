using System.Net.Sockets;

namespace Swarm.Proxy.Backends;

/// <summary>Why a task did not answer a request, or not to its end.</summary>
/// <param name="IsDelivered">Whether the task has accepted the connection, and so may have got the request.</param>
internal sealed record TaskFailure(Exception Cause, bool IsDelivered)
{
    internal bool IsNodeSilent => Cause is SocketException { SocketErrorCode: SocketError.TimedOut or SocketError.HostUnreachable };
}
