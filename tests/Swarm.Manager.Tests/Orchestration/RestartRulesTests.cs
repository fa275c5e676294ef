using Swarm.Manager.Orchestration.Restart;
using Swarm.Model;

namespace Swarm.Manager.Tests.Orchestration;

public sealed class RestartRulesTests
{
    [Theory]
    [InlineData(59, false)]
    [InlineData(60, true)]
    public void Only_the_failures_within_the_window_count(int secondsApart, bool isAllowed)
    {
        var first = new SwarmTask
        {
            Status = new() { State = TaskState.Failed, ReportedAt = DateTimeOffset.UnixEpoch },
        };
        var second = first with
        {
            Restarts = 1,
            Status = first.Status with { ReportedAt = DateTimeOffset.UnixEpoch.AddSeconds(secondsApart) },
        };
        Assert.Equal(isAllowed, RestartRules.Allows(new() { MaxAttempts = 1, Window = TimeSpan.FromMinutes(1) }, second, [first, second]));
    }

    [Fact]
    public void A_rejection_has_a_delay_even_if_the_policy_has_none()
    {
        var rejected = new SwarmTask { Status = new() { State = TaskState.Rejected } };
        Assert.Equal(TimeSpan.FromSeconds(1), RestartRules.DelayAfter(new() { Delay = TimeSpan.Zero }, [rejected]));
    }
}
