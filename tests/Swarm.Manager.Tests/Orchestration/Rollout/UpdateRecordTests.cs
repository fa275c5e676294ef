using Swarm.Manager.Orchestration;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using TaskStatus = Swarm.Model.TaskStatus;

namespace Swarm.Manager.Tests.Orchestration.Rollout;

/// <summary>What an update says, how long it waits, and what it leaves in the history. Tasks report only what a test lets them.</summary>
public sealed class UpdateRecordTests
{
    private readonly ServiceCluster _cluster = new(nodes: 1);

    private string Message => _cluster.Service.UpdateStatus!.Message;

    private List<SwarmTask> New => [.. _cluster.Live.Where(task => task.Revision == 2).OrderBy(task => task.Slot)];

    private RevisionState State => _cluster.Service.History.Revisions[^1].State;

    [Theory]
    [InlineData(TaskState.Assigned, "", "task {0} to start")]
    [InlineData(TaskState.Assigned, "no room", "a node: no room")]
    [InlineData(TaskState.Assigned, "waiting for room", "room")]
    [InlineData(TaskState.Preparing, "", "node node0 to prepare task {0}: pulling")]
    [InlineData(TaskState.Ready, "", "the predecessor of task {0} to stop")]
    public void An_update_says_what_its_new_task_waits_for(TaskState state, string error, string wait)
    {
        Begin(new() { Parallelism = 1 });
        Report(
            New[0],
            new()
            {
                State = state,
                Error = error,
                Obstacle = error == "" ? TaskObstacle.None : TaskObstacle.VolumeData,
                Message = "pulling",
            }
        );
        Wait(10);
        Assert.Equal($"update is waiting for {wait.Replace("{0}", New[0].Id)}", Message);
    }

    [Fact]
    public void An_obstacle_is_shown_before_an_ordinary_start()
    {
        Begin(new() { Parallelism = 2 });
        Report(
            New[1],
            new()
            {
                State = TaskState.Assigned,
                Error = "no room",
                Obstacle = TaskObstacle.VolumeData,
            }
        );
        Assert.Equal("update is waiting for a node: no room", Message);
    }

    [Fact]
    public void An_update_names_the_node_whose_disk_has_failed()
    {
        _cluster.Create(new() { Mode = ServiceMode.Global });
        _cluster.Loops.Node("node0", node => node with { Status = node.Status with { Conditions = [Condition.OfWrite("a file", "bad")] } });
        _cluster.Update(Forced);
        Wait(0);
        Assert.Equal("update is waiting for node node0, whose disk has failed", Message);
    }

    [Theory]
    [InlineData(TaskState.Assigned, 0, true)]
    [InlineData(TaskState.Assigned, 1, true)]
    [InlineData(TaskState.Assigned, 2, false)]
    [InlineData(TaskState.Pending, 0, false)]
    public void A_report_postpones_the_deadline_if_its_task_has_a_node_and_does_not_keep_crashing(TaskState state, int restarts, bool waits)
    {
        Begin(new() { Parallelism = 1 }, constraint: state == TaskState.Pending ? "node.id==typo" : "node.id==node0");
        Wait(600);
        _cluster.Loops.Write(change => change.Update(New[0] with { Restarts = restarts }));
        Wait(600);
        Assert.Equal(waits ? UpdateState.Updating : UpdateState.Paused, _cluster.Service.UpdateStatus!.State);
    }

    [Fact]
    public void The_grace_period_of_a_task_that_has_stopped_does_not_postpone_the_deadline()
    {
        Begin(new() { Parallelism = 1 });
        Report(New[0], new() { State = TaskState.Ready });
        Report(_cluster.Running.Single(task => task.DesiredState == TaskState.Shutdown), new() { State = TaskState.Shutdown });
        Wait(905);
        Assert.StartsWith("update paused due to a task that did not start within 900s", Message);
    }

    [Fact]
    public void An_automatic_update_has_the_deadline_of_any_other()
    {
        Begin(new() { Parallelism = 1 });
        _cluster.Loops.Write(change => change.Update(ImageHistory.Add(_cluster.Service, new() { Timeout = TimeSpan.FromMinutes(1) })));
        Wait(600);
        Assert.Equal(UpdateState.Updating, _cluster.Service.UpdateStatus!.State);
    }

