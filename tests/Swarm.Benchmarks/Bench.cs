using System.Diagnostics;
using System.Globalization;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Lab;
using LabApi = Swarm.Lab.Lab;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Benchmarks;

/// <summary>Helpers shared by the benchmarks.</summary>
internal static class Bench
{
    public static readonly LabHost Host = LabHost.Default(TimeProvider.System);
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    /// <summary>Polling takes CPU time from what is measured, so the pauses grow with the elapsed time. It adds at most 2 %.</summary>
    private const double PollShare = 0.02;
    private static readonly TimeSpan MinPollInterval = TimeSpan.FromMilliseconds(5);

    /// <summary>Runs <paramref name="measure"/> in a temporary lab of Swarm.</summary>
    public static Task InLabAsync(string name, int managers, int workers, string binary, Func<LabApi, Task> measure) =>
        Contender.Swarm(binary).InLabAsync(name, managers, workers, measure);

    /// <summary>Returns a directory that is deleted with the lab.</summary>
    public static string Folder(LabApi lab) => Directory.CreateDirectory(Path.Combine(lab.Paths("m1").Home, "bench")).FullName;

    public static async Task<List<double>> RepeatAsync(int runs, Func<int, Task<double>> measure)
    {
        var samples = new List<double>(runs);
        for (var run = 0; run < runs; run++)
        {
            samples.Add(await measure(run));
        }

        return samples;
    }

    /// <summary>Every other round runs backwards, so that no contender always follows the same load.</summary>
    public static IEnumerable<T> InTurns<T>(T[] entries, int rounds) =>
        Enumerable.Range(0, rounds).SelectMany(round => round % 2 == 0 ? entries : entries.Reverse());

    /// <summary>Runs a script whose $0 is a client of the lab. Returns the seconds that it took.</summary>
    public static async Task<double> ShellAsync(LabApi? lab, string client, string folder, string script)
    {
        var start = new ProcessStartInfo("bash", ["-eo", "pipefail", "-c", script, client])
        {
            WorkingDirectory = folder,
            Environment = { ["DOCKER_HOST"] = lab?.Paths("m1").DockerHost },
        };
        var watch = Stopwatch.StartNew();
        using var process = Process.Start(start)!;
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"{script}: exit status {process.ExitCode}");
        }

        return watch.Elapsed.TotalSeconds;
    }

    /// <summary>Returns the most resident memory that a node's daemon has had, in MiB.</summary>
    public static double PeakMemory(LabApi lab, string node)
    {
        var line = File.ReadLines($"/proc/{lab.Record.Node(node).Daemon!.Pid}/status")
            .Single(one => one.StartsWith("VmHWM:", StringComparison.Ordinal));
        return double.Parse(line["VmHWM:".Length..^"kB".Length], CultureInfo.InvariantCulture) / 1024;
    }

    public static List<int> Daemons(LabApi lab) => [.. lab.Record.Nodes.Select(node => node.Daemon!.Pid)];

    public static async Task<long> TermAsync(LabApi lab)
    {
        using var client = lab.Connect("m1");
        return (await client.ConsensusAsync(digest: false, CancellationToken.None)).Term;
    }

    /// <summary>Returns the user and system time of processes.</summary>
    public static double CpuSeconds(IEnumerable<int> processes) =>
        processes.Sum(pid =>
        {
            using var process = Process.GetProcessById(pid);
            return process.TotalProcessorTime.TotalSeconds;
        });

    /// <summary>Runs clients in parallel, each on its own thread.</summary>
    public static Task<T[]> OnThreadsAsync<T>(int clients, Func<int, T> run) =>
        Task.WhenAll(
            Enumerable
                .Range(0, clients)
                .Select(client =>
                    Task.Factory.StartNew(() => run(client), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                )
        );

    public static ServiceSpec Sleepers(string name, ulong replicas) =>
        new()
        {
            Name = name,
            Mode = new ServiceMode { Replicated = new ReplicatedService { Replicas = replicas } },
            TaskTemplate = new TaskSpec
            {
                ContainerSpec = new ContainerSpec
                {
                    Image = "busybox:latest",
                    Args = ["sleep", "infinity"],
                    StopSignal = "SIGKILL",
                },
            },
        };

    /// <summary>
    /// Waits until the condition holds and returns the elapsed seconds. Retries if the engine fails or does not
    /// respond.
    /// </summary>
    public static async Task<double> UntilAsync(Stopwatch watch, string what, Func<CancellationToken, Task<bool>> condition)
    {
        Exception? last = null;
        while (watch.Elapsed < Limit)
        {
            using var attempt = new CancellationTokenSource(TimeSpan.FromSeconds(5));
            try
            {
                if (await condition(attempt.Token))
                {
                    return watch.Elapsed.TotalSeconds;
                }
            }
            catch (Exception e) when (e is EngineClientException or EngineUnreachableException or OperationCanceledException)
            {
                last = e;
            }

            var pause = watch.Elapsed * PollShare;
            await Task.Delay(pause > MinPollInterval ? pause : MinPollInterval);
        }

        throw new TimeoutException($"{what}: not within {Limit.TotalMinutes:0} minutes; last error: {last?.Message}");
    }

    /// <summary>Creates a service, and returns the seconds until all its replicas run.</summary>
    public static async Task<double> StartAsync(EngineClient client, ServiceSpec spec)
    {
        var watch = Stopwatch.StartNew();
        var id = (await client.CreateServiceAsync(spec, CancellationToken.None)).ID;
        return await UntilAsync(watch, $"the tasks of {spec.Name} run", async cancellation =>
            (await client.ServicesAsync(cancellation)).Single(service => service.ID == id).ServiceStatus?.RunningTasks
            >= spec.Mode!.Replicated!.Replicas
        );
    }

    public static async Task<(string Name, string Id)> LeaderAsync(LabApi lab)
    {
        using var client = lab.Connect("m1");
        (string, string)? leader = null;
        await UntilAsync(Stopwatch.StartNew(), "there is a leader", async c =>
        {
            var node = (await client.NodesAsync(c)).FirstOrDefault(n => n.ManagerStatus?.Leader == true);
            leader = node is null ? null : (node.Description!.Hostname!, node.ID);
            return leader is not null;
        });
        return leader!.Value;
    }

    public static async Task<bool> RunsAsync(EngineClient client, string service, int count, string? notOn, CancellationToken cancellation)
    {
        var tasks = await client.TasksAsync(
            cancellation,
            new KeyValuePair<string, string>("service", service),
            new("desired-state", "running")
        );
        return tasks.Count(t => t.Status?.State == "running" && t.NodeID != notOn) >= count;
    }

    public static async Task RemoveAsync(EngineClient client, string service)
    {
        await client.RemoveServiceAsync(service, CancellationToken.None);
        await UntilAsync(Stopwatch.StartNew(), $"{service} is removed", async c => (await client.TasksAsync(c)).Count == 0);
    }
}
