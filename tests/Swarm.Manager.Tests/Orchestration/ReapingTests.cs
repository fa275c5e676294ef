using Swarm.Manager.Orchestration.Reaping;
using Swarm.Model;

namespace Swarm.Manager.Tests.Orchestration;

/// <summary>Which old tasks the reaper keeps.</summary>
public sealed class ReapingTests
{
    [Theory]
    [InlineData(-1, 0, "1 a Failed Shutdown, 1 a Failed Shutdown", "0 1")]
    [InlineData(2, 0, "1 a Failed Shutdown, 1 b Failed Shutdown, 1 a Failed Shutdown, 2 a Failed Shutdown", "1 2 3")]
    [InlineData(0, 0, "1 a Failed Shutdown, 1 a Running Running", "1")]
    [InlineData(0, 0, "1 a Failed Shutdown, 1 a Shutdown Shutdown, 1 a Failed Shutdown withdrawn", "1 2")]
    [InlineData(0, 0, "1 a Failed Shutdown, 1 a Shutdown Shutdown", "1")]
    [InlineData(0, 1, "1 a Failed Shutdown, 1 a Failed Shutdown, 1 a Failed Shutdown, 1 a Shutdown Shutdown, 1 a Ready Ready", "1 2 3 4")]
    [InlineData(0, 0, "1 down Running Shutdown, 1 a Assigned Shutdown, 1 gone Assigned Shutdown, 1 a Running Running", "0 1 3")]
    [InlineData(5, 0, "1 down Running Remove, 1 a Running Remove, 1 - Pending Shutdown, 1 gone Assigned Shutdown", "1 3")]
    public void History_has_the_limit_of_the_cluster_and_what_restarts_count(long limit, ulong attempts, string tasks, string kept)
    {
        var stored = new StoredTasks(new ReapingLoop(), new() { Task = new() { Restart = new() { MaxAttempts = attempts } } }, tasks);
        stored.Loops.Write(change =>
            change.Create(
                new Cluster
                {
                    Id = "cluster",
                    Spec = new() { TaskHistoryRetentionLimit = limit },
                }
            )
        );
        stored.Loops.ChangeLeader();
        Assert.Equal(kept, stored.After(_ => true));
    }

    [Theory]
    [InlineData(ServiceMode.Global, "0 a Failed Shutdown, 0 b Failed Shutdown, 0 gone Failed Shutdown", "0 1")]
    [InlineData(ServiceMode.ReplicatedJob, "1 a Complete Shutdown, 1 a Failed Shutdown, 1 a Failed Shutdown", "0 2")]
    public void Each_node_keeps_its_last_task_and_a_job_its_completions(ServiceMode mode, string tasks, string kept)
    {
        var stored = new StoredTasks(new ReapingLoop(), new() { Mode = mode }, tasks);
        stored.Loops.Write(change =>
            change.Create(
                new Cluster
                {
                    Id = "cluster",
                    Spec = new() { TaskHistoryRetentionLimit = 0 },
                }
            )
        );
        Assert.Equal(kept, stored.After(_ => true));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_attachment_is_deleted_when_it_has_ended(bool hasNewLeader)
    {
        var stored = new StoredTasks(
            new ReapingLoop(),
            new() { Task = new() { Attached = new() } },
            "0 a Rejected Running, 0 a Running Running"
        );
        if (hasNewLeader)
        {
            stored.Loops.ChangeLeader();
        }

        Assert.Equal("1", stored.After(_ => true));
    }
}
