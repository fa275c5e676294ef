using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Store.Tests;

public sealed class CoreLoggerTests
{
    [Fact]
    public void Slow_member_is_reported_once_a_minute_and_everything_else_at_once()
    {
        var time = new FakeTimeProvider();
        var written = new LogLines();
        var logger = new CoreLogger(written, time);
        Report();
        Report();
        time.Advance(TimeSpan.FromSeconds(59));
        Report();
        Assert.Equal(["slow", "other", "other", "other"], written);

        time.Advance(TimeSpan.FromSeconds(1));
        Report();
        Assert.Equal(["slow", "other"], written.Skip(4));

        void Report()
        {
            logger.Log(LogLevel.Warning, new EventId(CoreLogger.SlowMember), "slow", null, (text, _) => text);
            logger.Log(LogLevel.Warning, new EventId(CoreLogger.SlowMember + 1), "other", null, (text, _) => text);
        }
    }
}