    [Fact]
    public void A_rollback_during_an_automatic_update_keeps_its_own_failure_action()
    {
        Begin(new() { Parallelism = 1 });
        var service = ImageHistory.Add(_cluster.Service, new());
        var spec = service.Spec with
        {
            Rollback = new() { Parallelism = 1, FailureAction = FailureAction.Continue },
        };
        _cluster.Loops.Write(change =>
            change.Update((service with { Spec = spec }).With(service.Update! with { Kind = UpdateKind.Rollback }))
        );
        Report(New[0], new() { State = TaskState.Rejected });
        Assert.Equal((UpdatePhase.Running, 1), (_cluster.Service.Update!.Phase, _cluster.Service.Update.FailedSlots.Length));
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void A_task_does_not_stop_for_a_successor_that_the_same_pass_has_withdrawn(bool isWithdrawn, bool stops)
    {
        Begin(new() { Parallelism = 1 });
        _cluster.Loops.Write(change => change.Update(New[0] with { Status = new() { State = TaskState.Ready } }));
        var pass = _cluster.NewPass();
        ReplicatedSlots.Apply(pass);
        if (isWithdrawn)
        {
            pass.Withdraw(New[0], StopReasons.NotNeeded);
        }

        SlotRules.Apply(pass, pass.Kept.ConvertAll(slot => SlotClassifier.Classify(pass, slot)));

        Assert.Equal(stops, pass.IsTouched(_cluster.Running.Single(task => task.Slot == New[0].Slot)));
    }

    [Fact]
    public void The_start_period_of_a_health_check_extends_the_deadline()
    {
        var container = new ContainerSpec { Healthcheck = new() { StartPeriod = TimeSpan.FromMinutes(2) } };
        Assert.Equal(TimeSpan.FromMinutes(17), Deadlines.OfUpdate(new() { Task = new() { Container = container } }));
    }

    [Theory]
    [InlineData(0, 0, 0, 5)]
    [InlineData(2, 0, 2, 2)]
    [InlineData(60, 0, 5, 60)]
    [InlineData(5, 20, 5, 20)]
    public void The_times_of_a_watch_follow_the_monitor_period_and_the_delay(int monitor, int delay, double shortWatch, double failureTime)
    {
        var config = new UpdateConfig { Monitor = TimeSpan.FromSeconds(monitor), Delay = TimeSpan.FromSeconds(delay) };
        var terms = new UpdateTerms(new() { Spec = new() { Update = config } });
        Assert.Equal((shortWatch, failureTime), (terms.ShortWatch.TotalSeconds, terms.FailureTime.TotalSeconds));
    }

    [Theory]
    [InlineData(UpdateKind.Update, UpdatePhase.Running, true)]
    [InlineData(UpdateKind.Update, UpdatePhase.Paused, false)]
    [InlineData(UpdateKind.Rebalance, UpdatePhase.Running, false)]
    [InlineData(UpdateKind.Rollback, UpdatePhase.Running, false)]
    public void Only_a_running_update_with_no_parallelism_of_its_own_replaces_all_tasks_at_once(
        UpdateKind kind,
        UpdatePhase phase,
        bool all
    )
    {
        var spec = new ServiceSpec
        {
            Update = new(),
            Rollback = new() { Parallelism = 1 },
        };
        Assert.Equal(
            all,
            new UpdateTerms(
                new()
                {
                    Spec = spec,
                    Update = new() { Kind = kind, Phase = phase },
                }
            ).IsAllAtOnce
        );
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    [InlineData(3, true)]
    public void An_exit_is_expected_if_one_of_the_two_revisions_of_the_update_is_known_to_exit(int exiting, bool isExpected)
    {
        var history = new ServiceHistory { Revisions = [new() { Number = exiting, Exits = true }] };
        Assert.Equal(
            isExpected,
            new UpdateTerms(
                new()
                {
                    History = history,
                    Update = new() { From = 2, To = 3 },
                }
            ).ExpectsExit
        );
    }

    [Fact]
    public void A_server_is_not_taken_for_a_program_that_exits_when_it_is_scaled_to_zero()
    {
        _cluster.Create(new());
        Wait(5);
        _cluster.Update(spec => spec with { Replicas = 0 });
        Wait(5);
        Assert.Equal((RevisionState.Stable, false), (State, _cluster.Service.History.Revisions.Single().Exits));
    }

    [Fact]
    public void A_revision_without_an_update_has_failed_when_a_task_has_ended_twice()
    {
        _cluster.Create(new());
        Report(_cluster.Live.Single(), new() { State = TaskState.Failed });
        Assert.Equal(RevisionState.OnTrial, State);
        _cluster.Pass(TimeSpan.FromSeconds(5));
        Report(_cluster.Live.Single(), new() { State = TaskState.Failed });
        Assert.Equal(RevisionState.Failed, State);
    }

    [Fact]
    public void A_completed_update_makes_its_revision_stable_although_it_has_tolerated_a_failure()
    {
        Begin(new() { Parallelism = 2, MaxFailureRatio = 0.5 });
        Report(New[0], new() { State = TaskState.Rejected });
        _cluster.Pass(TimeSpan.FromSeconds(0));
        Wait(5);
        Assert.Equal(("update completed, but 1 of 2 new tasks failed", RevisionState.Stable), (Message, State));
    }

    [Fact]
    public void A_failure_without_an_error_is_described_without_a_colon()
    {
        Begin(new() { Parallelism = 1 });
        var task = New[0];
        Report(task, new() { State = TaskState.Rejected });
        Assert.Equal($"update paused due to failure or early termination of task {task.Id}", Message);
    }

    [Fact]
    public void No_further_rollback_leads_to_the_revision_that_was_rolled_back()
    {
        Begin(new() { Parallelism = 1, FailureAction = FailureAction.Rollback });
        Report(New[0], new() { State = TaskState.Rejected });
        Assert.Equal((1, 0, null), (_cluster.Service.History.Current, _cluster.Service.History.Previous, _cluster.Service.PreviousSpec));
    }

    [Fact]
    public void The_target_of_a_rollback_keeps_its_replicas_when_a_release_changes_them()
    {
        Begin(new() { Parallelism = 1 });
        _cluster.Update(spec => spec with { Replicas = 5, Task = spec.Task with { PidsLimit = 9 } });
        Assert.Equal((1, 2UL), (_cluster.Service.History.Previous, _cluster.Service.PreviousSpec!.Replicas));
    }

    [Fact]
    public void A_rollback_needs_the_configs_and_networks_of_its_spec()
    {
        var spec = new ServiceSpec { Task = new() { Container = new() { Configs = [new() { Id = "config" }] } } };
        var connected = new ServiceSpec { Networks = [new() { Target = "network" }] };
        Assert.Equal(
            (false, false),
            (RollbackNeeds.AreMet(_cluster.Loops.View, spec), RollbackNeeds.AreMet(_cluster.Loops.View, connected))
        );
        _cluster.Loops.Write(change => change.Create(new Config { Id = "config" }).Create(new Network { Id = "network" }));
        Assert.Equal((true, true), (RollbackNeeds.AreMet(_cluster.Loops.View, spec), RollbackNeeds.AreMet(_cluster.Loops.View, connected)));
    }

    [Fact]
    public void No_rollback_needs_what_only_the_current_revision_uses()
    {
        _cluster.Create(new());
        Assert.Null(RollbackNeeds.UserOf(_cluster.Loops.View, _ => true));
    }

    [Theory]
    [InlineData(UpdateKind.Rollback, UpdatePhase.Running, 0, "manually requested rollback")]
    [InlineData(UpdateKind.Update, UpdatePhase.Completed, 1, "update completed, except for 1 of 3 tasks that had no available node")]
    public void The_status_is_rendered_from_the_record(UpdateKind kind, UpdatePhase phase, int unavailable, string message)
    {
        var update = new ServiceUpdate
        {
            Kind = kind,
            Phase = phase,
            Slots = 3,
            UnavailableSlots = unavailable,
        };
        Assert.Equal(message, new Service().With(update).UpdateStatus!.Message);
    }

    private static ServiceSpec Forced(ServiceSpec spec) => spec with { Task = spec.Task with { ForceUpdate = spec.Task.ForceUpdate + 1 } };

    /// <summary>Begins an update of two stable tasks.</summary>
    private void Begin(UpdateConfig config, string constraint = "node.id==node0")
    {
        _cluster.Create(new() { Replicas = 2, Update = config });
        Wait(5);
        _cluster.Update(spec => Forced(spec with { Task = new() { Placement = new() { Constraints = [constraint] } } }));
        Wait(0);
    }

    private void Report(SwarmTask task, TaskStatus status)
    {
        _cluster.Loops.Write(change => change.Update(task with { Status = status }));
        Wait(0);
    }

    private void Wait(int seconds)
    {
        _cluster.Loops.Settle();
        _cluster.Loops.Time.Advance(TimeSpan.FromSeconds(seconds));
        _cluster.Loops.Settle();
    }
}
