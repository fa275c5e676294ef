using Microsoft.Extensions.Time.Testing;
using Swarm.Engine.Runtime;

namespace Swarm.Engine.Tests.Security;

public sealed class FirstCompilationsTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Starts_with_the_same_filter_wait_until_the_first_has_ended_or_hangs(bool hangs)
    {
        var (time, first, never) = (new FakeTimeProvider(), new TaskCompletionSource(), new TaskCompletionSource().Task);
        var compilations = new FirstCompilations(time);
        Assert.False(await compilations.WaitAsync("default", first.Task, CancellationToken.None));
        Assert.False(await compilations.WaitAsync("other", never, CancellationToken.None));

        var second = compilations.WaitAsync("default", never, CancellationToken.None);
        Assert.False(second.IsCompleted);
        if (hangs)
        {
            time.Advance(FirstCompilations.Patience);
        }
        else
        {
            first.SetResult();
        }

        Assert.True(await second.WaitAsync(TimeSpan.FromMinutes(1)));
    }
}
