using System.Net;
using Swarm.Rpc.Membership;
using Swarm.Security;
using Swarm.Security.Audit;
using Swarm.Security.Certificates;

namespace Swarm.Rpc.Hosting;

public sealed record RpcServerOptions
{
    public IPEndPoint Listen { get; init; } = new(IPAddress.Any, RpcLimits.DefaultPort);

    /// <summary>
    /// Returns the standing of a node whose certificate was issued at the given store index
    /// (<see cref="StoreIndexName"/>). Called for every request, so it must be fast.
    /// </summary>
    public Func<NodeIdentity, long, NodeStanding> Standing { get; init; } = static (_, _) => NodeStanding.Good;

    /// <summary>Records the machines that join, and those that are refused.</summary>
    public AuditTrail Audit { get; init; } = AuditTrail.None;

    /// <summary>Called with the node id and the advertised host:port of a calling manager.</summary>
    public Action<string, string> PeerSeen { get; init; } = static (_, _) => { };

    /// <summary>
    /// Returns whether a manager with this id belongs to the cluster as it was before a recovery, given the number of
    /// recoveries in its replica (<see cref="Swarm.Model.Cluster.Recoveries"/>). Called for every consensus message.
    /// </summary>
    public Func<string, long, bool> IsOutdated { get; init; } = static (_, _) => false;

    /// <summary>Returns the host:port of the known managers by node id, for nodes that look for them.</summary>
    public Func<IReadOnlyDictionary<string, string>> Peers { get; init; } = static () => new Dictionary<string, string>();

    /// <summary>Describes this node to a manager that is about to recover the cluster.</summary>
    public Func<InquiryRequest, CancellationToken, Task<InquiryResponse>>? Describe { get; init; }
}
