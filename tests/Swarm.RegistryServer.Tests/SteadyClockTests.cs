using Microsoft.Extensions.Time.Testing;
using Swarm.RegistryServer.Content;
using Swarm.Testing;

namespace Swarm.RegistryServer.Tests;

public sealed class SteadyClockTests
{
    [Theory]
    [InlineData(30, 30, 0)]
    [InlineData(30, 150, 30)]
    [InlineData(-30, 0, -30)]
    public void Step_back_is_followed_at_once_and_a_step_forward_after_the_delay(int stepDays, int minutesLater, int followedDays)
    {
        var (right, error) = (new FakeTimeProvider(), TimeSpan.Zero);
        var clock = new SteadyClock(new WrongClock(right, () => error), TimeSpan.FromHours(1));
        error = TimeSpan.FromDays(stepDays);
        for (var minute = 0; minute < minutesLater; minute++)
        {
            right.Advance(TimeSpan.FromMinutes(1));
            clock.Now();
        }

        Assert.Equal(TimeSpan.FromDays(followedDays), clock.Now() - right.GetUtcNow());
    }
}
