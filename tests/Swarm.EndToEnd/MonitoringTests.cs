using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Swarm.EndToEnd;

/// <summary>Real load, as the autoscaler, `swarm top` and Prometheus see it.</summary>
public sealed partial class MonitoringTests : IAsyncLifetime
{
    private DaemonEnvironment _environment = null!;

    public async ValueTask InitializeAsync() => _environment = await DaemonEnvironment.OpenAsync(hasRealThresholds: true);

    public async ValueTask DisposeAsync() => await _environment.DisposeAsync();

    [Fact]
    public async Task Busy_service_is_scaled_and_shown_everywhere()
    {
        await using var daemon = await DaemonProcess.RunAsync(_environment, "a", "--bridge=none", "--metrics-addr", ":9323");
        await daemon.DockerOkAsync("import", _environment.Image, "box");
        await daemon.DockerOkAsync("swarm", "init", "--advertise-addr", "127.0.0.1");
        await daemon.DockerOkAsync([
            .. "service create --detach --name busy --network host --limit-cpu 0.05 --stop-signal SIGKILL --no-resolve-image".Split(' '),
            .. "--label swarm.scale=1-2 --label swarm.scale.cpu=10% box /bin/sh -c".Split(' '),
            "while :; do :; done",
        ]);

        await daemon.UntilAsync("two tasks run", async () =>
            await daemon.DockerOkAsync("service", "ls", "--format", "{{.Replicas}}") == "2/2" ? "yes" : null
        );

        var top = await Shell.RunAsync(LabFixture.Binary, ["top"], ("DOCKER_HOST", daemon.Host));
        Assert.Matches(@"\nbusy +2/2 \(1-2\) +[\d.]+% +[\d.]+[KM]iB +- +0 +scaled from 1 to 2: cpu is ", top.Output);
        var events = await daemon.DockerOkAsync("events", "--since", "1", "--until", "0s", "--filter", "type=service");
        Assert.Contains("replicas.new=2, replicas.old=1, scale.reason=cpu is ", events, StringComparison.Ordinal);
        Assert.Equal("127.0.0.1:9323", (string?)JsonNode.Parse(await GetAsync("/metrics/targets"))![0]!["targets"]![0]);
        var metrics = await GetAsync("/metrics");
        Assert.Contains("\nswarm_service_replicas_running{service=\"busy\"} 2\n", metrics, StringComparison.Ordinal);
        Assert.Contains("\nswarm_dispatcher_scheduling_delay_seconds_count 2\n", metrics, StringComparison.Ordinal);
        Assert.Matches("\nswarm_raft_transaction_latency_seconds_count [1-9]", metrics);
        Assert.Matches("\nswarm_container_memory_bytes{container=\"busy.1.\\w+\",service=\"busy\"} [1-9]", metrics);
        var dashboard = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "dashboard.json"));
        Assert.All(MetricName().Matches(dashboard), name =>
            Assert.Contains($"# TYPE {name.Groups[1].Value} ", metrics, StringComparison.Ordinal)
        );
        await daemon.DockerOkAsync("swarm", "leave", "--force");
    }

    private async Task<string> GetAsync(string path) =>
        (await _environment.InsideAsync("/bin/busybox", "wget", "-q", "-O", "-", "http://127.0.0.1:9323" + path)).Output;

    [GeneratedRegex(@"\b((?:swarm|engine)_\w+?)(?:_bucket)?\b")]
    private static partial Regex MetricName();
}
