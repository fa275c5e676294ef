using Swarm.Api.Wire;
using Swarm.Cli.Services;

namespace Swarm.Cli.Tests;

/// <summary>When the wait for a service ends, and with which result.</summary>
public sealed class ServiceWatchTests
{
    private static readonly Service Replicated = new()
    {
        ID = "id",
        Spec = new ServiceSpec
        {
            Name = "web",
            Mode = new ServiceMode { Replicated = new ReplicatedService { Replicas = 1 } },
            TaskTemplate = Template("busybox"),
        },
    };

    private static readonly Service Job = Replicated with
    {
        Spec = Replicated.Spec! with
        {
            Mode = new ServiceMode
            {
                ReplicatedJob = new ReplicatedJob { TotalCompletions = 1, MaxConcurrent = 1 },
            },
        },
    };

    private ServiceWatch _watch = new(isRollback: false);
    private TaskInspect[] _tasks = [];

    [Fact]
    public void Service_converges_after_its_tasks_have_run_for_the_monitor_period()
    {
        Assert.Null(Look(0, Replicated, Task("running")));
        Assert.Null(Look(4.9, Replicated, Task("running")));
        Assert.Equal(ServiceVerdict.Converged, Look(5, Replicated, Task("running")));
    }

    [Fact]
    public void Stable_revision_converges_as_soon_as_its_tasks_run()
    {
        var stable = Replicated with { IsStable = true };
        Assert.Null(Look(0, stable, Task("starting")));
        Assert.Equal(ServiceVerdict.Converged, Look(0.1, stable, Task("running")));
    }

    [Theory]
    [InlineData("running", "running")]
    [InlineData("running", "remove")]
    [InlineData("starting", "shutdown")]
    public void Service_without_replicas_converges_when_its_task_has_stopped(string state, string desired)
    {
        var none = Replicated with { Spec = Replicated.Spec! with { Mode = new() { Replicated = new() { Replicas = 0 } } } };
        Assert.Null(Look(0, none, Task(state, desired: desired)));
        Assert.Equal(ServiceVerdict.Converged, Look(0.1, none, Task("shutdown", desired: "remove")));
    }

    [Fact]
    public void Service_without_replicas_waits_for_its_task_although_its_update_is_paused()
    {
        var none = Replicated with
        {
            Spec = Replicated.Spec! with { Mode = new() { Replicated = new() { Replicas = 0 } } },
            UpdateStatus = new() { State = "paused", Message = "update paused" },
        };
        Assert.Null(Look(0, none, Task("running", desired: "remove")));
        Assert.Equal(ServiceVerdict.Converged, Look(0.1, none, Task("shutdown", desired: "remove")));
    }

    [Fact]
    public void Stable_revision_is_watched_in_a_slot_where_it_has_crashed()
    {
        var (stable, restart) = (Replicated with { IsStable = true }, Task("running") with { Restarts = 1 });
        Assert.Null(Look(0, stable, restart));
        Assert.Null(Look(4.9, stable, restart));
        Assert.Equal(ServiceVerdict.Converged, Look(5, stable, restart));
    }

    [Fact]
    public void Pull_in_an_offline_lab_is_not_waited_for()
    {
        const string error = "no route. Lab demo is offline: use 'swarm lab load', or create the lab without --offline";
        var rejected = Task("rejected", error, desired: "shutdown");
        Assert.Null(Look(0, Replicated, Task("ready", desired: "ready", age: -1), rejected));
        Assert.EndsWith(error, Look(3, Replicated, Task("ready", desired: "ready", age: -1), rejected)?.Failure, StringComparison.Ordinal);
    }

    [Fact]
    public void Tasks_that_keep_failing_end_the_wait_with_their_error()
    {
        for (var second = 0; second < 30; second += 3)
        {
            var failed = Task("failed", "task: non-zero exit (1)", desired: "shutdown");
            Assert.Null(Look(second, Replicated, Task("ready", desired: "ready", age: -1), failed));
            Assert.Null(Look(second + 1, Replicated, Task("starting", age: -1), failed));
            Assert.Null(Look(second + 2, Replicated, Task("running", age: -1), failed));
        }

        var last = Task("failed", "task: non-zero exit (1)", desired: "shutdown");
        var verdict = Look(34, Replicated, Task("ready", desired: "ready", age: -1), last);
        Assert.Equal("service web did not converge (0 out of 1 tasks): task t: task: non-zero exit (1)", verdict?.Failure);
    }

