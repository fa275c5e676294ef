using Swarm.Lab;
using Swarm.Lab.Nodes;
using Swarm.Lab.State;
using LabApi = Swarm.Lab.Lab;
using WireTask = Swarm.Api.Wire.TaskInspect;

namespace Swarm.EndToEnd;

/// <summary>
/// A lab with three managers and two workers, shared by the tests of one class. Each test leaves all nodes running and
/// connected, without services.
/// </summary>
public class LabFixture : SharedFixture
{
    private static int _names;
    private readonly List<string> _progress = [];

    public string Name { get; } = NewName();

    public LabHost Host { get; } = LabHost.Default(TimeProvider.System);

    public LabApi Lab { get; private set; } = null!;

    public static string Binary => Prerequisites.Require();

    public IReadOnlyList<string> Managers => [.. Lab.Record.Nodes.Where(n => n.Role == LabRole.Manager).Select(n => n.Name)];

    public IReadOnlyList<string> AllNodes => [.. Lab.Record.Nodes.Select(n => n.Name)];

    protected virtual (int Managers, int Workers) Size => (3, 2);

    /// <summary>Returns a name that no other lab of this run has.</summary>
    public static string NewName() => $"e2e-{Interlocked.Increment(ref _names):D3}";

    protected override async ValueTask StartAsync()
    {
        try
        {
            Lab = await LabApi.UpAsync(
                Host,
                new LabOptions
                {
                    Name = Name,
                    Binary = Binary,
                    Managers = Size.Managers,
                    Workers = Size.Workers,
                    Offline = true,
                    KeepOnFailure = true,
                },
                AddProgress,
                CancellationToken.None
            );
        }
        catch (Exception e)
        {
            throw new InvalidOperationException($"the lab did not start: {e.Message}\n{string.Join('\n', _progress)}\n{Logs()}", e);
        }
    }

    public override async ValueTask DisposeAsync()
    {
        if (IsUsed && LabApi.Names(Host).Contains(Name))
        {
            await LabApi.DownAsync(Host, Name, CancellationToken.None);
        }
    }

    public async Task<ShellResult> DockerAsync(string node, params string[] arguments) =>
        await Shell.RunAsync("docker", arguments, ("DOCKER_HOST", Host.Paths(Name, node).DockerHost));

    /// <summary>Runs docker and requires exit status 0.</summary>
    public async Task<string> DockerOkAsync(string node, params string[] arguments)
    {
        var result = await DockerAsync(node, arguments);
        Assert.True(result.ExitCode == 0, $"docker {string.Join(' ', arguments)} on {node}: {result}\n{Logs()}");
        return result.Output;
    }

    /// <summary>Returns the name of the leader, as reported by any manager that knows one.</summary>
    public async Task<string> LeaderAsync(params string[] except) => await UntilAsync("there is a leader", async () =>
        {
            foreach (var name in Lab.Running().Where(n => Managers.Contains(n) && !except.Contains(n)))
            {
                using var client = Lab.Connect(name);
                var nodes = await client.NodesAsync(Soon());
                if (
                    nodes.FirstOrDefault(n => n.ManagerStatus?.Leader == true && n.Status?.State == "ready")?.Description?.Hostname
                        is { } leader
                    && !except.Contains(leader)
                )
                {
                    return leader;
                }
            }

            return null;
        });

    /// <summary>Waits until a node reports this number of running tasks for a service.</summary>
    public Task<IReadOnlyList<WireTask>> RunningAsync(string node, string service, int count, Func<WireTask, bool>? where = null) =>
        UntilAsync($"{count} running tasks of {service} seen by {node}", async Task<IReadOnlyList<WireTask>?> () =>
        {
            using var client = Lab.Connect(node);
            var tasks = await client.TasksAsync(
                Soon(),
                new KeyValuePair<string, string>("service", service),
                new("desired-state", "running")
            );
            var running = tasks.Where(t => t.Status?.State == "running" && (where?.Invoke(t) ?? true)).ToList();
            _seen = string.Join("; ", tasks.Select(t => $"{t.Slot}:{t.Status?.State} on {t.NodeID} {t.Status?.Err}"));
            return running.Count == count ? running : null;
        });

