using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Cron;
using Swarm.Model;

namespace Swarm.Manager.Tests.Features.Cron;

public sealed class CronDefaultsTests
{
    private const string BothDays = "swarm.cron=0 3 1,15 * MON";

    private readonly LabelledCluster _cluster = new();

    [Theory]
    [InlineData(RestartCondition.Any, 0, CronRunState.Failed)]
    [InlineData(RestartCondition.None, 2, CronRunState.Failed)]
    [InlineData(RestartCondition.Any, 2, CronRunState.Running)]
    [InlineData(RestartCondition.OnFailure, 0, CronRunState.Running)]
    public async Task Failed_run_is_retried_only_if_the_user_has_asked(RestartCondition condition, ulong attempts, CronRunState expected)
    {
        var spec = Job("swarm.cron=@hourly");
        var policy = new RestartPolicy { Condition = condition, MaxAttempts = attempts };
        await _cluster.CreateAsync(spec with { Task = spec.Task with { Restart = policy } });
        _cluster.Advance(3600);
        _cluster.End(TaskState.Failed);
        _cluster.Advance(10);
        Assert.Equal(expected, Assert.Single(_cluster.Service.Cron!.Runs).State);
        Assert.Equal(expected == CronRunState.Running ? 1 : 0, _cluster.Running.Count);
    }

    [Theory]
    [InlineData("either", "03-30 04-01 04-06")]
    [InlineData("both", "06-01 06-15 02-01")]
    public async Task Both_day_fields_need_a_meaning(string meaning, string dates)
    {
        SetRelease(Release.V1_5);
        var label = $"swarm.cron.days={meaning}";
        var refusal = await Assert.ThrowsAsync<ControlException>(() => _cluster.CreateAsync(Job(BothDays)));
        Assert.Contains(label, refusal.Message, StringComparison.Ordinal);

        await _cluster.CreateAsync(Job(BothDays, label));
        var report = await new CronControl(_cluster.Loops.Store, _cluster.Loops.Time).InspectAsync(LabelledCluster.Name, default);
        Assert.Equal(dates, string.Join(' ', report.Next.Take(3).Select(time => $"{time.Month:00}-{time.Day:00}")));
        await Assert.ThrowsAsync<ControlException>(() => _cluster.UpdateAsync(_ => Job(BothDays)));
    }

    [Fact]
    public async Task Meaning_is_refused_while_a_manager_is_too_old_for_it()
    {
        SetRelease(Release.V1_4);
        _cluster.Loops.Node("node0", node => node with { Role = NodeRole.Manager });
        var refusal = await Assert.ThrowsAsync<ControlException>(() => _cluster.CreateAsync(Job(BothDays, "swarm.cron.days=both")));
        Assert.Contains("does not know the label swarm.cron.days", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Old_workers_do_not_prevent_a_meaning()
    {
        SetRelease(Release.V1_4);
        await _cluster.CreateAsync(Job(BothDays, "swarm.cron.days=both"));
        Assert.Equal("", _cluster.Service.Cron!.Problem);
    }

    [Fact]
    public async Task Stored_schedule_with_both_day_fields_stays_until_it_is_changed()
    {
        await _cluster.CreateAsync(Job("swarm.cron=off"));
        _cluster.Loops.Write(change => change.Update(_cluster.Service with { Spec = Job(BothDays) }));
        await _cluster.UpdateAsync(spec => spec with { Task = spec.Task with { PidsLimit = 9 } });
        Assert.Equal("", _cluster.Service.Cron!.Problem);
        Assert.Equal(6, CronSettings.Of(_cluster.Service.Spec)!.After(_cluster.Loops.Time.GetUtcNow())!.Value.Month);
        await Assert.ThrowsAsync<ControlException>(() => _cluster.UpdateAsync(_ => Job("swarm.cron=0 4 1,15 * MON")));
    }

    private static ServiceSpec Job(params string[] labels) => LabelledCluster.Spec(ServiceMode.ReplicatedJob, "app", labels);

    private void SetRelease(Release release)
    {
        foreach (var id in _cluster.Loops.View.Nodes.Select(node => node.Id).ToList())
        {
            _cluster.Loops.Node(id, node => node with { Description = node.Description with { Release = release, EngineVersion = "1" } });
        }
    }
}
