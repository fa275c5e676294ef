using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using static Swarm.Chaos.Tests.Checkers.Ops;

namespace Swarm.Chaos.Tests.Checkers;

public sealed class WriteGapTests
{
    [Theory]
    [InlineData(800, 0, Verdict.Held)]
    [InlineData(700, 0, Verdict.Violated)]
    [InlineData(700, 200, Verdict.Unknown)]
    public void Time_between_acknowledged_writes_has_a_limit(int limit, int stall, Verdict verdict)
    {
        var gap = WriteGap.Of(
            [Create("a", 0, 100), Create("b", 400, 500, Outcome.Unknown), Read("a", 500, 600), Create("c", 800, 900)],
            Ms(1000)
        );
        Assert.Equal(verdict, gap.Judge("set", Ms(limit), new Stalls([(Ms(300), Ms(300 + stall))])).Verdict);
    }

    [Theory]
    [InlineData("web", "no answer within 5 s", 1)]
    [InlineData("web", "status 503", 0)]
    [InlineData("cache", "no answer within 5 s", 0)]
    public void Request_that_hangs_with_another_service_is_named(string asked, string error, int remarks)
    {
        var pause = new FaultEvent(1, "pause", "cache.1 paused", Ms(0), Ms(8000), false, null) { Hits = [new("cache", 1, 1)] };
        var write = Create("a", 100, 5100, Outcome.Unknown) with { Error = error };
        Assert.Equal(remarks, HangingRequests.Describe([write], [asked], [pause]).Count());
    }
}
