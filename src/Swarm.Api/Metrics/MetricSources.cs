using Swarm.Engine.Containers;
using Swarm.Manager.Operations.Monitoring;
using Swarm.Model;

namespace Swarm.Api.Metrics;

/// <summary>The parts of a daemon from which the <c>swarm_*</c> metrics are read, at the time of each request.</summary>
public sealed record MetricSources(INodeLifecycle Node, ContainerEngine Containers, ProxyTraffic Traffic, TaskStatistics Tasks)
{
    public ConditionBoard Conditions { get; init; } = new(TimeProvider.System);

    internal void Write(PrometheusText text)
    {
        NodeMetrics.WriteNode(text, Node.State, Containers.Usage.OfNode());
        NodeMetrics.WriteConditions(text, Conditions.Current);
        if (Node.Store is { } store)
        {
            ManagerMetrics.Write(text, store, Tasks);
        }

        NodeMetrics.WriteContainers(text, Containers);
        NodeMetrics.WriteProxy(text, Traffic);
    }
}
