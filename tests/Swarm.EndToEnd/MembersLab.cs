using System.Collections.Concurrent;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Lab;
using Swarm.Lab.Nodes;
using Swarm.Lab.State;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.EndToEnd;

/// <summary>A lab for a single membership test, which changes its set of managers.</summary>
public sealed class MembersLab : IAsyncDisposable
{
    private readonly LabHost _host;
    private string _seen = "";

    private MembersLab(LabHost host, LabApi lab) => (_host, Lab) = (host, lab);

    public LabApi Lab { get; }

    public static async Task<MembersLab> UpAsync(string name, int managers, int workers)
    {
        var host = LabHost.Default(TimeProvider.System);
        if (LabApi.Names(host).Contains(name))
        {
            await LabApi.DownAsync(host, name, CancellationToken.None);
        }

        var options = new LabOptions
        {
            Name = name,
            Binary = LabFixture.Binary,
            Offline = true,
            Managers = managers,
            Workers = workers,
        };
        return new MembersLab(host, await LabApi.UpAsync(host, options, static _ => { }, CancellationToken.None));
    }

    public async Task AddManagersAsync(int count)
    {
        for (var i = 0; i < count; i++)
        {
            await Lab.AddAsync(
                LabRole.Manager,
                new LabOptions { Name = Lab.Name, Binary = LabFixture.Binary },
                static _ => { },
                CancellationToken.None
            );
        }
    }

    public Task<ShellResult> DockerAsync(string node, params string[] arguments) =>
        Shell.RunAsync("docker", arguments, ("DOCKER_HOST", Lab.Paths(node).DockerHost));

    /// <summary>Runs docker and requires exit status 0.</summary>
    public async Task<string> DockerOkAsync(string node, params string[] arguments)
    {
        var result = await DockerAsync(node, arguments);
        Assert.True(result.ExitCode == 0, $"docker {string.Join(' ', arguments)} on {node}: {result}\n{Logs()}");
        return result.Output;
    }

    public async Task<IReadOnlyList<Node>> NodesAsync(string through)
    {
        using var client = Lab.Connect(through);
        var nodes = await client.NodesAsync(LabFixture.Soon());
        _seen = string.Join(
            "; ",
            nodes.Select(n =>
                $"{n.Description?.Hostname} {n.Status?.State} {n.Status?.Addr} {n.Spec?.Role} "
                + $"{n.ManagerStatus?.Reachability} {n.ManagerStatus?.Leader}"
            )
        );
        return nodes;
    }

    /// <summary>Waits until a node reports exactly these managers, all of them reachable.</summary>
    public Task WaitForManagersAsync(string through, params string[] names) =>
        UntilAsync($"the managers are {string.Join(", ", names)}", async () =>
        {
            var nodes = await NodesAsync(through);
            var managers = nodes.Where(n => n.ManagerStatus is not null).ToList();
            return
                managers.Select(n => n.Description?.Hostname).Order().SequenceEqual(names.Order())
                && managers.All(n => n.ManagerStatus!.Reachability == "reachable")
                && managers.Any(n => n.ManagerStatus!.Leader == true)
                ? "yes"
                : null;
        });

    public Task<string> LeaderAsync(string through) =>
        UntilAsync("there is a leader", async () =>
            (await NodesAsync(through)).FirstOrDefault(n => n.ManagerStatus?.Leader == true)?.Description?.Hostname
        );

    /// <summary>Waits until a service has exactly this many running tasks.</summary>
    public Task WaitForTasksAsync(string through, string service, int count) =>
        UntilAsync($"{count} tasks of {service} are running", async () =>
        {
            using var client = Lab.Connect(through);
            var tasks = await client.TasksAsync(
                LabFixture.Soon(),
                new KeyValuePair<string, string>("service", service),
                new("desired-state", "running")
            );
            return tasks.Count(t => t.Status?.State == "running") == count ? "yes" : null;
        });

    /// <summary>Sets a node's desired role. Retries after version conflicts and leader changes.</summary>
    public Task SetRoleAsync(string through, string name, string role) => UntilAsync($"the role of {name} is set to {role}", async () =>
        {
            using var client = Lab.Connect(through);
            var node = (await client.NodesAsync(LabFixture.Soon())).Single(n => n.Description?.Hostname == name);
            if (node.Spec!.Role != role)
            {
                await client.UpdateNodeAsync(node.ID, node.Version!.Index, node.Spec with { Role = role }, LabFixture.Soon());
            }

            return "yes";
        });

    /// <summary>Replaces the only address of a node, as a new DHCP lease would.</summary>
    public async Task MoveAsync(string node, string address)
    {
        var result = await Shell.RunAsync(
            "nsenter",
            [$"--net=/run/netns/{Lab.Paths(node).Namespace}", "sh", "-c", $"ip addr flush dev eth0 && ip addr add {address}/24 dev eth0"]
        );
        Assert.True(result.ExitCode == 0, result.ToString());
    }

    /// <summary>Repeats <paramref name="ask"/> until it returns a value. An engine that fails or does not respond is retried.</summary>
    public Task<T> UntilAsync<T>(string what, Func<Task<T?>> ask, int seconds = 60)
        where T : class => Waiting.UntilAsync(what, ask, () => $"last seen: {_seen}\n{Logs()}", seconds);

    public string Logs() =>
        string.Join(
            '\n',
            Lab.Record.Nodes.Select(node => $"--- {node.Name}\n" + string.Join('\n', LogFile.Tail(Lab.Paths(node.Name).Log, 15)))
        );

    public async ValueTask DisposeAsync() => await LabApi.DownAsync(_host, Lab.Name, CancellationToken.None);
}

/// <summary>Creates services continuously through all running nodes, and records the acknowledged ones.</summary>
public sealed class WriteLoad : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Task[] _writers;

    public WriteLoad(MembersLab lab, int writers) =>
        _writers = [.. Enumerable.Range(0, writers).Select(writer => Task.Run(() => WriteAsync(lab.Lab, writer)))];

    public ConcurrentDictionary<string, string> Acknowledged { get; } = new();

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_writers);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private async Task WriteAsync(LabApi lab, int writer)
    {
        for (var i = 0; !_stop.IsCancellationRequested; i++)
        {
            var running = lab.Running();
            if (running.Count == 0)
            {
                continue;
            }

            using var client = lab.Connect(running[(i + writer) % running.Count]);
            var name = $"load-{writer}-{i}";
            try
            {
                Acknowledged[name] = (await client.CreateServiceAsync(Specs.Sleepers(name, 0), LabFixture.Soon())).ID;
            }
            catch (Exception e) when (e is EngineClientException or EngineUnreachableException or OperationCanceledException)
            {
                // Not acknowledged: the service may or may not exist. Workers refuse, and so do managers whose role is changing.
            }

            // Limits the load: the test is about membership changes, not write throughput.
            await Task.Delay(TimeSpan.FromMilliseconds(10));
        }
    }
}
