using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Cron;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;
using static Swarm.Model.CronRunState;

namespace Swarm.Manager.Tests.Features.Cron;

public sealed class CronTests
{
    private const string Hourly = "swarm.cron=0 * * * *";
    private const int Hour = 3600;

    private readonly LabelledCluster _cluster = new();

    private IEnumerable<CronRunState> States => _cluster.Service.Cron!.Runs.OrderBy(run => run.DueAt).Select(run => run.State);

    private CronControl Control => new(_cluster.Loops.Store, _cluster.Loops.Time);

    [Fact]
    public async Task Job_runs_only_at_its_time_and_once_whatever_the_leader()
    {
        await JobAsync(Hourly);
        await _cluster.UpdateAsync(spec => spec with { Task = spec.Task with { PidsLimit = 9 } });
        _cluster.Advance(Hour - 1);
        Assert.Empty(_cluster.Loops.View.Tasks);

        _cluster.Loops.ChangeLeader();
        _cluster.Advance(1);
        _cluster.Loops.ChangeLeader();
        _cluster.End(TaskState.Complete);
        _cluster.Loops.ChangeLeader();
        _cluster.Advance(60);
        Assert.Single(_cluster.Loops.View.Tasks);
        Assert.Equal([Succeeded], States);
    }

    [Fact]
    public async Task Deposed_leader_cannot_start_a_run_a_second_time()
    {
        await JobAsync(Hourly);
        var (deposed, batch, stale) = (new CronLoop(_cluster.Loops.Time), new ChangeBatch(1), _cluster.Loops.View);
        _cluster.Advance(Hour);
        deposed.Reset(stale, TimeSpan.Zero);
        deposed.Decide(stale, batch, _cluster.Loops.Time.GetUtcNow(), TimeSpan.Zero);
        Assert.Equal(CommitStatus.Conflict, (await _cluster.Loops.Store.CommitAsync(batch.Transaction, default)).Status);
    }

