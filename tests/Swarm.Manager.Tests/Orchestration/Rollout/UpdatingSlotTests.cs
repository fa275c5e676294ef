using Swarm.Manager.Orchestration;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;

namespace Swarm.Manager.Tests.Orchestration.Rollout;

/// <summary>
/// Slots between the stable revision 1 and revision 2. The update is on "trial", has "passed" it, or is "paused", "completed" or a
/// "rollback". Tasks are described as for <see cref="StoredTasks"/>, and those of revision 2 are listed by their ids.
/// </summary>
public sealed class UpdatingSlotTests
{
    private static readonly ServiceSpec NoRestarts = new() { Task = new() { Restart = new() { Condition = RestartCondition.None } } };

    [Theory]
    [InlineData("completed", "1 drained Running Running, 1 a Assigned Ready", "", "0 1")]
    [InlineData("completed", "1 drained Running Running, 1 - New Ready", "", "0 new1Ready")]
    [InlineData("trial", "1 a Running Running, 1 b Assigned Ready", "", "0 new1Ready")]
    [InlineData("trial", "1 drained Running Running, 1 a Assigned Ready", "1", "0 new1Ready")]
    [InlineData("passed", "1 drained Running Running, 1 a Assigned Ready", "1", "0 1")]
    public void A_successor_of_another_revision_stays_only_if_it_is_underway_and_risks_nothing(
        string phase,
        string tasks,
        string updated,
        string live
    ) => Assert.Equal(live, Live(Updating(new(), phase, tasks, updated)));

    [Theory]
    [InlineData("passed", "1 - Pending Running", "new1Running")]
    [InlineData("trial", "1 - Pending Running", "0 new1Ready")]
    [InlineData("passed", "1 - New Running", "0 new1Ready")]
    [InlineData("passed", "1 a Assigned Running", "0 new1Ready")]
    public void A_task_that_has_found_no_node_is_replaced_without_a_handover_after_the_trial(string phase, string tasks, string live) =>
        Assert.Equal(live, Live(Updating(new(), phase, tasks, updated: "")));

    [Theory]
    [InlineData("completed", "1 a Failed Running, 1 b Assigned Ready", "1", "1")]
    [InlineData("trial", "1 a Failed Running, 1 b Assigned Ready", "1", "1 new1Ready")]
    [InlineData("paused", "1 a Failed Running, 1 b Failed Running", "", "new1Ready")]
    [InlineData("passed", "1 removed Running Running, 1 b Assigned Ready", "1", "new1Ready new1Running")]
    public void A_successor_that_does_not_run_inherits_only_a_slot_of_its_revision(
        string phase,
        string tasks,
        string updated,
        string live
    ) => Assert.Equal(live, Live(Updating(new(), phase, tasks, updated)));

    [Fact]
    public void No_task_restarts_beside_a_successor_that_runs() =>
        Assert.Equal("0 1", Updating(new(), "trial", "1 a Failed Running, 1 b Running Running", "1").After(_ => true));

    [Fact]
    public void A_new_revision_does_not_wait_for_the_restart_delay_of_the_old_one()
    {
        var stored = Updating(new(), "completed", "1 a Rejected Ready", updated: "");
        stored.Change("0", task => task with { Restarts = 1 });
        Assert.Equal("new1Running", Live(stored));
    }

    [Fact]
    public void A_successor_without_a_node_keeps_the_update_from_the_next_slot()
    {
        var stored = Updating(new() { Replicas = 2 }, "trial", "1 a Running Running, 1 - Pending Ready, 2 b Running Running", "1");
        Assert.Equal("0 1 2", Live(stored));
    }

    [Fact]
    public void Scaling_down_keeps_a_stable_task_that_has_a_successor() =>
        Assert.Equal("1 2", Live(Updating(new(), "trial", "1 a Running Running, 2 b Running Running, 2 b Assigned Ready", "0 2")));

    [Fact]
    public void A_new_slot_waits_while_all_tasks_are_replaced_together()
    {
        var stored = Updating(new() { Replicas = 2, Update = new() }, "trial", "1 a Running Running, 1 a Assigned Ready", "1");
        Assert.Equal("0 1 new2Ready", Live(stored));
    }

    [Theory]
    [InlineData("passed", 1, "0 1")]
    [InlineData("passed", 2, "0 1 new2Ready")]
    [InlineData("completed", 0, "0 1 new2Ready")]
    public void The_delay_holds_back_a_running_update_unless_its_new_task_keeps_crashing(string phase, int restarts, string live)
    {
        var spec = new ServiceSpec
        {
            Replicas = 2,
            Update = new() { Parallelism = 1, Delay = TimeSpan.FromMinutes(1) },
        };
        var stored = Updating(spec, phase, "1 a Running Running, 2 b Running Running", "0");
        stored.Change("0", task => task with { Restarts = restarts });
        Assert.Equal(live, Live(stored));
    }

    [Fact]
    public void A_task_is_restarted_by_the_policy_of_its_own_revision()
    {
        var stored = Updating(NoRestarts, "paused", "1 a Failed Running", updated: "");
        stored.Change("0", task => task with { Spec = new() });
        Assert.Equal("new1Ready", Live(stored));
    }

