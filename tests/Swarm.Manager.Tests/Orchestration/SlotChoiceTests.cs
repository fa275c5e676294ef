using Swarm.Manager.Orchestration;
using Swarm.Model;

namespace Swarm.Manager.Tests.Orchestration;

/// <summary>Which slots a service keeps and adds.</summary>
public sealed class SlotChoiceTests
{
    [Theory]
    [InlineData(2, "1 a Running Running, 2 a Running Running, 3 b Running Running", "1")]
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
    [InlineData(ServiceMode.GlobalJob, "0 a Complete Running, 0 down Running Running", NodeState.Down, true)]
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
    [InlineData("1 down Running Running, 1 - Pending Ready", "0 new1Ready")]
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
}
