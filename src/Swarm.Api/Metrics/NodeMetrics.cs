using System.Globalization;
using Swarm.Engine.Containers;
using Swarm.Engine.Stats;
using Swarm.Model;

namespace Swarm.Api.Metrics;

/// <summary>The metrics that every node has: its membership, its machine, its containers and its HTTP proxy.</summary>
internal static class NodeMetrics
{
    private const string ServiceNameLabel = "com.docker.swarm.service.name";

    internal static void WriteNode(PrometheusText text, NodeSwarmState state, MachineLoad machine)
    {
        text.Gauge("swarm_node_info", "The ids of this node and its cluster");
        if (state.NodeId.Length > 0)
        {
            text.Add(1, ("node_id", state.NodeId), ("swarm_id", state.ClusterId));
        }

        text.Gauge("swarm_node_manager", "Whether this node is a manager").Add(state.ControlAvailable ? 1 : 0);
        text.Counter("swarm_node_cpu_seconds_total", "Busy time of all processors of the machine").Add(machine.CpuTime.TotalSeconds);
        text.Gauge("swarm_node_memory_used_bytes", "Memory of the machine that is not available").Add(machine.MemoryBytes);
    }

    internal static void WriteConditions(PrometheusText text, IReadOnlyList<Condition> conditions)
    {
        text.Gauge("swarm_node_conditions", "Problems that this node reports");
        foreach (var (labels, count) in conditions.CountBy(condition => (condition.Topic, condition.Level)))
        {
            text.Add(count, ("topic", labels.Topic), ("level", labels.Level));
        }
    }

    internal static void WriteContainers(PrometheusText text, ContainerEngine engine)
    {
        var rows = engine
            .Containers.Where(container => container.State.IsRunning)
            .Select(container => new Row(
                container.Record.Name,
                container.Record.Config.Labels?.GetValueOrDefault(ServiceNameLabel) ?? "",
                engine.Usage.Sample(container)
            ))
            .ToList();
        Each(text.Counter("swarm_container_cpu_seconds_total", "Processor time"), row => row.Load?.CpuTime.TotalSeconds);
        Each(text.Counter("swarm_container_cpu_throttled_seconds_total", "Time for which the CPU limit has stopped the container"), row =>
            row.Load is null ? null : row.Stats.CpuStats.ThrottlingData.ThrottledTime / 1e9
        );
        Each(text.Gauge("swarm_container_memory_bytes", "Memory without the inactive page cache"), row => row.Load?.MemoryBytes);
        Each(text.Gauge("swarm_container_memory_limit_bytes", "The memory limit, or else the memory of the machine"), row =>
            row.Stats.MemoryStats.Limit
        );
        Each(text.Gauge("swarm_container_pids", "Processes and threads"), row => row.Stats.PidsStats.Current);
        Each(text.Counter("swarm_container_network_receive_bytes_total", "Bytes received on all interfaces"), row =>
            row.Stats.Networks?.Values.Sum(network => (double)network.RxBytes)
        );
        Each(text.Counter("swarm_container_network_transmit_bytes_total", "Bytes sent on all interfaces"), row =>
            row.Stats.Networks?.Values.Sum(network => (double)network.TxBytes)
        );

        void Each(PrometheusText family, Func<Row, double?> valueOf)
        {
            foreach (var row in rows)
            {
                if (valueOf(row) is { } value)
                {
                    family.Add(value, ("container", row.Container), ("service", row.Service));
                }
            }
        }
    }

    internal static void WriteProxy(PrometheusText text, ProxyTraffic traffic)
    {
        // A service that was removed and created again has two ids for a moment, but a series must not appear twice.
        var services = traffic.Services.OrderBy(service => service.Requests).DistinctBy(service => service.Name).ToList();
        text.Counter("swarm_proxy_requests_total", "Requests that the HTTP proxy of this node has answered, by status code");
        foreach (var service in services)
        {
            foreach (var (status, requests) in service.ByStatus)
            {
                text.Add(requests, ("code", status.ToString(CultureInfo.InvariantCulture)), ("service", service.Name));
            }
        }

        text.Counter("swarm_proxy_evictions_total", "Connections that the HTTP proxy of this node has closed at its limit");
        text.Add(traffic.Evictions.Idle, ("state", "idle"));
        text.Add(traffic.Evictions.Busy, ("state", "busy"));

        text.Histogram("swarm_proxy_request_duration_seconds", "Duration of the requests through the HTTP proxy of this node");
        foreach (var service in services)
        {
            text.Add(service.Durations, ("service", service.Name));
        }
    }

    private sealed record Row(string Container, string Service, ContainerStats Stats)
    {
        internal ContainerLoad? Load { get; } = ContainerLoad.Of(Stats.CpuStats, Stats.MemoryStats);
    }
}