    [Theory]
    [InlineData(ServiceMode.Replicated, 1, UpdatePhase.Running)]
    [InlineData(ServiceMode.Replicated, 2, UpdatePhase.Paused)]
    [InlineData(ServiceMode.Global, 3, UpdatePhase.Running)]
    [InlineData(ServiceMode.Global, 4, UpdatePhase.Paused)]
    public void A_full_disk_is_excused_once_for_each_node_and_three_times_in_a_global_slot(
        ServiceMode mode,
        int attempts,
        UpdatePhase phase
    )
    {
        var earlier = string.Concat(Enumerable.Repeat("1 a Rejected Shutdown withdrawn, ", attempts - 1));
        var stored = Updating(new() { Mode = mode }, "trial", $"1 a Running Running, {earlier}1 a Rejected Running", "1 2 3 4");
        stored.Change($"{attempts}", task => task with { Status = task.Status with { Obstacle = TaskObstacle.DiskFull } });
        Assert.Equal(phase, RecordOf(stored).Phase);
    }

    [Fact]
    public void A_failure_counts_although_another_slot_passes_the_trial_at_that_moment()
    {
        var stored = Updating(new() { Replicas = 2 }, "trial", "1 a Running Running, 2 b Starting Running", "0 1");
        stored.Loops.Settle();
        stored.Loops.Time.Advance(TimeSpan.FromSeconds(5));
        stored.Change("1", task => task with { Status = new() { State = TaskState.Rejected } });
        Assert.Equal((UpdatePhase.Paused, false), (RecordOf(stored).Phase, RecordOf(stored).HasPassedTrial));
    }

    [Fact]
    public void A_rollback_fails_if_its_only_slot_may_not_be_restarted() =>
        Assert.Equal(UpdatePhase.Paused, RecordOf(Updating(NoRestarts, "rollback", "1 a Failed Shutdown", "0")).Phase);

    [Theory]
    [InlineData("0", "0 1", UpdateObstacle.None)]
    [InlineData("1", "2", UpdateObstacle.Node)]
    public void A_trial_waits_for_an_absent_node_only_if_it_can_take_place_nowhere_else(
        string canaries,
        string updated,
        UpdateObstacle wait
    )
    {
        var spec = WithCanaries(canaries) with { Mode = ServiceMode.Global };
        Assert.Equal(
            wait,
            RecordOf(Updating(spec, "trial", "0 a Running Running, 0 b Running Running, 0 down Running Running", updated)).Wait
        );
    }

    [Fact]
    public void An_update_holds_only_when_its_last_canary_has_been_watched()
    {
        var stored = Updating(WithCanaries("1"), "passed", "1 a Running Running", "0");
        Assert.Equal(UpdatePhase.Running, RecordOf(stored).Phase);
        stored.Loops.Time.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(UpdatePhase.Holding, RecordOf(stored).Phase);
    }

    [Theory]
    [InlineData("a", true)]
    [InlineData("b", false)]
    public void A_failure_on_one_node_keeps_only_that_task_from_following(string failed, bool stays)
    {
        var stored = Updating(new() { Mode = ServiceMode.Global }, "completed", "0 a Running Running, 0 b Running Running", "1", failed);
        Assert.Equal(stays ? "0 1" : "0 1 new0Ready", Live(stored));
    }

    [Fact]
    public void A_task_whose_move_has_failed_is_no_longer_to_be_moved()
    {
        var stored = Updating(new(), "paused", "1 a Running Running, 1 b Failed Running", "0 1", failed: "1");
        stored.Change("0", task => task with { IsRelocating = true, IsProvisional = true });
        Assert.Equal("", stored.After(task => task.IsRelocating || task.IsProvisional));
    }

    private static ServiceSpec WithCanaries(string count) =>
        new() { Annotations = new() { Labels = new Annotations().Labels.Add("swarm.update.canary", count) } };

    private static string Live(StoredTasks stored) => stored.After(task => task.DesiredState <= TaskState.Running);

    private static ServiceUpdate RecordOf(StoredTasks stored)
    {
        stored.Loops.Settle();
        return stored.Loops.View.Services.Single().Update!;
    }

    /// <summary>Tasks that are Pending have found no node.</summary>
    private static StoredTasks Updating(ServiceSpec spec, string phase, string tasks, string updated, params string[] failed)
    {
        var stored = new StoredTasks(new OrchestrationLoop(new Random(1)), spec, tasks);
        var (loops, now) = (stored.Loops, stored.Loops.Time.GetUtcNow());
        var first = Revisions.Change(loops.View.Services.Single(), spec, author: "", now);
        var history = first.History with { Revisions = [first.History.Revisions[0] with { State = RevisionState.Stable }] };
        loops.Write(change => change.Update(first with { History = history }));
        var second = Revisions.Change(
            loops.View.Services.Single(),
            spec with
            {
                Task = spec.Task with { ForceUpdate = 1 },
            },
            author: "",
            now
        );
        var update = new ServiceUpdate
        {
            From = 1,
            Kind = phase == "rollback" ? UpdateKind.Rollback : UpdateKind.Update,
            Phase = Enum.TryParse<UpdatePhase>(phase, ignoreCase: true, out var named) ? named : UpdatePhase.Running,
            HasPassedTrial = phase is "passed" or "completed",
            FailedSlots = [.. failed],
        };
        loops.Write(change => change.Update(RollingUpdate.Start(second, update, now)));
        foreach (var task in loops.View.Tasks)
        {
            var service = updated.Split(' ').Contains(task.Id) ? second : first;
            var status = task.Status with { Obstacle = task.Status.State == TaskState.Pending ? TaskObstacle.NoNode : TaskObstacle.None };
            var numbered = task with { Spec = service.Spec.Task, SpecVersion = service.SpecVersion, Revision = service.History.Current };
            loops.Write(change => change.Update(numbered with { Status = status }));
        }

        return stored;
    }
}
