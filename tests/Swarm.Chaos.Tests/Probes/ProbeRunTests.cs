using System.Threading.Channels;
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
    [InlineData("longest-gap: 1s", 10)]
    public async Task Probe_keeps_its_rate_only_if_it_has_a_limit_that_needs_that(string keys, int requests)
    {
        var (time, asked) = (new PacedClock(), 0);
        var map = YamlMap.Parse("probe", new StringReader(keys));
        var spec = ProbeLimits.ForCycles(ProbeLimits.Request.Read(map, "slow"), map);
        using var probe = new ProbeRun(spec, new CommandQuestion(HangAsync, spec), time);
        using var stop = new CancellationTokenSource();
        var running = probe.RunAsync(stop.Token, stop.Token);
        await time.NextTickAsync(spec.Every);
        for (var tick = 1; tick < 10; tick++)
        {
            time.Advance(spec.Every);
            await time.NextTickAsync(spec.Every);
        }

        await stop.CancelAsync();
        await running;
        Assert.Equal(requests, asked);

        async Task<(int, string)> HangAsync(CommandSpec command, CancellationToken cancellation)
        {
            asked++;
            await Task.Delay(Timeout.InfiniteTimeSpan, time, cancellation);
            return (0, "");
        }
    }

    private sealed class PacedClock : FakeTimeProvider
    {
        private readonly Channel<TimeSpan> _timers = Channel.CreateUnbounded<TimeSpan>();

        /// <summary>Waits until the probe sleeps.</summary>
        public async Task NextTickAsync(TimeSpan every)
        {
            while (await _timers.Reader.ReadAsync() != every) { }
        }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = base.CreateTimer(callback, state, dueTime, period);
            _timers.Writer.TryWrite(dueTime);
            return timer;
        }
    }
}
