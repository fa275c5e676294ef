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
}
