namespace Swarm.EndToEnd;

/// <summary>Checks that a run finds damage which no probe shows at once, and that its shards give its verdict.</summary>
[Collection(nameof(Alone))]
[Trait(Needs.Name, Needs.Native)]
public sealed class CauseChaosTests : PytestExample
{
    /// <summary>After its first error, the worker still runs, but never calls again. The other caller of its server goes on.</summary>
    private const string Worker = """
        services:
          worker:
            image: busybox
            command: sh -c 'until wget -qO- ads; do sleep 1; done; while wget -qO- ads; do sleep 0.2; done; echo giving up; sleep 600'
            stop_signal: SIGKILL
          other: { image: busybox, command: sh -c 'while sleep 0.2; do wget -qO- ads; done', stop_signal: SIGKILL }
        """;

    [Fact]
    public async Task Call_that_does_not_return_decides_its_shard_and_the_merged_run()
    {
        await WriteScenarioAsync(
            "{ kind: slow, target: service web, delay: 1ms, for: 1s }",
            "{ kind: http, target: service ads, for: 2s }"
        );
        var broken = await RunAsync(2, "swarm chaos run chaos.yaml --offline --shard 1/2 --report one");
        Assert.Contains("worker has not called ads since fault 2; waiting up to", broken, StringComparison.Ordinal);
        Assert.Contains("there is no report of shard 2 of 2", await RunAsync(2, "swarm chaos merge one"), StringComparison.Ordinal);

        await RunAsync(0, "swarm chaos run chaos.yaml --offline --shard 2/2 --report two");
        var merged = await RunAsync(2, "swarm chaos merge one two");

        Assert.Matches("UNKNOWN   worker no longer calls ads, after fault 2: ads.1 .* status 503", merged);
        Assert.Matches(@"(?s)first changed call: worker has not called ads.*giving up.*repeat with: [^\n]* --only 2 --repeats 5", merged);
        Assert.Matches("held +fault 1 ", merged);
    }

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public async Task Damage_that_shows_in_a_later_fault_belongs_to_the_one_that_began_it()
    {
        await WriteScenarioAsync(
            "{ kind: command, in: web, command: '(sleep 6; rm /www/x) >/dev/null 2>&1 &' }",
            "{ kind: slow, target: service ads, delay: 1ms, for: 8s }"
        );
        var output = await RunAsync(1, "swarm chaos run chaos.yaml --offline");
        Assert.Matches(@"VIOLATED  http web/x: .* status 404.*, after fault 1: ", output);
        Assert.Matches(@"UNKNOWN +fault 2 .* the damage belongs to fault 1", output);

        var repeat = output.Split('\n').First(line => line.StartsWith("  repeat", StringComparison.Ordinal))["  repeat".Length..];
        Assert.Matches("--only 1 --watch", repeat);
        Assert.Contains(
            "it broke in 2 of 2 runs",
            await RunAsync(1, repeat.Replace("--repeats 5", "--repeats 2", StringComparison.Ordinal))
        );
    }

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public async Task Pause_lasts_until_a_caller_gives_up_and_jobs_run_side_by_side()
    {
        await WriteScenarioAsync(
            "{ kind: pause, target: service ads, for: 1s, timeouts: 2s }",
            "{ kind: slow, target: service web, delay: 1ms, for: 1s }"
        );
        var output = await RunAsync(0, "swarm chaos run chaos.yaml --offline --jobs 2");
        Assert.Matches(@"(?s)\[2\] .*all shards have reported: 2 of 2", output);
        Assert.Matches(@"seed 1: held; not tested: .*the timeouts of worker in fault 1 \(it closed no connection in 3 s\)", output);
    }

    private async Task WriteScenarioAsync(params string[] cycles)
    {
        await WriteAsync("worker.yaml", Worker);
        await WriteAsync(
            "chaos.yaml",
            $$"""
            name: cause
            stack: [compose.yaml, worker.yaml]
            cluster: { managers: 1 }
            converge: 5s
            setup: { command: touch /www/x, in: web }
            probes: [{ http: "http://web/x" }]
            cycles: [{{string.Join(", ", cycles)}}]
            """
        );
    }
}
