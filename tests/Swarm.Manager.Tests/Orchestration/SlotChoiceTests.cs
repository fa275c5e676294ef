using Swarm.Manager.Orchestration;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;

namespace Swarm.Manager.Tests.Orchestration;

/// <summary>Which slots a service keeps and adds.</summary>
public sealed class SlotChoiceTests
{
    [Theory]
    [InlineData(2, "1 a Running Running, 2 a Running Running, 3 b Running Running", "1")]
    [InlineData(1, "1 a Running Running, 1 b Assigned Ready, 2 b Running Running", "1 2")]
    [InlineData(1, "1 drained Running Running, 2 a Running Running", "0")]
    [InlineData(1, "1 down Running Running, 2 drained Running Running", "0")]
    public void Scaling_down_keeps_the_tasks_that_serve_stay_and_are_spread(ulong replicas, string tasks, string removed)
    {
        var stored = new StoredTasks(new OrchestrationLoop(new Random(1)), new() { Replicas = replicas }, tasks);
        Assert.Equal(removed, stored.After(task => task.DesiredState == TaskState.Remove));
    }

    [Theory]
    [InlineData("data", 1, "1 a Running Running, 2 b Running Running", "1")]
    [InlineData("data{{.Task.Slot}}", 1, "1 a Starting Running, 2 b Running Running", "0")]
    [InlineData("data{{.Task.Slot}}", 2, "1 a Running Running", "0 new3Running")]
    public void Slots_with_data_stay_longest_and_return_first(string source, ulong replicas, string tasks, string live)
    {
        var container = new ContainerSpec
        {
            Mounts =
            [
                new()
                {
                    Type = MountType.Volume,
                    Source = source,
                    Target = "/data",
                },
            ],
        };
        var spec = new ServiceSpec
        {
            Annotations = new() { Name = "db" },
            Replicas = replicas,
            Task = new() { Container = container },
        };
        var stored = new StoredTasks(new OrchestrationLoop(new Random(1)), spec, tasks);
        var volume = new ServiceVolume
        {
            Id = "volume",
            Name = "data",
            NodeId = "b",
            Users = [new() { ServiceName = "db", Slot = 4 }, new() { ServiceName = "db", Slot = 3 }],
        };
        stored.Loops.Write(change =>
            change
                .Create(volume)
                .Create(
                    new ServiceVolume
                    {
                        Id = "namesake",
                        Name = "data",
                        NodeId = "down",
                    }
                )
        );
        Assert.Equal(live, stored.After(task => task.DesiredState <= TaskState.Running));
    }

    [Theory]
    [InlineData(ServiceMode.ReplicatedJob, "1 a Running Running, 1 b Complete Shutdown withdrawn", "new2Running")]
    [InlineData(ServiceMode.ReplicatedJob, "1 a Failed Running", "new2Running")]
    [InlineData(ServiceMode.ReplicatedJob, "1 a Shutdown Shutdown", "new1Running")]
    [InlineData(ServiceMode.ReplicatedJob, "1 a Shutdown Shutdown, 1 b Running Shutdown", "new1Ready")]
    [InlineData(ServiceMode.ReplicatedJob, "1 a Running Running, 1 b Failed Running", "0")]
    [InlineData(ServiceMode.ReplicatedJob, "1 down Assigned Shutdown, 1 b Failed Shutdown", "new2Running")]
    [InlineData(ServiceMode.ReplicatedJob, "1 down Assigned Running", "0")]
    [InlineData(ServiceMode.ReplicatedJob, "1 down Ready Ready", "new1Running")]
    [InlineData(ServiceMode.ReplicatedJob, "1 down Running Shutdown", "new1Ready")]
    [InlineData(ServiceMode.ReplicatedJob, "1 down Running Remove", "")]
    [InlineData(ServiceMode.GlobalJob, "0 a Failed Shutdown, 0 b Complete Shutdown", "")]
    public void A_job_without_restarts_runs_each_slot_to_one_end(ServiceMode mode, string tasks, string live)
    {
        var spec = new ServiceSpec
        {
            Mode = mode,
            TotalCompletions = 3,
            Task = new() { Restart = new() { Condition = RestartCondition.None } },
        };
        Assert.Equal(
            live,
            new StoredTasks(new OrchestrationLoop(new Random(1)), spec, tasks).After(task => task.DesiredState <= TaskState.Running)
        );
    }

