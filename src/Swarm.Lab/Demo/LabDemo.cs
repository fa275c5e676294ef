using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Lab.Members;
using Swarm.Lab.State;
using Task = System.Threading.Tasks.Task;
using WireTask = Swarm.Api.Wire.TaskInspect;

namespace Swarm.Lab.Demo;

/// <summary>
/// Demonstrates a lab in a minute: creates a cluster and a service, cuts the leader's power and reports how long the
/// recovery takes.
/// </summary>
public sealed class LabDemo(LabHost host, LabOptions options, TextWriter output)
{
    public const string DefaultName = "demo";
    private const int Replicas = 6;
    private const string ServiceName = "web";

    /// <summary>Timeout of each step. A step takes this long only if something is broken.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Runs the demo. The new lab stays up afterwards, also if a step fails, but not if the demo is cancelled.
    /// </summary>
    /// <exception cref="LabException">A lab of this name exists.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        Print($"creating a lab with {Plural.Of(options.Managers, "manager")} and {Plural.Of(options.Workers, "worker")}");
        var lab = await Lab.UpAsync(host, options, line => Print("  " + line), cancellation);
        try
        {
            await ShowAsync(lab, cancellation);
        }
        catch (OperationCanceledException)
        {
            Print("\ntaking the lab down");
            await Lab.DownAsync(host, options.Name, CancellationToken.None);
            throw;
        }
        catch (Exception)
        {
            var swarm = ProgramName();
            Print("\nThe demo failed, and the lab stays up for inspection:");
            Print($"  {swarm} lab --lab {lab.Name} logs m1\n  {swarm} lab down {lab.Name}");
            throw;
        }
    }

    private async Task ShowAsync(Lab lab, CancellationToken cancellation)
    {
        var managers = lab.Record.Nodes.Where(n => n.Role == LabRole.Manager).Select(n => n.Name).ToList();
        using var allManagers = new Survivors(lab, managers, host.Time);

        Print($"\n$ service create --name {ServiceName} --replicas {Replicas} busybox sleep infinity");
        var start = host.Time.GetTimestamp();
        await allManagers.UntilAsync("creating the service", Limit, (c, t) => CreateAsync(c, ServiceName, Replicas, t), cancellation);
        var accepted = Elapsed(start);
        var tasks = await RunningAsync(allManagers, Replicas, null, cancellation);
        Print($"accepted after {accepted}, all {Replicas} tasks running after {Elapsed(start)}");
        var nodes = await allManagers.UntilAsync("listing nodes", Limit, NodesAsync, cancellation);
        PrintTable(nodes, tasks);

        var leader = nodes.First(n => n.Manager == "Leader");
        var survivors = managers.Where(m => m != leader.Hostname).ToList();
        if (survivors.Count < 2)
        {
            Print("\nwithout its leader this lab would lose its quorum, so the leader stays up");
            return;
        }

        Print($"\n{leader.Hostname} is the leader and runs {tasks.Count(t => t.NodeID == leader.Id)} of the tasks. Crashing it.");
        using var remaining = new Survivors(lab, survivors, host.Time);
        start = host.Time.GetTimestamp();
        await lab.KillAsync([leader.Hostname], daemonOnly: false, cancellation);
        var write = WriteAsync(remaining, start, cancellation);
        tasks = await RunningAsync(remaining, Replicas, leader.Id, cancellation);
        var replaced = Elapsed(start);
        var written = await write;
        nodes = await remaining.UntilAsync("finding the new leader", Limit, NodesWithLeaderAsync, cancellation);
        var successor = nodes.First(n => n.Manager == "Leader").Hostname;
        await PrintElectionsAsync(lab, successor, cancellation);
        Print($"new leader: {successor}");
        Print($"next write accepted after {written}; all {Replicas} tasks running on other nodes after {replaced}");
        PrintTable(nodes, tasks);
        PrintNextSteps(lab, leader.Hostname, survivors[0]);
    }

    private async Task PrintElectionsAsync(Lab lab, string leader, CancellationToken cancellation)
    {
        using var client = lab.Connect(leader);
        var state = await client.ConsensusLogAsync(entries: 0, cancellation);
        foreach (var election in state.Elections?.Where(election => election is { Outcome: "won" } && election.Term == state.Term) ?? [])
        {
            Print(election.Text);
        }
    }

    /// <summary>
    /// Creates a service through the remaining managers and returns the time since <paramref name="start"/>.
    /// </summary>
    private async Task<string> WriteAsync(Survivors remaining, long start, CancellationToken cancellation)
    {
        await remaining.UntilAsync("writing without the leader", Limit, (c, t) => CreateAsync(c, "after-the-crash", 0, t), cancellation);
        return Elapsed(start);
    }

    private static async Task<string?> CreateAsync(EngineClient client, string name, int replicas, CancellationToken cancellation)
    {
        var spec = new ServiceSpec
        {
            Name = name,
            Mode = new ServiceMode { Replicated = new ReplicatedService { Replicas = (ulong)replicas } },
            TaskTemplate = new TaskSpec
            {
                // As PID 1 of a container, sleep ignores SIGTERM. Without this, removing the service would take ten
                // seconds.
                ContainerSpec = new ContainerSpec
                {
                    Image = "busybox:latest",
                    Args = ["sleep", "infinity"],
                    StopSignal = "SIGKILL",
                },
            },
        };
        try
        {
            return (await client.CreateServiceAsync(spec, cancellation)).ID;
        }
        catch (EngineClientException e) when (e.Status == System.Net.HttpStatusCode.Conflict)
        {
            // An earlier attempt succeeded, but its response was lost.
            return (await client.ServiceAsync(name, cancellation)).ID;
        }
    }

    private static async Task<IReadOnlyList<WireTask>> RunningAsync(
        Survivors from,
        int count,
        string? excludedNode,
        CancellationToken cancellation
    ) =>
        await from.UntilAsync(
            $"waiting for {count} running tasks",
            Limit,
            async Task<IReadOnlyList<WireTask>?> (client, token) =>
            {
                var tasks = await client.TasksAsync(
                    token,
                    new KeyValuePair<string, string>("service", ServiceName),
                    new("desired-state", "running")
                );
                var running = tasks.Where(t => t.Status?.State == "running" && t.NodeID != excludedNode).OrderBy(t => t.Slot).ToList();
                return running.Count >= count ? running : null;
            },
            cancellation
        );

    private static async Task<IReadOnlyList<NodeView>?> NodesAsync(EngineClient client, CancellationToken cancellation) =>
        [.. (await client.NodesAsync(cancellation)).Select(NodeViews.Of).OrderBy(n => n.Hostname, StringComparer.Ordinal)];

    private static async Task<IReadOnlyList<NodeView>?> NodesWithLeaderAsync(EngineClient client, CancellationToken cancellation) =>
        await NodesAsync(client, cancellation) is { } nodes && nodes.Any(n => n.Manager == "Leader") ? nodes : null;

    private void PrintTable(IReadOnlyList<NodeView> nodes, IReadOnlyList<WireTask> tasks)
    {
        Print("");
        Print($"  {"NODE", -6}{"MANAGER", -13}{"STATE", -9}TASKS");
        foreach (var node in nodes)
        {
            var own = tasks.Where(t => t.NodeID == node.Id).Select(t => $"{ServiceName}.{t.Slot}");
            Print($"  {node.Hostname, -6}{node.Manager, -13}{node.State, -9}{string.Join(' ', own)}");
        }
    }

    private void PrintNextSteps(Lab lab, string killed, string alive)
    {
        var name = lab.Name == DefaultName || Lab.Names(host).Count == 1 ? "" : $" --lab {lab.Name}";
        var swarm = ProgramName();
        Print(
            $"""

            The lab stays up. Next, try:
              {swarm} lab{name} status
              {swarm} lab{name} restart {killed}
              {swarm} lab{name} partition {alive}      then: {swarm} lab{name} heal
              eval "$({swarm} lab{name} use {alive})"       points swarm and docker at {alive}:
              {swarm} raft
              {swarm} node ls
              {swarm} service ps {ServiceName}
              {swarm} service scale {ServiceName}=20
              {swarm} lab down {lab.Name}
            """
        );
    }

    /// <summary>Returns what the user types: the installed command, or else the script of a clone.</summary>
    private static string ProgramName()
    {
        var folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':', StringSplitOptions.RemoveEmptyEntries);
        return !File.Exists("swarm") && folders.Any(folder => File.Exists(Path.Combine(folder, "swarm"))) ? "swarm" : "./swarm";
    }

    private string Elapsed(long start) => $"{host.Time.GetElapsedTime(start).TotalSeconds:0.00} s";

    private void Print(string line) => output.WriteLine(line);
}
