using System.Collections.Concurrent;
using Swarm.Api.Client;
using Swarm.Lab.Nodes;

namespace Swarm.EndToEnd;

/// <summary>Power failures and partitions, and the guarantees that must hold afterwards.</summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class FailureTests(LabFixture lab) : IClassFixture<LabFixture>, IAsyncLifetime
{
    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await lab.MakeWholeAsync();

    [Fact]
    public async Task Acknowledged_services_survive_the_death_of_the_leader_exactly_once()
    {
        var leader = await lab.LeaderAsync();
        var others = lab.Managers.Where(m => m != leader).ToList();
        var acknowledged = new ConcurrentDictionary<string, string>();
        using var stop = new CancellationTokenSource();
        var writers = others
            .Select(
                (manager, w) =>
                    Task.Run(async () =>
                    {
                        using var client = lab.Lab.Connect(manager);
                        for (var i = 0; !stop.IsCancellationRequested; i++)
                        {
                            var name = $"acked-{w}-{i}";
                            try
                            {
                                acknowledged[name] = (await client.CreateServiceAsync(Specs.Sleepers(name, 0), LabFixture.Soon())).ID;
                            }
                            catch (Exception e)
                                when (e is EngineClientException or EngineUnreachableException or OperationCanceledException)
                            {
                                // Not acknowledged: the service may or may not exist.
                            }
                        }
                    })
            )
            .ToList();

        await lab.UntilAsync("some writes are acknowledged", () => Task.FromResult(acknowledged.Count >= 20 ? "yes" : null));
        await lab.Lab.KillAsync([leader], daemonOnly: false, CancellationToken.None);
        var atKill = acknowledged.Count;
        await lab.UntilAsync("writes are acknowledged again", () => Task.FromResult(acknowledged.Count >= atKill + 20 ? "yes" : null));
        await stop.CancelAsync();
        await Task.WhenAll(writers);

        await lab.Lab.RestartAsync([leader], CancellationToken.None);
        foreach (var manager in lab.Managers)
        {
            await AssertHasAllAsync(manager, acknowledged);
        }
    }

    [Fact]
    public async Task Tasks_of_a_killed_node_move_and_are_not_duplicated_when_it_returns()
    {
        await lab.DockerOkAsync(
            "m1",
            "service",
            "create",
            "--quiet",
            "--update-monitor=1ms",
            "--name",
            "moved",
            "--replicas",
            "10",
            "--stop-signal",
            "SIGKILL",
            "busybox",
            "sleep",
            "infinity"
        );
        var w2 = await lab.DockerOkAsync("m1", "node", "inspect", "w2", "--format", "{{.ID}}");
        await lab.Lab.KillAsync(["w2"], daemonOnly: false, CancellationToken.None);
        Assert.Equal(NodeCondition.Off, lab.Lab.Condition("w2"));
        await lab.RunningAsync("m1", "moved", 10, task => task.NodeID != w2);

        await lab.Lab.RestartAsync(["w2"], CancellationToken.None);
        await lab.UntilAsync("w2 is ready again", async () =>
            await lab.DockerOkAsync("m1", "node", "inspect", "w2", "--format", "{{.Status.State}}") == "ready" ? "yes" : null
        );
        await AssertEachSlotOnceAsync("moved", 10);
    }

    [Fact]
    public async Task Tasks_of_a_partitioned_node_are_not_duplicated_when_it_returns()
    {
        await lab.DockerOkAsync(
            "m1",
            "service",
            "create",
            "--quiet",
            "--update-monitor=1ms",
            "--name",
            "cutoff",
            "--replicas",
            "10",
            "--stop-signal",
            "SIGKILL",
            "busybox",
            "sleep",
            "infinity"
        );
        var w1 = await lab.DockerOkAsync("m1", "node", "inspect", "w1", "--format", "{{.ID}}");
        await lab.Lab.PartitionAsync(["w1"], CancellationToken.None);
        await lab.RunningAsync("m1", "cutoff", 10, task => task.NodeID != w1);
        await lab.Lab.HealAsync(CancellationToken.None);
        await lab.UntilAsync("w1 is ready again", async () =>
            await lab.DockerOkAsync("m1", "node", "inspect", "w1", "--format", "{{.Status.State}}") == "ready" ? "yes" : null
        );
        await AssertEachSlotOnceAsync("cutoff", 10);
    }

    [Fact]
    public async Task Partitioned_leader_loses_only_its_own_tasks()
    {
        await lab.DockerOkAsync(
            "m1",
            "service",
            "create",
            "--quiet",
            "--update-monitor=1ms",
            "--name",
            "calm",
            "--replicas",
            "10",
            "--stop-signal",
            "SIGKILL",
            "busybox",
            "sleep",
            "infinity"
        );
        var leader = await lab.LeaderAsync();
        var other = lab.Managers.First(manager => manager != leader);
        var leaderId = await lab.DockerOkAsync("m1", "node", "inspect", leader, "--format", "{{.ID}}");
        var before = (await lab.ContainersAsync("calm")).Where(c => c.Node != leader).ToList();
        await lab.Lab.PartitionAsync([leader], CancellationToken.None);
        await lab.RunningAsync(other, "calm", 10, task => task.NodeID != leaderId);
        Assert.Empty(before.Except(await lab.ContainersAsync("calm")));
        await lab.Lab.HealAsync(CancellationToken.None);
        await AssertEachSlotOnceAsync("calm", 10);
    }

    [Fact]
    public async Task Containers_keep_running_while_their_daemon_restarts()
    {
        await lab.DockerOkAsync(
            "m1",
            "service",
            "create",
            "--quiet",
            "--update-monitor=1ms",
            "--name",
            "stays",
            "--replicas",
            "5",
            "--stop-signal",
            "SIGKILL",
            "busybox",
            "sleep",
            "infinity"
        );
        var before = await lab.ContainersAsync("stays");
        var onW1 = before.Where(c => c.Node == "w1").Select(c => c.TaskId).ToList();
        Assert.NotEmpty(onW1);
        var sleepers = await lab.UntilAsync("the programs of w1's tasks have begun", () =>
            Task.FromResult(Sleepers("w1") is var found && found.Count == onW1.Count ? found : null)
        );

        await lab.Lab.KillAsync(["w1"], daemonOnly: true, CancellationToken.None);
        Assert.Equal(sleepers, Sleepers("w1"));
        await lab.Lab.RestartAsync(["w1"], CancellationToken.None);
        await lab.RunningAsync("m1", "stays", 5);
        Assert.Equal(before.Order(), (await lab.ContainersAsync("stays")).Order());
        Assert.Equal(sleepers, Sleepers("w1"));
    }

    [Fact]
    public async Task Services_survive_a_power_failure_of_all_managers()
    {
        var acknowledged = new ConcurrentDictionary<string, string>();
        using (var client = lab.Lab.Connect("m1"))
        {
            for (var i = 0; i < 20; i++)
            {
                acknowledged[$"kept-{i}"] = (await client.CreateServiceAsync(Specs.Sleepers($"kept-{i}", 0), LabFixture.Soon())).ID;
            }
        }

        await lab.Lab.KillAsync(lab.Managers, daemonOnly: false, CancellationToken.None);
        await lab.Lab.RestartAsync(lab.Managers, CancellationToken.None);
        foreach (var manager in lab.Managers)
        {
            await AssertHasAllAsync(manager, acknowledged);
        }
    }

    /// <summary>
    /// Waits until a manager has all acknowledged services. It may still be catching up, but must never show duplicate
    /// names.
    /// </summary>
    private async Task AssertHasAllAsync(string manager, IReadOnlyDictionary<string, string> acknowledged) =>
        await lab.UntilAsync($"{manager} has all {acknowledged.Count} acknowledged services", async () =>
        {
            using var client = lab.Lab.Connect(manager);
            var services = await client.ServicesAsync(LabFixture.Soon());
            Assert.Equal(services.Count, services.Select(s => s.Spec!.Name).Distinct().Count());
            var byName = services.ToDictionary(s => s.Spec!.Name!, s => s.ID);
            return acknowledged.All(a => byName.GetValueOrDefault(a.Key) == a.Value) ? "yes" : null;
        });

    private async Task AssertEachSlotOnceAsync(string service, int count)
    {
        var tasks = await lab.RunningAsync("m1", service, count);
        Assert.Equal(count, tasks.Select(t => t.Slot).Distinct().Count());
        var wanted = tasks.Select(t => t.ID).Order().ToList();
        await lab.UntilAsync($"exactly the {count} expected containers of {service} run", async () =>
            (await lab.ContainersAsync(service)).Select(c => c.TaskId).Order().SequenceEqual(wanted) ? "yes" : null
        );
    }

    private List<int> Sleepers(string node) =>
        [
            .. lab
                .Lab.Processes(node)
                .Select(p => p.Identity.Pid)
                .Where(pid => CommandLine(pid).StartsWith("sleep", StringComparison.Ordinal))
                .Order(),
        ];

    private static string CommandLine(int pid)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/cmdline");
        }
        catch (IOException)
        {
            return "";
        }
    }
}
