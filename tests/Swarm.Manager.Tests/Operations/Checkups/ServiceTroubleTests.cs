using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Operations.Checkups;
using Swarm.Model;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Tests.Operations.Checkups;

public sealed class ServiceTroubleTests
{
    private static readonly Service Web = new()
    {
        Id = "web",
        Spec = new() { Annotations = new() { Name = "web" } },
    };
    private static readonly Service Job = Web with
    {
        Spec = Web.Spec with { Mode = ServiceMode.ReplicatedJob },
        Job = new() { Iteration = 1 },
    };

    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData("task: out of memory, killed by the kernel (137)", "--limit-memory")]
    [InlineData("unable to find user app: no matching entries in passwd file", "--user")]
    [InlineData(DiscoveryLabel.UnhealthyError, "--health-cmd")]
    [InlineData("task: non-zero exit (3)", "service logs")]
    public async Task Remedy_fits_the_error(string error, string remedy) =>
        Assert.Contains(remedy, Assert.Single(await FindAsync(Web, TaskIn(TaskState.Failed, error))).Advice);

    [Fact]
    public async Task Image_that_cannot_be_pulled_is_named()
    {
        var task = TaskIn(TaskState.Rejected, "connection refused");
        task = task with
        {
            Spec = new() { Container = new() { Image = "ngnix" } },
            Status = task.Status with { Message = "pulling" },
        };

        Assert.EndsWith("cannot get the image ngnix: connection refused", Assert.Single(await FindAsync(Web, task)).Text);
    }

    [Fact]
    public async Task Failed_job_is_reported_until_it_completes_or_runs_again()
    {
        var failed = TaskIn(TaskState.Failed, "no database") with { JobIteration = 1 };

        Assert.Equal("job web has not completed: no database", Assert.Single(await FindAsync(Job, failed)).Text);
        Assert.Empty(await FindAsync(Job, failed, TaskIn(TaskState.Complete) with { JobIteration = 1 }));
        Assert.Empty(await FindAsync(Job, failed with { JobIteration = 0 }));
    }

    [Theory]
    [InlineData(CronRunState.Running, 1)]
    [InlineData(CronRunState.Succeeded, 0)]
    public async Task Failed_run_of_a_schedule_is_reported_until_one_succeeds(CronRunState next, int findings)
    {
        var cron = new CronStatus { Runs = [new() { State = CronRunState.Failed }, new() { State = next }] };

        Assert.Equal(findings, (await FindAsync(Job with { Cron = cron })).Count);
    }

    [Theory]
    [InlineData(UpdateState.Paused, "update paused", "", 1)]
    [InlineData(UpdateState.Updating, "update is waiting for a node", "", 1)]
    [InlineData(UpdateState.Updating, "update is waiting for a free address", "waiting for a free address", 1)]
    [InlineData(UpdateState.Updating, "update is waiting for task 1 to start", "", 0)]
    public async Task Update_is_reported_if_it_cannot_go_on(UpdateState state, string message, string obstacle, int findings)
    {
        var service = Web with
        {
            UpdateStatus = new() { State = state, Message = message },
        };

        Assert.Equal(findings, (await FindAsync(service, TaskIn(TaskState.Running), TaskIn(TaskState.Pending, obstacle))).Count);
    }

    [Fact]
    public async Task Nodes_correct_what_the_store_says_about_a_running_task()
    {
        var task = TaskIn(TaskState.Running);
        var view = await StoreAsync(Web, task);

        Assert.Equal("service web has 1 of 1 tasks paused, on w1", Seen(new() { PausedTasks = [task.Id] }, hasLeader: true));
        Assert.Equal("service web has 1 of 1 tasks down, on w1", Seen(new() { LiveTasks = [] }, hasLeader: false));
        Assert.Equal("service web has 1 of 1 tasks out of reach, on w1", Seen(null, hasLeader: false));
        Assert.Null(Seen(new() { LiveTasks = [] }, hasLeader: true));
        Assert.Null(Seen(new() { LiveTasks = [task.Id] }, hasLeader: false));
        Assert.Null(Seen(new() { LiveTasks = null }, hasLeader: false));

        string? Seen(CheckupResponse? answer, bool hasLeader) =>
            new TaskSightings(view, new Dictionary<string, CheckupResponse?> { ["w1"] = answer }, hasLeader)
                .Of(Web)
                .SingleOrDefault()
                ?.Text;
    }

    private static SwarmTask TaskIn(TaskState state, string error = "") =>
        new()
        {
            Id = state.ToString(),
            ServiceId = "web",
            Slot = 1,
            NodeId = "w1",
            DesiredState = TaskState.Running,
            Status = new()
            {
                State = state,
                Error = error,
                Obstacle = state == TaskState.Pending && error != "" ? TaskObstacle.NoNode : TaskObstacle.None,
            },
        };

    private async Task<List<Finding>> FindAsync(Service service, params SwarmTask[] tasks)
    {
        var view = await StoreAsync(service, tasks);
        return [.. ServiceTrouble.AllOf(view, view.Services.Single(), _time.GetUtcNow())];
    }

    private async Task<StoreView> StoreAsync(Service service, params SwarmTask[] tasks)
    {
        var node = new Node
        {
            Id = "w1",
            Description = new() { Hostname = "w1" },
            Status = new() { State = NodeState.Ready },
        };
        var store = new MemoryStore(_time);
        var changes = tasks.Aggregate(new StoreTransaction().Create(node).Create(service), (all, task) => all.Create(task));
        await store.CommitAsync(changes, CancellationToken.None);
        return store.View;
    }
}
