using Swarm.Model;

namespace Swarm.Agent.Tests;

/// <summary>The agent's handling of a task from its assignment to its end.</summary>
public sealed class TaskLifeTests : IAsyncLifetime
{
    private readonly AgentNode _node = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Task_runs_and_its_result_is_reported()
    {
        _node.Manager.Assign(AgentNode.Assigned("good"), AgentNode.Assigned("bad"));
        _node.Start();
        await _node.ReachesAsync("good", TaskState.Running);
        await _node.ReachesAsync("bad", TaskState.Running);
        Assert.Equal("c-good", _node.Manager.LastOf("good")!.Container!.ContainerId);
        _node.Containers.End("good", 0);
        _node.Containers.End("bad", 3);
        await _node.ReachesAsync("good", TaskState.Complete);
        await _node.ReachesAsync("bad", TaskState.Failed);
        Assert.Equal("task: non-zero exit (3)", _node.Manager.LastOf("bad")!.Error);
        Assert.Equal(3, _node.Manager.LastOf("bad")!.Container!.ExitCode);

        // Reported states only advance, and the final one stays until the managers forget the task.
        Assert.Equal(_node.Manager.StatesOf("good").Order(), _node.Manager.StatesOf("good"));
        Assert.Equal(["bad", "good"], _node.Containers.All);
    }

    [Fact]
    public async Task Ready_task_is_prepared_but_starts_only_when_it_should_run()
    {
        _node.Manager.Assign(AgentNode.Assigned("t", TaskState.Ready));
        _node.Start();
        await _node.ReachesAsync("t", TaskState.Ready);
        Assert.DoesNotContain("start t", _node.Containers.Calls);
        _node.Manager.Assign(AgentNode.Assigned("t"));
        await _node.ReachesAsync("t", TaskState.Running);
    }

    [Fact]
    public async Task Progress_of_a_waiting_task_is_reported_and_a_missing_image_rejects_it()
    {
        _node.Containers.Missing.Add("nowhere");
        _node.Containers.Pulls = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _node.Manager.Assign(AgentNode.Assigned("t", container: new ContainerSpec { Image = "nowhere" }));
        _node.Start();
        await _node.UntilAsync("the image is being pulled", () =>
            _node.Manager.LastOf("t") is { State: TaskState.Preparing, Message: "pulling" }
        );
        _node.Containers.Pulls.SetResult();
        await _node.ReachesAsync("t", TaskState.Rejected);
        Assert.Equal("No such image: nowhere", _node.Manager.LastOf("t")!.Error);
    }

    [Fact]
    public async Task Task_is_running_only_after_its_health_check_has_passed()
    {
        _node.Containers.Health = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _node.Manager.Assign(
            AgentNode.Assigned("sick", container: new ContainerSpec { Image = "busybox", Healthcheck = new Healthcheck() })
        );
        _node.Start();
        await _node.ReachesAsync("sick", TaskState.Starting);
        await _node.UntilAsync("its container is known", () => _node.Manager.LastOf("sick")!.Container?.ContainerId == "c-sick");
        Assert.Equal(["sick"], _node.Containers.Running);
        _node.Containers.Health.SetException(new TaskFailedException("task: unhealthy container"));
        await _node.ReachesAsync("sick", TaskState.Failed);
        Assert.Equal("task: unhealthy container", _node.Manager.LastOf("sick")!.Error);
        Assert.DoesNotContain(TaskState.Running, _node.Manager.StatesOf("sick"));
        Assert.Empty(_node.Containers.Running);
    }

    [Fact]
    public async Task Unhealthy_task_is_reported_while_it_stops_and_fails_despite_an_order_to_stop()
    {
        _node.Manager.Assign(AgentNode.Assigned("t"));
        await _node.Start().ReachesAsync("t", TaskState.Running);
        _node.Containers.FailingStops = int.MaxValue;

        _node.Containers.FailHealthCheck("t");
        await _node.UntilAsync("it is reported", () =>
            _node.Manager.LastOf("t") is { State: TaskState.Running, Obstacle: TaskObstacle.Unhealthy }
        );

        _node.Manager.Assign(AgentNode.Assigned("t", TaskState.Shutdown), AgentNode.Assigned("next"));
        await _node.ReachesAsync("next", TaskState.Running);
        _node.Containers.FailingStops = 0;
        await _node.ReachesAsync("t", TaskState.Failed);
        Assert.Equal(TaskObstacle.Unhealthy, _node.Manager.LastOf("t")!.Obstacle);
        Assert.Equal(["next"], _node.Containers.Running);
    }

