using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Metrics;
using Swarm.Images.Events;

namespace Swarm.Api.Daemon;

/// <summary>GET /metrics for Prometheus. The engine's metrics have dockerd's names.</summary>
public static class MetricsEndpoint
{
    /// <param name="sources">Adds the <c>swarm_*</c> metrics and GET /metrics/targets.</param>
    public static void Map(
        IEndpointRouteBuilder routes,
        DaemonFacts facts,
        ISystemInfo system,
        EventBus events,
        MetricSources? sources = null
    )
    {
        routes.MapGet("/metrics", context =>
        {
            var text = new PrometheusText();
            WriteEngine(text, facts, system, events);
            sources?.Write(text);
            context.Response.ContentType = PrometheusText.ContentType;
            return context.Response.WriteAsync(text.ToString(), context.RequestAborted);
        });
        if (sources is not null)
        {
            TargetsEndpoint.Map(routes, sources.Node);
        }
    }

    private static void WriteEngine(PrometheusText text, DaemonFacts facts, ISystemInfo system, EventBus events)
    {
        text.Gauge("engine_daemon_engine_info", "The information related to the engine and the OS it is running on")
            .Add(
                1,
                ("architecture", facts.Host.Machine),
                ("commit", facts.GitCommit),
                ("daemon_id", facts.EngineId),
                ("graphdriver", facts.StorageDriver),
                ("kernel", facts.Host.KernelVersion),
                ("os", facts.Host.OperatingSystem),
                ("os_type", "linux"),
                ("os_version", facts.Host.OsVersion),
                ("version", facts.EngineVersion)
            );
        text.Gauge("engine_daemon_engine_cpus_cpus", "The number of cpus that the host system of the engine has").Add(facts.Host.Cpus);
        text.Gauge("engine_daemon_engine_memory_bytes", "The number of bytes of memory that the host system of the engine has")
            .Add(facts.Host.MemoryBytes);
        var containers = system.Containers;
        text.Gauge("engine_daemon_container_states_containers", "The count of containers in various states");
        text.Add(containers.Paused, ("state", "paused"));
        text.Add(containers.Running, ("state", "running"));
        text.Add(containers.Stopped, ("state", "stopped"));
        text.Counter("engine_daemon_events_total", "The number of events logged").Add(events.Published);
        text.Gauge("engine_daemon_events_subscribers_total", "The number of current subscribers to events").Add(events.Listeners);
    }
}
