using Microsoft.Extensions.Time.Testing;
using Swarm.Model;

namespace Swarm.Manager.Tests.Features;

/// <summary>Runs the example of src/Swarm.Manager/Features/README.md.</summary>
public sealed class ExampleLoopTests
{
    [Fact]
    public void Service_is_removed_when_it_reaches_its_age()
    {
        var loops = new LoopDriver(new FakeTimeProvider(), new ExampleLoop());
        var spec = LabelledCluster.Spec(ServiceMode.Replicated, "busybox", "example.after=1h");
        loops.Write(transaction => transaction.Create(new Service { Id = "s", Spec = spec }));
        Assert.False(IsRemovedAfter(TimeSpan.FromMinutes(59)));
        Assert.True(IsRemovedAfter(TimeSpan.FromMinutes(1)));

        bool IsRemovedAfter(TimeSpan wait)
        {
            loops.Time.Advance(wait);
            loops.Settle();
            return loops.View.Services.Find("s")!.PendingDelete;
        }
    }
}
