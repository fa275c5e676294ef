using Swarm.Chaos.Running;
using Swarm.Chaos.Scenarios;

namespace Swarm.Chaos.Tests.Scenarios;

public sealed class DataScenarioTests : IDisposable
{
    private readonly StackFolder _folder = new("services: { db: { image: db }, web: { image: web }, cache: { image: cache } }");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("kind: queue, store: nats, in: db", "is 'set' or 'register'")]
    [InlineData("kind: set, in: db", "exactly one of 'store' (etcd, nats, postgres, redis)")]
    [InlineData("kind: set, store: mongo, in: db", "there is no client for 'mongo'")]
    [InlineData("kind: set, store: redis", "add 'in'")]
    [InlineData("kind: set, store: redis, in: [db, dbb]", "no service 'dbb'")]
    [InlineData("kind: set, store: redis, in: db, every: 0s", "above 0s")]
    [InlineData("kind: set, add: 'put {value}'", "'list' is missing")]
    [InlineData("kind: set, add: put, list: get", "'add' must contain {value}")]
    [InlineData("kind: set, add: { http: 'https://db/{value}' }, list: get", "https is not supported")]
    [InlineData("kind: set, add: { http: 'http://db/{value}', headers: { A: \"b\\nC: d\" } }, list: get", "one line of ASCII")]
    [InlineData("kind: register, read: get, write: 'put {value}', cas: 'swap {value}'", "must contain {old} and {value}")]
    [InlineData("kind: register, read: get, write: 'put {key} {value}'", "each operation needs {key}")]
    public void Invalid_workload_is_refused_with_its_line(string workload, string message) =>
        AssertRefused(() => _folder.With(workload), 3, message);

    [Theory]
    [InlineData("kind: cut, target: service db, to: [web, cach]", "no service 'cach'")]
    [InlineData("kind: power-cut, target: 'nodes of db, wep'", "no service 'wep'")]
    [InlineData("kind: power-cut, target: [w1, w9]", "does not support target 'w1, w9'")]
    [InlineData("kind: drain, target: nodes of db", "does not support target")]
    [InlineData("kind: update, target: task of db", "replaces whole services")]
    [InlineData("kind: kill, target: leader, which: { command: primary }", "'which' names a task")]
    [InlineData("kind: command, in: db", "'command' is missing")]
    public void Invalid_fault_is_refused_with_its_line(string fault, string message) =>
        AssertRefused(() => _folder.With(fault: fault), 4, message);

    [Theory]
    [InlineData("kind: cut, target: task of db.1, to: [web, cache], at: 1s", "to: 'web, cache'")]
    [InlineData("kind: power-cut, target: [m1, w2], at: 1s", "target: 'm1, w2'")]
    [InlineData("kind: bitflip, target: task of db, file: '*.wal', at: 1s", "file: '*.wal'")]
    [InlineData("kind: command, in: db, command: 'touch a', undo: [rm, 'null'], at: 1s", "undo: [\"rm\", \"null\"]")]
    [InlineData("kind: isolate, target: node, which: { command: who, in: web }, at: 1s", "which: {command: [\"who\"], in: web}")]
    public void Found_file_keeps_the_fault_and_its_seed(string fault, string part)
    {
        const string original = "name: x\nstack: compose.yaml\nprobes: [{ tcp: 'db:1' }]\n";
        var written = FaultWriter.Replace(new StringReader(original), _folder.With(fault: fault) with { Seed = 7, AtOnce = 2 });
        var read = _folder.Read(written);
        Assert.Contains(part, written, StringComparison.Ordinal);
        Assert.Equal((7, 2, written), (read.Seed, read.AtOnce, FaultWriter.Replace(new StringReader(original), read)));
    }

    [Fact]
    public void Scenario_has_several_files_commands_and_addresses()
    {
        _folder.Write("more.yaml", "services: { db: { image: other } }");
        var scenario = _folder.Read(
            """
            name: x
            stack: [compose.yaml, more.yaml]
            cluster: { labels: { w2: { db: true } } }
            setup: { command: migrate, in: web }
            probes: [{ http: ["http://web/a", "http://db/a"], method: put, body: "a=1", expect: done }]
            workloads: [{ kind: set, clients: 2 }]
            invariants: [{ command: one }, { command: two, in: db }]
            faults: [{ kind: power-cut, target: nodes }]
            """
        );
        var stack = scenario.Stack!;
        Assert.Contains(stack.Content.Services, service => service.Spec.TaskTemplate!.ContainerSpec!.Image == "other");
        Assert.Equal("true", scenario.Cluster.Labels!["w2"]["db"]);
        Assert.Equal("http PUT web/a or http PUT db/a", stack.Probes[0].Name);
        Assert.Equal("the answer lacks 'done'", stack.Probes[0].AnyOf[1].Lack("failed"));
        Assert.Equal((1, 2, 1, 0), (stack.Setup.Count, stack.Invariants.Count, scenario.Workloads.Count, stack.Stores.Count));
        Assert.NotNull(StackDisks.Size(scenario));
    }

    private static void AssertRefused(Func<Scenario> read, int line, string message)
    {
        var refusal = Assert.Throws<ScenarioException>(read).Message;
        Assert.Contains($"chaos.yaml:{line}: ", refusal, StringComparison.Ordinal);
        Assert.Contains(message, refusal, StringComparison.Ordinal);
    }
}
