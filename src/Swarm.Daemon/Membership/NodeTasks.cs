using Swarm.Agent;
using Swarm.Daemon.Images;
using Swarm.Daemon.Managers;
using Swarm.Daemon.Networks;
using Swarm.Daemon.Volumes;
using Swarm.Engine.Containers;
using Swarm.Images.Events;
using Swarm.Networking.Firewalls;
using Swarm.Networking.Floating;
using Swarm.Rpc.Work;
using Swarm.Security.Audit;
using ProxyTraffic = Swarm.Model.ProxyTraffic;

namespace Swarm.Daemon.Membership;

/// <summary>Services of this node for the cluster: running tasks, and answering the managers' requests about them.</summary>
/// <param name="Events">Also receives the cluster's events while this node is a manager.</param>
internal sealed record NodeTasks(ITaskExecutor Executor, INodeWork Work, EventBus Events, INodeNetworks Networks, ClusterNetworks Cluster)
{
    /// <summary>`null` if the node has no engine, as in simulations.</summary>
    internal NodeImages? Images { get; init; }

    /// <inheritdoc cref="Images"/>
    internal NodeVolumes? Volumes { get; init; }

    /// <inheritdoc cref="Images"/>
    internal ITaskLeases? Leases { get; init; }

    /// <inheritdoc cref="Images"/>
    internal Proxy.ProxyHost? Sites { get; init; }

    /// <inheritdoc cref="Images"/>
    internal FloatingAddresses? Floating { get; init; }

    /// <inheritdoc cref="Images"/>
    internal OtherFirewalls? Firewalls { get; init; }

    /// <summary>The HTTP proxy through which this node reaches the internet, if any.</summary>
    internal System.Net.IWebProxy? WebProxy { get; init; }

    /// <inheritdoc cref="Images"/>
    internal ContainerNetworking? Containers { get; init; }

    /// <inheritdoc cref="Images"/>
    internal NodeUpkeep? Upkeep { get; init; }

    internal AuditTrail Audit { get; init; } = AuditTrail.None;

    internal Model.ConditionBoard Conditions { get; init; } = new(TimeProvider.System);

    /// <summary>The requests that this node's HTTP proxy has answered.</summary>
    internal ProxyTraffic Traffic { get; init; } = new();

    /// <summary>`null` if the node has no engine, as in simulations.</summary>
    internal NodeMonitoring? Monitoring { get; init; }
}
