using Microsoft.Extensions.Logging;
using Swarm.Model;

namespace Swarm.Manager.Membership.Certificates;

internal static partial class NodeCertificateAuthorityLog
{
    [LoggerMessage(3200, LogLevel.Information, "Node {NodeId} joined as {Role}")]
    internal static partial void Joined(this ILogger log, string nodeId, NodeRole role);

    [LoggerMessage(3201, LogLevel.Information, "Root CA rotation completed: all nodes have certificates issued by {Digest}")]
    internal static partial void RootChanged(this ILogger log, string digest);

    [LoggerMessage(3202, LogLevel.Warning, "Could not issue a certificate for node {NodeId}: {Reason}")]
    internal static partial void NotSigned(this ILogger log, string nodeId, string reason);
}