    [Theory]
    [InlineData(ServiceMode.ReplicatedJob, "1 a Complete Running, 2 a Complete Running", NodeState.Suspect, true)]
    [InlineData(ServiceMode.ReplicatedJob, "1 a Complete Running, 2 down Running Running", NodeState.Ready, false)]
    [InlineData(ServiceMode.ReplicatedJob, "1 a Complete Running, 2 a Complete Running, 2 b Running Shutdown", NodeState.Ready, false)]
    [InlineData(ServiceMode.GlobalJob, "0 a Complete Running, 0 down Running Running", NodeState.Down, false)]
    [InlineData(ServiceMode.GlobalJob, "0 a Complete Running, 0 down Ready Ready", NodeState.Down, true)]
    [InlineData(ServiceMode.GlobalJob, "0 a Complete Running", NodeState.Suspect, false)]
    public void A_scheduled_run_ends_when_nothing_can_follow(ServiceMode mode, string tasks, NodeState other, bool hasEnded)
    {
        var loops = new StoredTasks(new OrchestrationLoop(new Random(1)), new() { Mode = mode, TotalCompletions = 2 }, tasks).Loops;
        loops.Node("b", node => node with { Status = new() { State = other } });
        loops.Write(change => change.Update(loops.View.Services.Single() with { Cron = new() }));
        loops.Settle();
        Assert.Equal(hasEnded, loops.View.Services.Single().Job!.IsHeld);
    }

    [Theory]
    [InlineData("1 a Assigned Running", "0")]
    [InlineData("1 - Pending Ready", "new1Running")]
    [InlineData("1 down Running Running, 1 - Pending Ready", "0")]
    public void A_change_of_a_job_renews_only_its_tasks_without_a_node(string tasks, string live)
    {
        var spec = new ServiceSpec { Mode = ServiceMode.ReplicatedJob, TotalCompletions = 1 };
        var stored = new StoredTasks(new OrchestrationLoop(new Random(1)), spec, tasks);
        var changed = stored.Loops.View.Services.Single() with { SpecVersion = 1, Spec = spec with { Task = new() { PidsLimit = 9 } } };
        stored.Loops.Write(change => change.Update(changed));
        Assert.Equal(live, stored.After(task => task.DesiredState <= TaskState.Running));
    }

    [Theory]
    [InlineData("1 a Starting Running, 1 b Running Running", "1")]
    [InlineData("1 a Running Running, 1 b Running Running", "0")]
    [InlineData("1 down Running Running, 1 drained Assigned Ready", "0 new1Ready")]
    [InlineData("1 down Running Running, 1 down Running Running", "0 new1Ready")]
    [InlineData("1 down Running Running, 1 drained Failed Running", "0 1")]
    [InlineData("1 drained Running Running, 1 a Assigned Running", "0 1")]
    [InlineData("1 a Failed Shutdown, 1 drained Assigned Running", "new1Ready")]
    [InlineData("1 a Orphaned Running", "new1Running")]
    [InlineData("1 b Running Shutdown, 1 a Orphaned Running", "new1Ready")]
    [InlineData("1 removed Running Running", "new1Running")]
    [InlineData("1 a Complete Running", "")]
    [InlineData("1 a Failed Running", "new1Ready")]
    public void A_slot_keeps_the_task_that_serves_or_can(string tasks, string live)
    {
        var spec = new ServiceSpec { Task = new() { Restart = new() { Condition = RestartCondition.OnFailure } } };
        Assert.Equal(
            live,
            new StoredTasks(new OrchestrationLoop(new Random(1)), spec, tasks).After(task => task.DesiredState <= TaskState.Running)
        );
    }

    [Theory]
    [InlineData("Rejected", false, 1, "0 new1Ready")]
    [InlineData("Failed", true, 5, "0 new1Ready")]
    [InlineData("Failed", false, 5, "0 1")]
    public void A_successor_without_restarts_is_tried_again_unless_it_has_crashed(
        string state,
        bool isExitUnknown,
        int seconds,
        string live
    )
    {
        var spec = new ServiceSpec { Task = new() { Restart = new() { Condition = RestartCondition.None } } };
        var stored = new StoredTasks(new OrchestrationLoop(new Random(1)), spec, $"1 down Running Running, 1 a {state} Running");
        var next = stored.Loops.View.Tasks.Find("1")!;
        stored.Loops.Write(change => change.Update(next with { Status = next.Status with { IsExitUnknown = isExitUnknown } }));
        stored.Loops.Settle();
        stored.Loops.Time.Advance(TimeSpan.FromSeconds(seconds));
        Assert.Equal(live, stored.After(task => task.DesiredState <= TaskState.Running));
    }

    [Theory]
    [InlineData("1 removed Running Running")]
    [InlineData("1 a Orphaned Running")]
    [InlineData("1 a Failed Running")]
    public void A_replacement_that_need_not_wait_takes_one_commit(string tasks)
    {
        var stored = Stored(new() { Task = new() { Restart = new() { Delay = TimeSpan.Zero } } }, tasks);
        Assert.Equal("new1Running", stored.After(task => task is { DesiredState: TaskState.Running, DelayedSince: null }));
        Assert.Single(stored.Loops.View.Tasks.DistinctBy(task => task.Meta.Version));
    }

