using Swarm.Chaos.Checkers;
using Swarm.Chaos.Live;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;

namespace Swarm.Chaos.Tests.Live;

public sealed class LiveRunTests : IDisposable
{
    private static readonly (string, string) Allowed = (LiveContainers.Label, LiveContainers.Allowed);
    private readonly FakeEngine _engine = new();

    public void Dispose() => _engine.Dispose();

    [Fact]
    public async Task Only_containers_with_the_label_are_broken_and_all_run_again()
    {
        _engine.Add("web-1", Allowed);
        _engine.Add("web-2");
        _engine.Add("other", Allowed);
        var report = await RunAsync("{ kind: kill, target: task, at: 100ms }, { kind: pause, target: task, at: 200ms, for: 100ms }");
        Assert.Equal(["kill web-1", "start web-1", "pause web-1", "unpause web-1"], _engine.Changes);
        Assert.Equal("running", _engine.StateOf("web-1"));
        Assert.Equal(Verdict.Held, report.Verdict);
    }

    [Fact]
    public async Task No_more_containers_are_broken_at_once_than_allowed()
    {
        _engine.Add("web-1", Allowed);
        _engine.Add("web-2", Allowed);
        var report = await RunAsync("{ kind: pause, target: service web*, at: 100ms, for: 100ms }");
        Assert.Empty(_engine.Changes);
        Assert.Equal(Verdict.Unknown, report.Verdict);
        Assert.Contains("would exceed the limit of 1", Assert.Single(report.Faults).What, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Interrupted_run_resumes_what_it_paused()
    {
        _engine.Add("web-1", Allowed);
        using var stop = new CancellationTokenSource();
        var run = RunAsync("{ kind: pause, target: task, at: 10ms, for: 900ms }", stop.Token);
        while (_engine.StateOf("web-1") != "paused")
        {
            await Task.Yield();
        }

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run);
        Assert.Equal("running", _engine.StateOf("web-1"));
    }

    [Fact]
    public async Task Containers_without_the_label_are_refused()
    {
        _engine.Add("web-1");
        var refusal = await Assert.ThrowsAsync<RunException>(() => RunAsync("{ kind: kill, target: task, at: 10ms }"));
        Assert.Contains("has the label swarm.chaos=allow", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(_engine.Changes);
    }

    [Fact]
    public void Faults_that_need_a_lab_are_refused() =>
        Assert.StartsWith(
            "live.yaml:5: containers in use support only kill, stop, pause",
            Assert.Throws<ScenarioException>(() => Read("{ kind: cpu, target: task }")).Message,
            StringComparison.Ordinal
        );

    private async Task<RunReport> RunAsync(string faults, CancellationToken cancellation = default) =>
        await new LiveRun(
            Read(faults),
            seed: 1,
            new LiveOptions([_engine.Client], AtOnce: 1, "live.yaml", static _ => { }),
            TimeProvider.System
        ).RunAsync(cancellation);

    private static Scenario Read(string faults) =>
        ScenarioReader.Read(
            "live.yaml",
            new StringReader(
                $"""
                name: live
                running: ["web*"]
                duration: 1s
                probes: [command: "true"]
                faults: [{faults}]
                """
            )
        );
}
