using Microsoft.Extensions.Time.Testing;
using Swarm.Engine.Volumes.Transfer;

namespace Swarm.Engine.Tests.Volumes;

public sealed class SettlingTimeTests
{
    [Theory]
    [InlineData(-60)]
    [InlineData(60)]
    public void File_that_changes_during_a_pass_has_not_settled_although_the_clock_jumps(int minutes)
    {
        var (time, error) = (new FakeTimeProvider(), TimeSpan.Zero);
        var clock = new WrongClock(time, () => error);
        var yesterday = clock.GetUtcNow().AddDays(-1).ToUnixTimeSeconds();
        var settled = new SettlingTime(clock);

        time.Advance(TimeSpan.FromMinutes(1));
        error = TimeSpan.FromMinutes(minutes);
        var changed = clock.GetUtcNow().ToUnixTimeSeconds();
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.False(settled.IsAfter(changed));

        error = TimeSpan.Zero;
        Assert.False(settled.IsAfter(changed));
        Assert.True(settled.IsAfter(yesterday));
    }
}
