using System.Diagnostics;
using Swarm.Api.Client;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks.Application;

/// <summary>The nodes of a lab, as an operator handles them while one of them may be off.</summary>
internal sealed class Cluster(LabApi lab, Contender contender)
{
    /// <summary>Swarm is slower to replace the tasks of a node that is lost again within a minute of its return.</summary>
    private static readonly TimeSpan FlapTime = TimeSpan.FromSeconds(61);

    /// <summary>Faster polls would take the CPU from the failover that they watch.</summary>
    private static readonly TimeSpan PollPause = TimeSpan.FromMilliseconds(50);

    private readonly Dictionary<string, long> _returns = [];

    /// <summary>Whether the shop's health checks have the default times, which a zero selects.</summary>
    public bool HasDefaultChecks { get; init; }

    public LabApi Lab => lab;

    public bool IsSwarm => contender.IsSwarm;

    /// <summary>Those that have been on for the longest time come first.</summary>
    public List<string> Nodes => [.. lab.Record.Nodes.Select(node => node.Name).OrderBy(_returns.GetValueOrDefault)];

    public static bool IsManager(string node) => node.StartsWith('m');

    /// <summary>Returns the output of a script, in which $0 is the contender's client. By default it calls a manager that is on.</summary>
    public async Task<string> RunAsync(string script, string? node = null)
    {
        var settings = HasDefaultChecks ? "export CHECK_INTERVAL=0s START_PERIOD=0s START_INTERVAL=0s; " : "";
        var start = new ProcessStartInfo("bash", ["-eo", "pipefail", "-c", settings + script, contender.Client])
        {
            Environment = { ["DOCKER_HOST"] = lab.Paths(node ?? LiveManager()).DockerHost },
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var process = Process.Start(start)!;
        var texts = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"{script}: exit status {process.ExitCode}\n{string.Concat(texts)}");
        }

        return texts[0].Trim();
    }

    public async Task UntilAsync(string what, Func<EngineClient, CancellationToken, Task<bool>> condition)
    {
        using var manager = lab.Connect(LiveManager());
        await Bench.UntilAsync(Stopwatch.StartNew(), what, async cancellation =>
        {
            await Task.Delay(PollPause, cancellation);
            return await condition(manager, cancellation);
        });
    }

    /// <summary>Waits until that many wanted tasks on live nodes are in one of the states, and returns their nodes.</summary>
    public async Task<List<string>> AwaitTasksAsync(string service, int count, params string[] states)
    {
        List<string> found = [];
        await UntilAsync($"{service} has {count} tasks that are {string.Join(" or ", states)}", async (manager, cancellation) =>
        {
            found = await NodesOfTasksAsync(manager, service, states, cancellation);
            return found.Count == count;
        });
        return found;
    }

    public async Task<List<string>> TaskIdsAsync()
    {
        using var manager = lab.Connect(LiveManager());
        var tasks = await manager.TasksAsync(CancellationToken.None);
        return [.. tasks.Select(task => task.ID)];
    }

    public async Task<string> LeaderAsync() => (await Bench.LeaderAsync(lab)).Name;

    /// <summary>Lets only these nodes take new tasks.</summary>
    public Task OpenOnlyAsync(IReadOnlyList<string> open) =>
        RunAsync(
            string.Join('\n', Nodes.Select(node => $"$0 node update --availability {(open.Contains(node) ? "active" : "pause")} {node}"))
        );

    /// <summary>Returns when the node can be switched off. Docker's command cannot wait for that.</summary>
    public async Task DrainAsync(string node)
    {
        await SetAvailabilityAsync(node, "drain");
        if (IsSwarm)
        {
            await RunAsync($"$0 node update --availability drain --wait {node}");
        }

        using var own = lab.Connect(node);
        await UntilAsync($"{node} is empty", async (_, cancellation) => (await own.ContainersAsync(all: false, cancellation)).Count == 0);
    }

    /// <summary>Is repeated, because Docker's managers may not find a node by its name soon after a reboot.</summary>
    public Task SetAvailabilityAsync(string node, string availability) =>
        UntilAsync($"{node} has the availability {availability}", async (manager, cancellation) =>
        {
            var found = await manager.NodeAsync(node, cancellation);
            await manager.UpdateNodeAsync(found.ID, found.Version!.Index, found.Spec! with { Availability = availability }, cancellation);
            return true;
        });

    public Task PowerOffAsync(string node) => lab.KillAsync([node], daemonOnly: false, CancellationToken.None);

    /// <summary>Switches on the nodes that are off, and waits until they are back in the cluster.</summary>
    public async Task PowerOnAsync()
    {
        foreach (var node in Nodes.Except(lab.Running()))
        {
            await lab.RestartAsync([node], CancellationToken.None);
            using var own = lab.Connect(node);
            await UntilAsync($"{node} is back", async (manager, cancellation) =>
                (await own.InfoAsync(cancellation)).Swarm?.LocalNodeState == "active"
                && await manager.NodeAsync(node, cancellation)
                    is { Status.State: "ready", ManagerStatus: null or { Reachability: "reachable" } }
            );
            _returns[node] = Stopwatch.GetTimestamp();
        }
    }

    /// <summary>Waits until a loss of the node would count as its first.</summary>
    public async Task AwaitGoodStandingAsync(string node)
    {
        if (IsSwarm && _returns.TryGetValue(node, out var returned) && FlapTime - Stopwatch.GetElapsedTime(returned) is { Ticks: > 0 } left)
        {
            await Task.Delay(left);
        }
    }

    private string LiveManager() => Nodes.Intersect(lab.Running()).First(IsManager);

    private async Task<List<string>> NodesOfTasksAsync(
        EngineClient manager,
        string service,
        string[] states,
        CancellationToken cancellation
    )
    {
        var names = (await manager.NodesAsync(cancellation)).ToDictionary(node => node.ID, node => node.Description!.Hostname!);
        var tasks = await manager.TasksAsync(cancellation, KeyValuePair.Create("service", service), new("desired-state", "running"));
        return
        [
            .. tasks.Where(task => states.Contains(task.Status?.State)).Select(task => names[task.NodeID!]).Where(lab.Running().Contains),
        ];
    }
}
