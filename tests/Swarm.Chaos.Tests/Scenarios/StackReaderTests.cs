using Swarm.Chaos.Faults;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Timeline;

namespace Swarm.Chaos.Tests.Scenarios;

public sealed class StackReaderTests : IDisposable
{
    /// <summary>The example of the guide.</summary>
    private const string Shop = """
        name: shop-survives
        cluster: { managers: 3, workers: 2 }
        stack: ./compose.yaml
        probes:
          - { http: "http://web/health", every: 50ms, errors: 0.5%, longest-gap: 2s, p99: 300ms }
          - { command: ["psql", "-c", "select 1"], in: db }
          - { tcp: "cache:6379" }
        invariant: { command: ["./check-orders.sh"] }
        faults:
          - { kind: kill, target: "task of db", every: 5s..9s }
          - { kind: slow, target: "service web", delay: 200ms, for: 3s }
          - { kind: kill, target: worker, every: 10s }
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-chaos-stack-");

    public StackReaderTests() =>
        File.WriteAllText(
            Path.Combine(_folder.FullName, "compose.yaml"),
            "services: { web: { image: web }, db: { image: db }, cache: { image: cache } }\n"
        );

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Scenario_with_a_stack_needs_only_probes_and_faults()
    {
        var scenario = Read(Shop);
        var stack = scenario.Stack!;
        Assert.Equal(["cache", "db", "web"], stack.Content.Services.Select(s => s.Key).Order(StringComparer.Ordinal));
        Assert.Equal(["http web/health", "psql -c select 1 in db", "tcp cache:6379"], stack.Probes.Select(p => p.Name));
        var web = stack.Probes[0];
        Assert.Equal((0.005, 2, 0.3, 0.05), (web.Errors, web.LongestGap.TotalSeconds, web.P99.TotalSeconds, web.Every.TotalSeconds));
        Assert.Equal("db", stack.Probes[1].Host);
        Assert.Equal(_folder.FullName, stack.Invariant!.Folder);
        Assert.IsType<TaskEndFault>(FaultCatalog.Of(scenario.Faults[0]));
        Assert.IsType<NodeFault>(FaultCatalog.Of(scenario.Faults[2]));
        Assert.Equal(TimeSpan.FromMilliseconds(200), scenario.Faults[1].By.High);
        Assert.NotEmpty(FaultPlan.Draw(scenario, 1));
    }

    [Theory]
    [InlineData("./compose.yaml", "./missing.yaml", ":3: ")]
    [InlineData("task of db", "task of dbb", ":10: the stack has no service 'dbb': use one of ")]
    [InlineData("in: db", "in: dbb", ":6: the stack has no service 'dbb'")]
    [InlineData("kind: slow", "kind: wipe", ":11: 'wipe' cannot hit 'service web': tasks support kill, stop")]
    [InlineData("target: \"service web\", delay", "delay", ":11: 'slow' hits containers of a stack: set 'target' to 'task of SERVICE'")]
    [InlineData("delay: 200ms, ", "", ":11: 'delay' is missing")]
    [InlineData("delay: 200ms, ", "dely: 200ms, ", ":11: unknown key 'dely': did you mean 'delay'?")]
    [InlineData("kind: slow, target: \"service web\", delay: 200ms", "kind: cut, target: \"service web\"", ":11: 'cut' needs the other")]
    [InlineData("http://web/health", "https://web/health", ":5: 'http' must be an address such as http://web/health (https")]
    [InlineData("cache:6379", "cache", ":7: 'tcp' must be a host and a port")]
    [InlineData("tcp: \"cache:6379\"", "every: 1s", ":7: a probe has exactly one of")]
    [InlineData("errors: 0.5%", "errors: 200%", ":5: 'errors' must be a number from 0 to 1 or a percentage")]
    [InlineData("longest-gap", "longest_gap", ":5: unknown key 'longest_gap'")]
    [InlineData("every: 50ms", "every: 1ms", ":5: 'every' must be at least 10ms")]
    public void Invalid_stack_is_refused_with_its_line(string good, string bad, string message)
    {
        Assert.Contains(good, Shop, StringComparison.Ordinal);
        var refusal = Assert.Throws<ScenarioException>(() => Read(Shop.Replace(good, bad, StringComparison.Ordinal)));
        Assert.StartsWith(Path.Combine(_folder.FullName, "chaos.yaml") + message, refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("one-replica")]
    [InlineData("two-replicas")]
    [InlineData("shop")]
    [InlineData("orders")]
    [InlineData("sentinel")]
    [InlineData("etcd")]
    [InlineData("etcd", "repaired.yaml")]
    [InlineData("nats")]
    [InlineData("nats", "repaired.yaml")]
    public void Examples_are_valid_and_produce_faults(string name, string file = "chaos.yaml")
    {
        var scenario = ScenarioReader.Load(Path.Combine(AppContext.BaseDirectory, "examples", name, file));
        Assert.All(Enumerable.Range(1, 20), seed => Assert.NotEmpty(FaultPlan.Draw(scenario, seed)));
    }

    [Fact]
    public void Targets_in_a_stack_need_one() =>
        Assert.Contains(
            "add 'stack' with a compose file",
            Assert
                .Throws<ScenarioException>(() =>
                    ScenarioReader.Read(
                        "x.yaml",
                        new StringReader(
                            """
                            name: x
                            story: X.
                            cluster: { managers: 1 }
                            duration: 1s
                            workloads: [{ kind: set, clients: 1 }]
                            faults: [{ kind: kill, target: service web, every: 1s }]
                            """
                        )
                    )
                )
                .Message,
            StringComparison.Ordinal
        );

    private Scenario Read(string text) => ScenarioReader.Read(Path.Combine(_folder.FullName, "chaos.yaml"), new StringReader(text));
}
