using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Records;

namespace Swarm.Engine.Tests.Containers;

public sealed class RestartDecisionTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("no", 1, false)]
    [InlineData("on-failure", 0, false)]
    [InlineData("on-failure", 1, true)]
    [InlineData("always", 0, true)]
    [InlineData("unless-stopped", 0, true)]
    public void Restart_policy_decides_whether_a_container_restarts(string policy, int exitCode, bool restarts) =>
        Assert.Equal(restarts, RestartDecision.DelayOf(new RestartPolicy { Name = policy }, Ended(exitCode), TimeSpan.Zero) is not null);

    [Theory]
    [InlineData("always")]
    [InlineData("unless-stopped")]
    public void Container_stopped_by_the_user_stays_stopped(string policy) =>
        Assert.Null(RestartDecision.DelayOf(new RestartPolicy { Name = policy }, Ended(137) with { StoppedByUser = true }, TimeSpan.Zero));

    [Fact]
    public void On_failure_stops_after_the_maximum_number_of_restarts() =>
        Assert.Null(
            RestartDecision.DelayOf(
                new RestartPolicy { Name = "on-failure", MaximumRetryCount = 3 },
                Ended(1) with
                {
                    RestartCount = 3,
                },
                TimeSpan.Zero
            )
        );

    [Fact]
    public void Restart_delay_doubles_up_to_a_minute_and_resets_after_a_stable_run()
    {
        var always = new RestartPolicy { Name = "always" };
        List<double> waits = [];
        for (var last = TimeSpan.Zero; waits.Count < 12; waits.Add(last.TotalSeconds))
        {
            last = RestartDecision.DelayOf(always, Ended(1) with { RestartCount = waits.Count }, last)!.Value;
        }

        Assert.Equal([0.1, 0.2, 0.4, 0.8, 1.6, 3.2, 6.4, 12.8, 25.6, 51.2, 60, 60], waits);
        Assert.Equal(
            TimeSpan.FromMilliseconds(100),
            RestartDecision.DelayOf(
                always,
                Ended(1) with
                {
                    RestartCount = 500,
                    RunTime = TimeSpan.FromSeconds(11),
                },
                TimeSpan.FromMinutes(1)
            )
        );
    }

    [Fact]
    public void Daemon_start_restarts_stopped_containers_with_always_but_not_unless_stopped()
    {
        var stopped = Ended(0) with { StoppedByUser = true };
        Assert.False(RestartDecision.RestartsWithDaemon(new RestartPolicy { Name = "unless-stopped" }, stopped));
        Assert.True(RestartDecision.RestartsWithDaemon(new RestartPolicy { Name = "always" }, stopped));
    }

    /// <summary>
    /// These containers ended while no daemon was running. Otherwise they would be waiting for their restart, and not
    /// be in the state Exited.
    /// </summary>
    [Theory]
    [InlineData(1, 0, false, true)]
    [InlineData(0, 0, false, false)]
    [InlineData(1, 3, false, false)]
    [InlineData(1, 0, true, false)]
    public void Daemon_start_restarts_failed_containers_up_to_the_maximum(int exitCode, int restarts, bool stopped, bool wanted) =>
        Assert.Equal(
            wanted,
            RestartDecision.RestartsWithDaemon(
                new RestartPolicy { Name = "on-failure", MaximumRetryCount = 3 },
                Ended(exitCode) with
                {
                    RestartCount = restarts,
                    StoppedByUser = stopped,
                }
            )
        );

    private static ContainerState Ended(int exitCode) =>
        new()
        {
            Status = ContainerStatus.Exited,
            ExitCode = exitCode,
            StartedAt = Start,
            RunTime = TimeSpan.FromSeconds(1),
        };
}
