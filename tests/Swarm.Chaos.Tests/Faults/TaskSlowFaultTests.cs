using Swarm.Chaos.Faults;

namespace Swarm.Chaos.Tests.Faults;

public sealed class TaskSlowFaultTests
{
    [Fact]
    public void Delays_stay_within_their_range()
    {
        var range = new Span(TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(300));
        var link = TaskLinkFault
            .All.Single(fault => fault.Kind == "slow")
            .Quality(
                new FaultSpec
                {
                    Kind = "slow",
                    Every = default,
                    For = default,
                    By = range,
                }
            );
        Assert.Equal(range, new Span(link.Delay - link.Jitter, link.Delay + link.Jitter));
    }
}
