using Swarm.Model;

namespace Swarm.Agent.Tests;

public sealed class WithoutLeaderTests : IAsyncLifetime
{
    private static readonly SwarmTask Plain = AgentNode.Assigned("plain");

    private readonly AgentNode _node = new AgentNode { WorksAlone = true }.Start();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Only_containers_that_may_run_twice_and_whose_policy_allows_it_are_restarted()
    {
        SwarmTask[] others =
        [
            Plain with
            {
                Id = "job",
                JobIteration = 1,
            },
            Plain with
            {
                Id = "volume",
                ExclusiveVolumes = ["data"],
            },
            Plain with
            {
                Id = "never",
                Spec = Plain.Spec with { Restart = new() { Condition = RestartCondition.None } },
            },
            Plain with
            {
                Id = "spent",
                Restarts = 2,
                Spec = Plain.Spec with { Restart = new() { MaxAttempts = 2 } },
            },
        ];
        await CrashAloneAsync([.. others, Plain]);
        await _node.UntilAsync("one runs again", () => _node.Containers.Running.Contains("plain"));

        _node.Manager.IsReachable = true;

        await _node.UntilAsync("the others have failed", () =>
            others.All(task => _node.Manager.LastOf(task.Id)?.State == TaskState.Failed)
        );
        await _node.UntilAsync("the restart is reported", () =>
            _node.Manager.LastOf("plain")!.Message.Contains("restart 1", StringComparison.Ordinal)
        );
        Assert.Equal(["plain"], _node.Containers.Running);
    }

    [Fact]
    public async Task Restart_gets_a_new_container()
    {
        await CrashAloneAsync(Plain);

        await _node.UntilAsync("it runs again", () => _node.Containers.Running.Contains("plain"));

        Assert.Equal(["remove plain", "prepare plain", "start plain"], _node.Containers.Calls.TakeLast(3));
    }

    [Fact]
    public async Task Leader_that_returns_during_the_delay_learns_of_the_failure()
    {
        await CrashAloneAsync(Plain with { Spec = Plain.Spec with { Restart = new() { Delay = TimeSpan.FromHours(1) } } });

        _node.Manager.IsReachable = true;

        await _node.ReachesAsync("plain", TaskState.Failed);
        Assert.Empty(_node.Containers.Running);
    }

    [Fact]
    public async Task Managers_that_have_forgotten_the_end_of_a_task_are_told_again()
    {
        _node.Manager.Assign(Plain);
        await _node.ReachesAsync("plain", TaskState.Running);
        _node.Containers.End("plain", 1);
        await _node.ReachesAsync("plain", TaskState.Failed);

        // The scripted manager assigns the task with its first status.
        _node.Manager.EndSession();

        await _node.UntilAsync("it is reported again", () =>
            _node.Manager.StatesOf("plain").Count(state => state == TaskState.Failed) == 2
        );
    }

    [Fact]
    public void Dead_endpoints_leave_the_table_and_return_but_the_last_silent_ones_stay()
    {
        var table = new NetworkTable();
        foreach (var (service, node) in new[] { ("web", "own"), ("web", "silent"), ("web", "sound"), ("db", "silent") })
        {
            var endpoint = new NetworkEndpoint
            {
                ServiceId = service,
                NodeId = node,
                IsServing = true,
            };
            table = table with { Endpoints = table.Endpoints.Add($"{service}.{node}", endpoint) };
        }

        var filtered = new DeadEndpoints(Tasks: ["web.own"], Nodes: ["silent"]).ApplyTo(table);

        Assert.Equal(["db.silent", "web.sound"], filtered.Endpoints.Where(one => one.Value.IsServing).Select(one => one.Key));
        Assert.True(Codec.AreEqual(table, DeadEndpoints.None.ApplyTo(filtered)));
    }

    [Fact]
    public void The_last_task_of_a_service_is_gone_only_on_the_network_on_which_it_cannot_be_reached()
    {
        var endpoint = new NetworkEndpoint
        {
            ServiceId = "db",
            NodeId = "silent",
            IsServing = true,
            IsSilent = true,
        };
        var table = new NetworkTable { Network = new() { Id = "back" } };
        table = table with { Endpoints = table.Endpoints.Add("db.1", endpoint) };

        var without = (DeadEndpoints.None with { Unreachable = [new("back", "silent")] }).ApplyTo(table);

        Assert.Equal((false, "db.1"), (without.Endpoints["db.1"].IsServing, GoneTasks.Between(table, without, "own").Single().Key));
        Assert.Same(table, (DeadEndpoints.None with { Unreachable = [new("front", "silent")] }).ApplyTo(table));
        Assert.True(Codec.AreEqual(table, DeadEndpoints.None.ApplyTo(without)));
    }

    private async Task CrashAloneAsync(params SwarmTask[] tasks)
    {
        _node.Manager.Assign(tasks);
        await _node.UntilAsync("all run", () => tasks.All(task => _node.Manager.LastOf(task.Id)?.State == TaskState.Running));
        _node.Manager.IsReachable = false;
        _node.Manager.EndSession();
        await _node.UntilAsync("the session is lost", () => !_node.Agent.HasSession);
        Array.ForEach(tasks, task => _node.Containers.End(task.Id, 1));
    }
}