    [Fact]
    public async Task Run_whose_commit_was_refused_is_decided_again_at_once()
    {
        await JobAsync(Hourly);
        var (loop, view, now) = (new CronLoop(_cluster.Loops.Time), _cluster.Loops.View, _cluster.Loops.Time.GetUtcNow());
        loop.Reset(view, TimeSpan.Zero);
        loop.Decide(view, new ChangeBatch(1), now, TimeSpan.Zero);
        _cluster.Loops.Time.Advance(TimeSpan.FromHours(1));
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var batch = new ChangeBatch(1);
            loop.Decide(view, batch, now.AddHours(1), CronLoop.MaxWait);
            Assert.False(batch.IsEmpty);
            loop.Rejected();
        }
    }

    [Theory]
    [InlineData("skip", new[] { Running, Skipped, Skipped }, 0)]
    [InlineData("queue", new[] { Running, Queued, Skipped }, 1)]
    [InlineData("replace", new[] { Replaced, Replaced, Running }, 0)]
    public async Task Overlap_rule_decides_about_a_run_that_is_due_during_another(string rule, CronRunState[] expected, int afterwards)
    {
        await JobAsync(Hourly, $"swarm.cron.overlap={rule}");
        for (var i = 0; i < 3; i++)
        {
            _cluster.Advance(Hour);
            Assert.Single(_cluster.Running);
        }

        Assert.Equal(expected, States);
        _cluster.End(TaskState.Complete);
        Assert.Equal(afterwards, _cluster.Running.Count);
    }

    [Theory]
    [InlineData(Hour + 60, new[] { Running })]
    [InlineData(Hour + 601, new[] { Missed })]
    [InlineData((9000 * Hour) + 60, new[] { Missed, Running })]
    public async Task After_an_outage_only_the_latest_time_runs_and_only_within_the_deadline(int seconds, CronRunState[] expected)
    {
        await JobAsync(Hourly, "swarm.cron.deadline=10m");
        _cluster.Advance(seconds);
        Assert.Equal(expected, States);
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(24 * 365, 1)]
    public async Task Clock_that_is_set_back_repeats_no_run_unless_it_was_far_ahead(int hours, int newRuns)
    {
        await JobAsync(Hourly);
        _cluster.Advance(Hour);
        _cluster.End(TaskState.Complete);
        var service = _cluster.Service;
        var now = _cluster.Loops.Time.GetUtcNow().AddHours(-hours);
        foreach (var time in new[] { now, now.AddHours(1) })
        {
            var pass = new CronPass(_cluster.Loops.View, service, CronSettings.Of(service.Spec)!, time);
            pass.FollowSchedule();
            service = pass.Service;
        }

        Assert.Equal(1 + newRuns, service.Job!.Iteration);
    }

    [Theory]
    [InlineData("2026-03-28T12:00Z", "2026-03-29T01:00Z", "2026-03-30T00:30Z")]
    [InlineData("2026-10-24T12:00Z", "2026-10-25T00:30Z", "2026-10-26T01:30Z")]
    public async Task Daily_job_runs_once_in_a_night_whose_hour_is_skipped_or_repeated(string start, string first, string second)
    {
        _cluster.Loops.Time.SetUtcNow(DateTimeOffset.Parse(start, null));
        await JobAsync("swarm.cron=30 2 * * *", "swarm.cron.timezone=Europe/Berlin");
        for (var i = 0; i < 48 * 4; i++)
        {
            _cluster.Advance(Hour / 4);
            _cluster.End(TaskState.Complete);
        }

        Assert.Equal(
            [DateTimeOffset.Parse(first, null), DateTimeOffset.Parse(second, null)],
            _cluster.Service.Cron!.Runs.Select(run => run.DueAt)
        );
        Assert.Equal([Succeeded, Succeeded], States);
    }

    [Fact]
    public async Task Timeout_stops_the_tasks()
    {
        await JobAsync(Hourly, "swarm.cron.timeout=90s");
        _cluster.Advance(Hour);
        _cluster.Advance(89);
        Assert.Single(_cluster.Running);
        _cluster.Advance(1);
        Assert.Empty(_cluster.Running);
        Assert.Equal([Failed], States);
    }

    [Fact]
    public async Task Each_run_has_its_own_attempts_and_the_history_is_limited()
    {
        var spec = LabelledCluster.Spec(ServiceMode.ReplicatedJob, "app", Hourly, "swarm.cron.history=2");
        await _cluster.CreateAsync(
            spec with
            {
                Task = spec.Task with
                {
                    Restart = new RestartPolicy { MaxAttempts = 1, Delay = TimeSpan.Zero },
                },
            }
        );
        for (var i = 0; i < 3; i++)
        {
            _cluster.Advance(Hour - 1);
            _cluster.Advance(1);
            _cluster.End(TaskState.Failed);
            Assert.Single(_cluster.Running);
            _cluster.Loops.Time.Advance(TimeSpan.FromMilliseconds(1));
            _cluster.End(TaskState.Failed);
            Assert.Empty(_cluster.Running);
        }

        Assert.Equal([Failed, Failed], States);
        Assert.Equal("0 of 1 tasks completed: exit 1", _cluster.Service.Cron!.Runs[^1].Message);
    }

    [Fact]
    public async Task Global_job_waits_for_a_lost_node_until_it_is_drained_and_starts_on_none_that_joins_after_the_run()
    {
        await _cluster.CreateAsync(LabelledCluster.Spec(ServiceMode.GlobalJob, "app", Hourly, "swarm.cron.overlap=replace"));
        _cluster.Advance(Hour);
        _cluster.Advance(Hour);
        Assert.Equal(2, _cluster.Running.Count);
        _cluster.End(TaskState.Complete, task => task.NodeId == "node0");
        _cluster.Loops.Node("node1", node => node with { Status = node.Status with { State = NodeState.Down } });
        _cluster.Advance(1);
        Assert.Equal([Replaced, Running], States);
        _cluster.Loops.Node("node1", node => node with { Spec = node.Spec with { Availability = NodeAvailability.Drain } });
        _cluster.Advance(1);
        Assert.Equal([Replaced, Failed], States);

        _cluster.Loops.Node("node2");
        _cluster.Advance(1);
        Assert.Empty(_cluster.Loops.View.TasksOnNode("node2"));
    }

    [Fact]
    public async Task Manual_runs_follow_the_overlap_rule_and_a_forced_update_is_one()
    {
        await JobAsync("swarm.cron=off");
        await Control.RunAsync(LabelledCluster.Name, default);
        Assert.Equal(409, (await Assert.ThrowsAsync<ControlException>(() => Control.RunAsync(LabelledCluster.Name, default))).Status);
        _cluster.Advance(1);
        await _cluster.UpdateAsync(spec => spec with { Task = spec.Task with { ForceUpdate = 1 } });
        _cluster.End(TaskState.Complete);
        Assert.Equal([Replaced, Succeeded], States);
    }

    [Fact]
    public async Task Job_does_not_run_when_its_schedule_is_removed()
    {
        await JobAsync(Hourly);
        await _cluster.UpdateAsync(_ => LabelledCluster.Spec(ServiceMode.ReplicatedJob, "app"));
        _cluster.Advance(Hour);
        Assert.Empty(_cluster.Loops.View.Tasks);
        Assert.Null(_cluster.Service.Cron);
    }

    [Fact]
    public async Task Service_is_restarted_unless_an_update_is_paused()
    {
        await _cluster.CreateAsync(LabelledCluster.Spec(ServiceMode.Replicated, "app", Hourly));
        var first = Assert.Single(_cluster.Running);
        _cluster.Advance(Hour);
        Assert.NotEqual(first.Id, Assert.Single(_cluster.Running).Id);
        _cluster.Advance(10);
        _cluster.Advance(Hour);
        _cluster.End(TaskState.Failed);
        _cluster.Advance(Hour);
        Assert.Equal([Succeeded, Failed, Skipped], States);
    }

    [Fact]
    public async Task Stored_service_with_an_invalid_label_reports_it()
    {
        var spec = LabelledCluster.Spec(ServiceMode.Replicated, "app", "swarm.cron=nightly");
        _cluster.Loops.Write(change => change.Create(new Service { Id = "old", Spec = spec }));
        _cluster.Advance(Hour);
        Assert.Single(_cluster.Running);
        Assert.StartsWith(
            "invalid value of label swarm.cron",
            (await Control.ListAsync(default)).Single().Problem,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("swarm.cron=")]
    [InlineData("swarm.cron=* * * *")]
    [InlineData("swarm.cron=0 0 30 2 *")]
    [InlineData("swarm.cron=H * * * *")]
    [InlineData(Hourly, "swarm.cron.timezone=Mars/Olympus")]
    [InlineData(Hourly, "swarm.cron.timezone=Europe/../UTC")]
    [InlineData(Hourly, "swarm.cron.overlap=allow")]
    [InlineData(Hourly, "swarm.cron.deadline=10")]
    [InlineData(Hourly, "swarm.cron.timeout=2147483647d")]
    [InlineData(Hourly, "swarm.cron.history=0")]
    [InlineData(Hourly, "swarm.cron.tz=UTC")]
    [InlineData(Hourly, "swarm.cron.days=all")]
    [InlineData("swarm.cron=0 3 1,15 * MON")]
    [InlineData("swarm.cron=0 0 3 L * 5")]
    [InlineData("swarm.update=semver")]
    [InlineData("swarm.update=digest", "swarm.update.interval=1s")]
    [InlineData("swarm.update=digest", "swarm.update.window=Mon 25:00-26:00")]
    [InlineData("swarm.update.credentials=/bin/sh")]
    public async Task Invalid_label_is_refused_by_name(params string[] labels)
    {
        var refusal = await Assert.ThrowsAsync<ControlException>(() => JobAsync(labels));
        Assert.Equal(400, refusal.Status);
        Assert.Contains($"label {labels[^1].Split('=')[0]}:", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ServiceMode.Replicated)]
    [InlineData(ServiceMode.ReplicatedJob)]
    public async Task Run_without_replicas_is_skipped_and_announced(ServiceMode mode)
    {
        var spec = LabelledCluster.Spec(mode, "app", Hourly) with { Replicas = 0, TotalCompletions = 0 };
        await _cluster.CreateAsync(spec);
        _cluster.Advance(Hour);
        _cluster.Advance(10);
        Assert.Equal([Skipped], States);
        Assert.Contains("0 replicas", CronSettings.WarningOf(spec));
    }

    [Fact]
    public async Task Restart_of_a_global_service_without_a_suitable_node_fails()
    {
        var spec = LabelledCluster.Spec(ServiceMode.Global, "app", Hourly);
        await _cluster.CreateAsync(spec with { Task = spec.Task with { Placement = new() { Constraints = ["node.hostname==none"] } } });
        _cluster.Advance(Hour);
        _cluster.Advance(10);
        Assert.Equal([Failed], States);
    }

    private Task JobAsync(params string[] labels) => _cluster.CreateAsync(LabelledCluster.Spec(ServiceMode.ReplicatedJob, "app", labels));
}