    [Fact]
    public async Task Stop_is_repeated_until_it_succeeds_and_a_forgotten_task_leaves_nothing_behind()
    {
        _node.Manager.Assign(AgentNode.Assigned("t"));
        _node.Start();
        await _node.ReachesAsync("t", TaskState.Running);
        _node.Containers.FailingStops = 3;
        _node.Manager.Assign(AgentNode.Assigned("t", TaskState.Shutdown));
        await _node.ReachesAsync("t", TaskState.Shutdown);
        Assert.Equal(4, _node.Containers.Calls.Count(call => call == "stop t"));
        Assert.Equal(143, _node.Manager.LastOf("t")!.Container!.ExitCode);
        _node.Manager.Drop("t");
        await _node.UntilAsync("its container was removed", () => _node.Containers.All.Count == 0);
        await _node.StopDaemonAsync();
        Assert.Empty(_node.LoadJournal());
    }

    [Fact]
    public async Task Task_stopped_before_its_start_never_starts()
    {
        _node.Containers.Pulls = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _node.Manager.Assign(AgentNode.Assigned("t"));
        _node.Start();
        await _node.ReachesAsync("t", TaskState.Preparing);
        _node.Manager.Assign(AgentNode.Assigned("t", TaskState.Shutdown));
        await _node.ReachesAsync("t", TaskState.Shutdown);
        Assert.DoesNotContain("start t", _node.Containers.Calls);
    }

    [Fact]
    public async Task Preparations_are_limited_but_all_complete()
    {
        const int Many = 40;
        _node.Containers.Pulls = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _node.Manager.Assign([.. Enumerable.Range(0, Many).Select(i => AgentNode.Assigned($"t{i:00}"))]);
        _node.Start();
        await _node.UntilAsync("the maximum number of preparations is running", () =>
            _node.Containers.MostPreparing == TaskWorkerContext.Width
        );
        _node.Containers.Pulls.SetResult();
        await _node.UntilAsync("all run", () => _node.Containers.Running.Count == Many);
        Assert.Equal(TaskWorkerContext.Width, _node.Containers.MostPreparing);
    }

    [Fact]
    public async Task A_task_with_a_lower_rank_starts_before_tasks_that_have_waited_longer()
    {
        _node.Containers.Pulls = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        SwarmTask[] many = [.. Enumerable.Range(0, 40).Select(i => AgentNode.Assigned($"t{i:00}"))];
        _node.Start();
        await _node.Agent.Registered;
        _node.Manager.Assign(rank: 3, many);
        await Task.WhenAll(many.Select(task => _node.ReachesAsync(task.Id, TaskState.Preparing)));
        _node.Manager.Assign(rank: 2, AgentNode.Assigned("urgent"));
        await _node.ReachesAsync("urgent", TaskState.Preparing);

        // Each task that gives up its preparation makes room for one of the 33 that wait.
        foreach (var task in many.Where(task => _node.Containers.Calls.Contains($"prepare {task.Id}")).ToList())
        {
            _node.Manager.Assign(task with { DesiredState = TaskState.Shutdown });
            await _node.ReachesAsync(task.Id, TaskState.Shutdown);
        }

        await _node.UntilAsync("the urgent task is prepared", () => _node.Containers.Calls.Contains("prepare urgent"));
    }

    [Fact]
    public async Task Secrets_and_credentials_reach_the_container_but_not_the_journal()
    {
        var secret = new FileReference
        {
            Id = "s1",
            Name = "password",
            TargetPath = "password",
        };
        _node.Manager.Assign(new Secret { Id = "s1", Data = [1, 2, 3] });
        _node.Manager.Assign(
            AgentNode.Assigned(
                "t",
                container: new ContainerSpec
                {
                    Image = "busybox",
                    RegistryAuth = "token",
                    Secrets = [secret],
                }
            )
        );
        _node.Start();
        await _node.ReachesAsync("t", TaskState.Running);
        var (given, secrets) = _node.Containers.GivenTo("t");
        Assert.Equal("token", given.Spec.Container.RegistryAuth);
        Assert.Equal([1, 2, 3], secrets.Secrets["s1"].Data);
        await _node.StopDaemonAsync();
        Assert.Equal("", Assert.Single(_node.LoadJournal()).Spec.Container.RegistryAuth);
    }

    [Fact]
    public async Task Task_with_a_deleted_secret_is_rejected()
    {
        _node.Manager.Assign(
            AgentNode.Assigned(
                "t",
                container: new ContainerSpec { Image = "busybox", Secrets = [new FileReference { Id = "s1", Name = "password" }] }
            )
        );
        _node.Start();
        await _node.ReachesAsync("t", TaskState.Rejected);
        Assert.Equal("secret password (s1) no longer exists in the swarm", _node.Manager.LastOf("t")!.Error);
    }
}
