using System.Net;
using Swarm.Api.Metrics;
using Swarm.Api.Overview;
using Swarm.Manager.Operations.Load;
using Swarm.Model;
using Swarm.Store;
using TaskStatus = Swarm.Model.TaskStatus;

namespace Swarm.Api.Tests;

public sealed class MonitoringTests
{
    private readonly MemoryStore _store = new(TimeProvider.System);

    [Fact]
    public async Task Targets_are_the_nodes_that_another_machine_can_reach()
    {
        await CreateAsync(
            NodeAt("a", "0.0.0.0:9323", "10.0.0.1"),
            NodeAt("b", "[::]:9000", "fd00::2"),
            NodeAt("c", "192.168.0.3:9323", "10.0.0.3"),
            NodeAt("d", "127.0.0.1:9323", "10.0.0.4"),
            NodeAt("e", "", "10.0.0.5"),
            NodeAt("self", "127.0.0.1:9324", "10.0.0.6")
        );

        Assert.Equal(
            ["10.0.0.1:9323", "[fd00::2]:9000", "192.168.0.3:9323", "127.0.0.1:9324"],
            TargetsEndpoint.Groups(_store.View, "self").SelectMany(group => group.Targets)
        );
    }

    [Fact]
    public void Proxy_metrics_have_codes_and_a_histogram()
    {
        var (traffic, text) = (new ProxyTraffic(), new PrometheusText());
        traffic.Record("id", "web", 200, TimeSpan.FromMilliseconds(20));
        traffic.Record("id", "web", 503, TimeSpan.FromMilliseconds(480));

        NodeMetrics.WriteProxy(text, traffic);

        Assert.Subset(
            text.ToString().Split('\n').ToHashSet(),
            new HashSet<string>
            {
                "swarm_proxy_requests_total{code=\"503\",service=\"web\"} 1",
                "swarm_proxy_request_duration_seconds_bucket{service=\"web\",le=\"0.025\"} 1",
                "swarm_proxy_request_duration_seconds_bucket{service=\"web\",le=\"+Inf\"} 2",
                "swarm_proxy_request_duration_seconds_sum{service=\"web\"} 0.5",
            }
        );
    }

    [Fact]
    public async Task Overview_says_why_tasks_do_not_run_and_omits_their_history()
    {
        await CreateAsync(
            new Service
            {
                Id = "s",
                Spec = new ServiceSpec { Replicas = 3 },
            },
            TaskIn(1, TaskState.Failed, TaskState.Shutdown, "exit 1"),
            TaskIn(2, TaskState.Pending, TaskState.Running, "no suitable node"),
            TaskIn(3, TaskState.Rejected, TaskState.Shutdown, "no such image")
        );
        await CreateAsync(TaskIn(1, TaskState.Ready, TaskState.Ready, "") with { Restarts = 4 });

        var overview = new OverviewWriter(_store.View, Leadership.None, new ClusterLoad(), DateTimeOffset.UnixEpoch).Write();

        Assert.Equal(["restarting after: exit 1", "no suitable node", "no such image"], overview.Tasks.Select(task => task.Note));
        Assert.Equal((4, false), (overview.Services.Single().Restarts, overview.HasLeader));
    }

    [Fact]
    public async Task Update_of_a_scaled_service_keeps_its_replicas_and_warns()
    {
        await using var host = await ClusterHost.StartManagerAsync();
        await host.PostAsync("/services/create", Spec("2-9", 5), HttpStatusCode.Created);

        var answer = await host.PostAsync($"/services/web/update?version={Stored().Meta.Version}", Spec("2-4", 2));

        Assert.Equal(4ul, Stored().Spec.Replicas);
        Assert.StartsWith("the number of replicas is 4, not 2", answer.GetProperty("Warnings")[0].GetString(), StringComparison.Ordinal);
        await host.PostAsync($"/services/web/update?version={Stored().Meta.Version}&rollback=previous", Spec("2-4", 4));
        Assert.Equal((4ul, "2-9"), (Stored().Spec.Replicas, Stored().Spec.Annotations.Labels["swarm.scale"]));
        Assert.Equal(400, (await host.ErrorAsync(HttpMethod.Post, "/services/create", Spec("9-2", 5))).Status);

        Service Stored() => host.Store.View.Services.Single();

        static string Spec(string bounds, int replicas) =>
            $$"""
                { "Name": "web", "Labels": { "swarm.scale": "{{bounds}}", "swarm.scale.cpu": "1" },
                  "TaskTemplate": { "ContainerSpec": { "Image": "box" } }, "Mode": { "Replicated": { "Replicas": {{replicas}} } } }
                """;
    }

    private static Node NodeAt(string id, string metrics, string address) =>
        new()
        {
            Id = id,
            Description = new NodeDescription { MetricsAddress = metrics },
            Status = new NodeStatus { Address = address },
        };

    private static SwarmTask TaskIn(ulong slot, TaskState state, TaskState desired, string error) =>
        new()
        {
            Id = $"{slot}-{state}",
            ServiceId = "s",
            Slot = slot,
            DesiredState = desired,
            Status = new TaskStatus { State = state, Error = error },
        };

    private async Task CreateAsync(params IStoreObject[] records)
    {
        var transaction = records.Aggregate(new StoreTransaction(), (all, record) => all.Create(record));
        Assert.True((await _store.CommitAsync(transaction, CancellationToken.None)).IsCommitted);
    }
}