    /// <summary>Repeats <paramref name="ask"/> until it returns a value. An engine that does not respond yet is retried.</summary>
    public Task<T> UntilAsync<T>(string what, Func<Task<T?>> ask, int seconds = 60)
        where T : class
    {
        _seen = "";
        return Waiting.UntilAsync(what, ask, () => $"last seen: {_seen}\n{Logs()}", seconds);
    }

    /// <summary>
    /// Returns the running containers of a service on all nodes, as reported by the engines. Task states may lag behind.
    /// </summary>
    public async Task<IReadOnlyList<(string Node, string TaskId)>> ContainersAsync(string service)
    {
        var found = new List<(string, string)>();
        foreach (var node in Lab.Record.Nodes.Where(n => Lab.Condition(n.Name) == NodeCondition.Running))
        {
            using var client = Lab.Connect(node.Name);
            var containers = await client.ContainersAsync(
                all: false,
                Soon(),
                new KeyValuePair<string, string>("label", "com.docker.swarm.service.name=" + service)
            );
            found.AddRange(containers.Select(c => (node.Name, c.Labels["com.docker.swarm.task.id"])));
        }

        return found;
    }

    /// <summary>Starts, heals and activates all nodes, and removes all services.</summary>
    public async Task MakeWholeAsync()
    {
        await Lab.HealAsync(CancellationToken.None);
        await Lab.ResumeAsync(AllNodes, CancellationToken.None);
        var off = Lab.Record.Nodes.Select(n => n.Name).Where(n => Lab.Condition(n) != NodeCondition.Running).ToList();
        if (off.Count > 0)
        {
            await Lab.RestartAsync(off, CancellationToken.None);
        }

        // Services go first, because a warning about one is a message of the leader's node.
        await UntilAsync("all services are removed", async () =>
        {
            using var client = Lab.Connect(Managers[0]);
            var services = await client.ServicesAsync(Soon());
            foreach (var service in services)
            {
                await client.RemoveServiceAsync(service.ID, Soon());
            }

            var tasks = await client.TasksAsync(Soon());
            _seen = string.Join("; ", tasks.Select(t => $"{t.Name} {t.Status?.State}"));
            return services.Count == 0 && tasks.Count == 0 ? "yes" : null;
        });
        await UntilAsync("all nodes are ready", async () =>
        {
            using var client = Lab.Connect(Managers[0]);
            var nodes = await client.NodesAsync(Soon());
            foreach (var drained in nodes.Where(n => n.Spec?.Availability != "active"))
            {
                await client.UpdateNodeAsync(drained.ID, drained.Version!.Index, drained.Spec! with { Availability = "active" }, Soon());
            }

            _seen = string.Join("; ", nodes.Select(n => $"{n.Description?.Hostname} {n.Status?.State} {n.ManagerStatus?.Reachability}"));

            // A node that the leader suspects is shown as ready with a message, and gets no new tasks.
            var ready = nodes.Where(n => n.Status is { State: "ready", Message: null or "" }).Select(n => n.Description?.Hostname);
            return AllNodes.Except(ready).Any() ? null : "yes";
        });

        // A node removes a container only after its task is gone.
        foreach (var node in AllNodes)
        {
            await UntilAsync($"{node} has no containers of tasks", async () =>
            {
                using var client = Lab.Connect(node);
                var left = await client.ContainersAsync(all: true, Soon(), KeyValuePair.Create("label", "com.docker.swarm.task.id"));
                _seen = string.Join("; ", left.Select(container => container.Labels["com.docker.swarm.task.id"]));
                return left.Count == 0 ? "yes" : null;
            });
        }
    }

    /// <summary>Returns the last lines of each daemon's log.</summary>
    public string Logs() =>
        string.Join(
            '\n',
            new[] { "m1", "m2", "m3", "w1", "w2" }.Select(node =>
                $"--- {node}\n" + string.Join('\n', LogFile.Tail(Host.Paths(Name, node).Log, 15))
            )
        );

    public static CancellationToken Soon() => new CancellationTokenSource(TimeSpan.FromSeconds(10 * Waiting.Slowness)).Token;

    private string _seen = "";

    private void AddProgress(string line)
    {
        lock (_progress)
        {
            _progress.Add(line);
        }
    }
}

/// <summary>A manager and a worker, for tests that are not about the cluster. They cost less, and the leader never changes.</summary>
public sealed class SmallLabFixture : LabFixture
{
    protected override (int Managers, int Workers) Size => (1, 1);
}