    [Theory]
    [InlineData("1 down Running Running, 2 a Starting Running", false, true)]
    [InlineData("1 down Running Running, 2 a Running Running", false, false)]
    [InlineData("1 down Running Running, 2 a Running Running", true, true)]
    [InlineData("1 a Failed Running, 2 a Starting Running", false, false)]
    public void A_replacement_is_provisional_if_most_nodes_or_all_tasks_are_lost(string tasks, bool isAwaited, bool isProvisional)
    {
        var stored = Stored(new() { Replicas = 2 }, tasks);
        stored.Loops.Node("down", node => node with { Status = node.Status with { IsAwaited = isAwaited } });
        Assert.Equal(isProvisional ? "new1Ready" : "", stored.After(task => task.IsProvisional));
    }

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public void A_provisional_task_passes_that_on_only_when_it_is_being_moved(bool isProvisional, bool isRelocating, bool passesOn)
    {
        var stored = Stored(new(), "1 a Failed Running");
        stored.Change("0", task => task with { IsProvisional = isProvisional, IsRelocating = isRelocating });
        Assert.Equal(passesOn ? "new1Ready" : "", stored.After(task => task is { IsProvisional: true, DesiredState: TaskState.Ready }));
    }

    [Fact]
    public void A_successor_that_was_withdrawn_does_not_revive_a_slot_without_restarts()
    {
        var spec = new ServiceSpec { Task = new() { Restart = new() { Condition = RestartCondition.None } } };
        var stored = Stored(spec, "1 a Failed Running, 1 b Assigned Running");
        Assert.Equal("1", stored.After(task => task.IsWithdrawn));
        stored.Change("1", task => task with { Status = new() { State = TaskState.Shutdown } });
        Assert.Equal("", stored.After(task => task.DesiredState <= TaskState.Running));
    }

    [Theory]
    [InlineData("-", "")]
    [InlineData("a", "")]
    [InlineData("b", "1")]
    public void After_a_rejection_only_a_task_on_another_node_skips_the_delay(string node, string started)
    {
        var stored = Stored(new(), $"1 a Rejected Shutdown, 1 {node} Pending Ready");
        stored.Change("1", task => task with { Restarts = 1 });
        Assert.Equal(started, stored.After(task => task.DesiredState == TaskState.Running));
    }

    [Fact]
    public void A_job_restarts_its_tasks_by_its_latest_policy()
    {
        var stored = Stored(new() { Mode = ServiceMode.ReplicatedJob, TotalCompletions = 1 }, "1 a Failed Running");
        stored.Change("0", task => task with { Spec = new() { Restart = new() { Condition = RestartCondition.None } } });
        Assert.Equal("new1Ready", stored.After(task => task.DesiredState <= TaskState.Running));
    }

    [Theory]
    [InlineData("node.id==a", "0")]
    [InlineData("node.id==b", "")]
    public void A_task_that_was_just_assigned_gets_new_constraints_only_if_its_node_meets_them(string constraint, string renumbered)
    {
        var stored = Stored(new(), "1 a Assigned Running");
        stored.Loops.Settle();
        var spec = new ServiceSpec { Task = new() { Placement = new() { Constraints = [constraint] } } };
        stored.Loops.Write(change => change.Update(Revisions.Change(stored.Loops.View.Services.Single(), spec, author: "", default)));
        Assert.Equal(renumbered, stored.After(task => task is { Id: "0", Revision: 2 }));
    }

    [Fact]
    public void A_task_that_was_just_assigned_leaves_a_node_that_no_longer_suits_it()
    {
        var stored = Stored(new() { Task = new() { Placement = new() { Constraints = ["node.id==b"] } } }, "1 a Assigned Running");
        Assert.Equal("new1Ready", stored.After(task => task.DesiredState <= TaskState.Running));
    }

    [Fact]
    public void A_drain_gives_a_late_successor_its_own_time_to_find_a_node()
    {
        var stored = Stored(new() { Replicas = 2 }, "1 drained Running Running, 1 - Pending Ready, 2 a Running Running");
        stored.Loops.Node("drained", node => node with { DrainedAt = stored.Loops.Time.GetUtcNow().AddMinutes(-1) });
        stored.Change("1", task => task with { Status = task.Status with { Obstacle = TaskObstacle.NoNode } });
        Assert.Equal("", stored.After(task => task.DesiredState == TaskState.Shutdown));
        stored.Loops.Time.Advance(TimeSpan.FromSeconds(30));
        Assert.Equal("0", stored.After(task => task.DesiredState == TaskState.Shutdown));
    }

    [Fact]
    public void Scaling_down_gives_its_reason_also_to_a_task_that_waits() =>
        Assert.Equal(
            "0",
            Stored(new() { Replicas = 0 }, "1 a Ready Ready").After(task => task.Status.Error == "the service was scaled down")
        );

    private static StoredTasks Stored(ServiceSpec spec, string tasks) => new(new OrchestrationLoop(new Random(1)), spec, tasks);
}
