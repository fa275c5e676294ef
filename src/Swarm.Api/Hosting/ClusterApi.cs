using Microsoft.AspNetCore.Routing;
using Swarm.Api.Audit;
using Swarm.Api.ClusterRegistry;
using Swarm.Api.Daemon;
using Swarm.Api.Membership;
using Swarm.Api.Networks;
using Swarm.Api.Nodes;
using Swarm.Api.Secrets;
using Swarm.Api.Services;
using Swarm.Api.Sites;
using Swarm.Api.Tasks;
using Swarm.Api.Ui;
using Swarm.Security.Audit;

namespace Swarm.Api.Hosting;

/// <summary>Maps the cluster's endpoints. The engine's endpoints are mapped separately.</summary>
public sealed record ClusterApi(
    INodeLifecycle Node,
    ManagerAccess Access,
    DaemonFacts Facts,
    ISystemInfo System,
    INetworkCatalog Networks,
    TimeProvider Time
)
{
    /// <summary>This node's own records.</summary>
    public AuditTrail Audit { get; init; } = AuditTrail.None;

    /// <summary>The proxy for requests that leave the cluster.</summary>
    public System.Net.IWebProxy? WebProxy { get; init; }

    public void Map(IEndpointRouteBuilder routes)
    {
        AuditEndpoint.Map(routes, Access, Audit, Time);
        SystemEndpoints.Map(routes, Facts, System, Node, Time);
        SwarmEndpoints.Map(routes, Node, Access);
        ManagerEndpoints.Map(routes, Node, Access);
        ConsensusEndpoint.Map(routes, Node, Access);
        Overview.OverviewEndpoint.Map(routes, Access, Time);
        ServiceEndpoints.Map(routes, Access, Networks);
        Stacks.StackEndpoints.Map(routes, Access, Networks);
        DryRuns.DryRunEndpoint.Map(routes, Access, Networks);
        NodeEndpoints.Map(routes, Access);
        TaskEndpoints.Map(routes, Access);
        TaskLogEndpoints.Map(routes, Access, Time);
        TaskExecEndpoints.Map(routes, Access);
        TaskFileEndpoints.Map(routes, Access);
        SecretEndpoints.Map(routes, Access);
        ClusterRegistryEndpoints.Map(routes, Access);
        ProxyEndpoints.Map(routes, Access, Time);
        UiEndpoints.Map(routes, Access, Time);
        new Alerts.AlertEndpoints(Access, WebProxy, Time).Map(routes);
        NetworkEndpoints.Map(routes, Networks, Access, Time);
        UnsupportedEndpoints.Map(routes);
    }
}
