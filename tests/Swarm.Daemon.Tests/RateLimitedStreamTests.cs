using System.Threading.RateLimiting;
using Swarm.Daemon.Images;

namespace Swarm.Daemon.Tests;

public sealed class RateLimitedStreamTests
{
    [Fact]
    public async Task Streams_of_a_limiter_share_its_rate_and_keep_every_byte()
    {
        var options = new TokenBucketRateLimiterOptions
        {
            AutoReplenishment = false,
            ReplenishmentPeriod = TimeSpan.FromTicks(1),
            TokenLimit = 8,
            TokensPerPeriod = 8,
            QueueLimit = 100,
        };
        using var limiter = new TokenBucketRateLimiter(options);
        await using var first = new RateLimitedStream(new MemoryStream([1, 2, 3, 4, 5, 6, 7, 8, 9]), limiter);
        await using var second = new RateLimitedStream(new MemoryStream([10]), limiter);
        var buffer = new byte[8];

        Assert.Equal(8, await first.ReadAsync(buffer));
        Assert.Equal([1, 2, 3, 4, 5, 6, 7, 8], buffer);
        var waiting = second.ReadAsync(buffer).AsTask();
        Assert.False(waiting.IsCompleted);

        Assert.True(limiter.TryReplenish());
        Assert.Equal(1, await waiting);
        Assert.Equal(10, buffer[0]);
        Assert.Equal(8, first.Position);
    }
}
