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
}
