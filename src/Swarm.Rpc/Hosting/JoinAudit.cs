using System.Net;
using Swarm.Model;
using Swarm.Rpc.Certificates;
using Swarm.Security.Audit;
using Swarm.Security.Strangers;

namespace Swarm.Rpc.Hosting;

/// <summary>Records the attempts of machines to join the cluster.</summary>
internal sealed class JoinAudit(AuditTrail audit, TimeProvider time)
{
    private const string Action = "join";

    private readonly FailedLogins _failures = new(Action, audit, time);

    internal async Task<IssuedCertificate> RecordAsync(IPAddress? address, Func<Task<IssuedCertificate>> join)
    {
        try
        {
            var issued = await join();
            audit.Add(
                AuditTopic.Cluster,
                new AuditRecord
                {
                    Who = "holder of a join token",
                    From = ClientAddress.Text(address),
                    Action = Action,
                    Details = $"node={issued.NodeId}",
                    Result = AuditTrail.Ok,
                }
            );
            return issued;
        }
        catch (RpcFault fault) when (fault.Status is RpcStatus.InvalidArgument or RpcStatus.PermissionDenied)
        {
            _failures.Add(address, "", "unknown");
            throw;
        }
    }
}
