using Swarm.Images.Events;

namespace Swarm.Images.Tests;

public sealed class EventBusTests
{
    [Fact]
    public void History_is_limited_by_the_size_of_labels()
    {
        var events = new EventBus(TimeProvider.System);
        var large = new Dictionary<string, string> { ["label"] = new('x', 400_000) };
        for (var i = 0; i < 5; i++)
        {
            events.Publish("container", "create", $"{i}", large);
        }

        using (var subscription = events.Subscribe())
        {
            Assert.Equal(["3", "4"], subscription.Recent.Select(message => message.Actor.ID));
        }

        events.Publish("container", "create", "huge", new Dictionary<string, string> { ["label"] = new('x', 12_000_000) });
        events.Publish("container", "destroy", "small", new Dictionary<string, string>());
        using var last = events.Subscribe();
        Assert.Equal(["small"], last.Recent.Select(message => message.Actor.ID));
    }
}
