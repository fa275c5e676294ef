using Microsoft.Extensions.Logging;

namespace Swarm.Daemon.Membership;

internal sealed partial class ClusterMember
{
    [LoggerMessage(110, LogLevel.Information, "Not yet a member of the Raft group: {Reason}")]
    internal static partial void LogNotJoined(ILogger logger, string reason);

    [LoggerMessage(
        117,
        LogLevel.Warning,
        "The new trust root does not match this node's certificate; trusting the old root until the certificate is renewed"
    )]
    private partial void LogNotTrusted();

    [LoggerMessage(112, LogLevel.Warning, "This node was removed from the cluster; run `swarm leave` to reset it")]
    private partial void LogRemoved();

    [LoggerMessage(114, LogLevel.Warning, "Address {Old} of this node no longer exists; advertising {New}")]
    private partial void LogMoved(string old, string @new);

    [LoggerMessage(116, LogLevel.Information, "No manager found at {Address} yet: {Reason}")]
    private partial void LogManagerNotFound(string address, string reason);

    [LoggerMessage(115, LogLevel.Information, "Connected to a manager at {Address}")]
    private partial void LogManagerFound(string address);
}