    [Theory]
    [InlineData("rejected", "No such image: nope:latest")]
    [InlineData("failed", "task: non-zero exit (1)")]
    [InlineData("complete", "write restart: \"no\"")]
    public void Failed_task_without_a_replacement_ends_the_wait(string state, string error)
    {
        var ended = Task(state, state == "complete" ? "" : error, desired: "shutdown");
        Assert.Null(Look(0, Replicated, ended));
        Assert.EndsWith(error, Look(3, Replicated, ended)?.Failure, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("none", true)]
    [InlineData("on-failure", true)]
    [InlineData("any", false)]
    public void Step_of_a_stack_may_end_if_it_is_not_restarted(string condition, bool mayEnd)
    {
        var spec = Replicated.Spec! with
        {
            Labels = new Dictionary<string, string?> { ["com.docker.stack.namespace"] = "shop" },
            TaskTemplate = Template("busybox") with { RestartPolicy = new() { Condition = condition } },
        };
        var (step, ended) = (Replicated with { Spec = spec }, Task("complete", desired: "shutdown"));
        Assert.Null(Look(0, step, ended));
        Assert.EndsWith(mayEnd ? "converged" : "restart: \"no\"", Look(5, step, ended)!.Failure ?? "converged", StringComparison.Ordinal);
    }

    [Fact]
    public void Unschedulable_task_ends_the_wait()
    {
        const string Reason = "no suitable node (scheduling constraints not satisfied on 3 nodes)";
        Assert.Null(Look(0, Replicated, Task("pending", Reason)));
        Assert.Null(Look(29, Replicated, Task("pending", Reason)));
        Assert.EndsWith(Reason, Look(30, Replicated, Task("pending", Reason))?.Failure, StringComparison.Ordinal);
    }

    [Fact]
    public void Unschedulable_task_of_an_update_ends_the_wait()
    {
        const string Reason = "no suitable node (max replicas per node limit exceed)";
        var updating = Replicated with
        {
            UpdateStatus = new UpdateStatus { State = "updating", Message = "update in progress" },
        };
        Assert.Null(Look(0, updating, Task("pending", Reason)));
        Assert.EndsWith(Reason, Look(30, updating, Task("pending", Reason))?.Failure, StringComparison.Ordinal);
    }

    [Fact]
    public void Wait_continues_during_a_long_pull_or_for_a_dependency()
    {
        Assert.Null(Look(0, Replicated, Task("preparing")));
        Assert.Null(Look(3600, Replicated, Task("preparing")));
        var labels = new Dictionary<string, string?> { [Model.DependencyLabel.Name] = "db:service_healthy" };
        var dependent = Replicated with { Spec = Replicated.Spec! with { Labels = labels } };
        Assert.Null(Look(7200, dependent, Task("pending", "waiting for service db to be healthy")));

        var reworded = Task("pending", "in other words");
        Assert.Null(Look(10_800, dependent, reworded with { Status = reworded.Status! with { Obstacle = "Dependency" } }));
        Assert.Null(Look(14_400, Replicated, reworded with { Status = reworded.Status! with { Obstacle = "VolumeMove" } }));
    }

    [Fact]
    public void Automatic_rollback_is_a_failure()
    {
        var failed = Task("failed", "task: non-zero exit (1)", desired: "shutdown");
        Assert.Null(Look(0, Updated("updating", "update in progress"), failed, Task("running")));
        var started = Updated("rollback_started", "update rolled back due to failure or early termination of task t");
        Assert.Null(Look(1, started, failed, Task("running")));
        Assert.Equal(
            "service web was rolled back: update rolled back due to failure or early termination of task t",
            Look(9, Updated("rollback_completed", "rollback completed"), failed, Task("running"))?.Failure
        );
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public void Rollback_is_a_failure_only_if_it_began_after_the_request(int minutesLater, bool hasFailed)
    {
        var earlier = new UpdateStatus { State = "rollback_started", StartedAt = DateTime.UnixEpoch };
        _watch = new ServiceWatch(isRollback: false, earlier);
        var now = earlier with { State = "rollback_completed", StartedAt = DateTime.UnixEpoch.AddMinutes(minutesLater) };
        Assert.Equal(hasFailed, Look(0, Replicated with { UpdateStatus = now }, Task("running"))?.Failure is not null);
    }

    [Fact]
    public void Requested_rollback_succeeds_when_it_is_complete()
    {
        _watch = new ServiceWatch(isRollback: true);
        Assert.Null(Look(0, Updated("rollback_started", "manually requested rollback"), Task("running")));
        Assert.Equal(ServiceVerdict.Converged, Look(1, Updated("rollback_completed", "rollback completed"), Task("running")));
    }

    [Theory]
    [InlineData("paused")]
    [InlineData("rollback_paused")]
    public void Paused_update_ends_the_wait(string state)
    {
        var verdict = Look(0, Updated(state, "due to a failure"), Task("running"));
        Assert.Equal($"service web: {state.Replace('_', ' ')}: due to a failure", verdict?.Failure);
    }

    [Fact]
    public void Wait_for_a_job_lasts_until_it_is_complete()
    {
        Assert.Null(Look(0, Job, Task("running", desired: "complete")));
        Assert.Null(Look(3600, Job, Task("running", desired: "complete")));
        Assert.Equal(ServiceVerdict.Converged, Look(3601, Job, Task("complete", desired: "complete")));
    }

    [Fact]
    public void Job_with_a_permanently_failed_task_ends_the_wait()
    {
        var failed = Task("failed", "task: non-zero exit (1)", desired: "shutdown");
        Assert.Null(Look(0, Job, failed));
        Assert.EndsWith("task: non-zero exit (1)", Look(3, Job, failed)?.Failure, StringComparison.Ordinal);
    }

    [Fact]
    public void Run_that_the_managers_stopped_ends_the_wait()
    {
        var held = Job with { JobStatus = new JobStatus { Held = true } };
        var stopped = Task("shutdown", desired: "shutdown");
        Assert.Null(Look(0, held, stopped));
        Assert.Equal("service web did not converge (0 out of 1 tasks complete): its run has ended", Look(3, held, stopped)?.Failure);
    }

    [Fact]
    public void Job_on_a_silent_node_has_an_unknown_outcome()
    {
        var (job, silent) = (Job with { JobStatus = new() }, Task("running", "no response", desired: "shutdown") with { IsAwaited = true });
        Assert.Null(Look(0, job, silent));
        Assert.StartsWith("service web has an unknown outcome", Look(30, job, silent)?.Failure, StringComparison.Ordinal);
    }

    [Fact]
    public void Longer_timeout_of_updates_also_holds_for_problems()
    {
        var labels = new Dictionary<string, string?> { [Model.UpdateDeadline.Label] = "2m" };
        var patient = Replicated with { Spec = Replicated.Spec! with { Labels = labels } };
        Assert.Null(Look(0, patient, Task("pending", "no suitable node")));
        Assert.Null(Look(119, patient, Task("pending", "no suitable node")));
        Assert.NotNull(Look(120, patient, Task("pending", "no suitable node"))?.Failure);
    }

    [Fact]
    public void Global_service_needs_a_task_on_each_eligible_node()
    {
        var global = Replicated with { Spec = Replicated.Spec! with { Mode = new() { Global = new() } }, EligibleNodes = ["a", "b"] };
        Assert.Null(Look(0, global, Task("running") with { NodeID = "a" }));
        Assert.Null(Look(60, global, Task("running") with { NodeID = "a" }));
        Assert.Equal(ServiceVerdict.Converged, Look(61, global with { EligibleNodes = ["a"] }, Task("running") with { NodeID = "a" }));
    }

    [Fact]
    public void Task_that_never_starts_ends_the_wait()
    {
        Assert.Null(Look(0, Replicated, Task("starting")));
        Assert.Null(Look(899, Replicated, Task("starting")));
        Assert.EndsWith("no progress for 900s", Look(900, Replicated, Task("starting"))?.Failure, StringComparison.Ordinal);
    }

    [Fact]
    public void Update_that_tolerated_failures_succeeds_only_if_the_tasks_keep_running()
    {
        var service = Updated("completed", "update completed, but 1 of 1 new tasks failed");
        service = service with { UpdateStatus = service.UpdateStatus! with { FailedSlots = 1 } };
        Assert.Null(Look(0, service, Task("running")));
        Assert.Equal(ServiceVerdict.Converged, Look(5, service, Task("running")));
    }

    [Fact]
    public void Completed_rollback_names_its_cause()
    {
        var verdict = Look(0, Updated("rollback_completed", "rollback completed: task x: exit 1"), Task("running"));
        Assert.Equal("service web was rolled back: task x: exit 1", verdict?.Failure);
    }

    /// <summary>A task that has changed since the last look gets the time of this one.</summary>
    private ServiceVerdict? Look(double seconds, Service service, params TaskInspect[] tasks)
    {
        var time = DateTime.UnixEpoch.AddDays(1).AddSeconds(seconds);
        _tasks = [.. tasks.Select(task => Array.Find(_tasks, old => old.Status == task.Status) ?? task with { UpdatedAt = time })];
        var expectsDependency = service.Spec!.Labels?.ContainsKey(Model.DependencyLabel.Name) == true;
        return _watch.Look(service, _tasks, expectsDependency, TimeSpan.FromSeconds(seconds)).Verdict;
    }

    private static Service Updated(string state, string message) =>
        Replicated with
        {
            UpdateStatus = new UpdateStatus
            {
                State = state,
                Message = message,
                CompletedAt = state.EndsWith("completed", StringComparison.Ordinal) ? DateTime.UnixEpoch.AddDays(2) : null,
            },
        };

    /// <param name="age">Age in seconds. Only the newest task of a slot counts.</param>
    private static TaskInspect Task(string state, string error = "", string desired = "running", int age = 0) =>
        new()
        {
            ID = "t",
            Slot = 1,
            CreatedAt = DateTime.UnixEpoch.AddDays(1).AddSeconds(-age),
            DesiredState = desired,
            Spec = Template("busybox"),
            Status = new() { State = state, Err = error },
        };

    private static TaskSpec Template(string image) => new() { ContainerSpec = new ContainerSpec { Image = image } };
}
