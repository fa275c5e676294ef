using Microsoft.Extensions.Time.Testing;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Yaml;

namespace Swarm.Chaos.Tests.Probes;

public sealed class ProbeRunTests
{
    [Fact]
    public async Task Request_that_is_open_at_the_end_still_counts()
    {
        var (time, answer) = (new FakeTimeProvider(), new TaskCompletionSource<(int, string)>());
        var spec = ProbeLimits.Process.Read(YamlMap.Parse("probe", new StringReader("timeout: 60s")), "tests");
        using var probe = new ProbeRun(spec, new CommandQuestion((_, token) => answer.Task.WaitAsync(token), spec), time);
        using var stop = new CancellationTokenSource();
        var running = probe.RunAsync(stop.Token, CancellationToken.None);
        await stop.CancelAsync();
        Assert.Empty(probe.Settled(time.Start));

        answer.SetResult((1, "1 failed"));
        await running;
        Assert.Equal("exit status 1: 1 failed", Assert.Single(probe.Answered(time.Start, time.Start)).Error);
    }

    [Theory]
    [InlineData("expect: x", 1)]
    [InlineData("errors: 0%", 4)]
    [InlineData("longest-gap: 1s", 9)]
    public async Task Probe_keeps_its_rate_only_if_it_has_a_limit_that_needs_that(string keys, int requests)
    {
        var (time, asked) = (new FakeTimeProvider(), 0);
        var map = YamlMap.Parse("probe", new StringReader(keys));
        var spec = ProbeLimits.ForCycles(ProbeLimits.Request.Read(map, "slow"), map);
        using var probe = new ProbeRun(spec, new CommandQuestion(HangAsync, spec), time);
        using var stop = new CancellationTokenSource(TimeSpan.FromMilliseconds(440), time);
        await time.DriveAsync(async () =>
        {
            await probe.RunAsync(stop.Token, stop.Token);
            return true;
        });
        Assert.InRange(asked, Math.Min(requests, 5), requests);

        async Task<(int, string)> HangAsync(CommandSpec command, CancellationToken cancellation)
        {
            asked++;
            await Task.Delay(Timeout.InfiniteTimeSpan, time, cancellation);
            return (0, "");
        }
    }
}
