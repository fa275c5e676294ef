using System.Diagnostics;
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
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    /// <summary>Runs <paramref name="measure"/> in a temporary lab.</summary>
    public static async Task InLabAsync(string name, int managers, int workers, string binary, Func<LabApi, Task> measure)
    {
        if (LabApi.Names(Host).Contains(name))
        {
            await LabApi.DownAsync(Host, name, CancellationToken.None);
        }

        var options = new LabOptions
        {
            Name = name,
            Managers = managers,
            Workers = workers,
            Binary = binary,
            Offline = true,
        };
        var lab = await LabApi.UpAsync(Host, options, line => Console.Error.WriteLine(line), CancellationToken.None);
        try
        {
            await measure(lab);
        }
        finally
        {
            await LabApi.DownAsync(Host, name, CancellationToken.None);
        }
    }

    /// <summary>Runs a script whose $0 is a client of the lab. Returns the seconds that it took.</summary>
    public static async Task<double> ShellAsync(LabApi lab, string binary, string folder, string script)
    {
        var start = new ProcessStartInfo("bash", ["-eo", "pipefail", "-c", script, Path.GetFullPath(binary)])
        {
            WorkingDirectory = folder,
            Environment = { ["DOCKER_HOST"] = lab.Paths("m1").DockerHost },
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
        return double.Parse(line["VmHWM:".Length..^"kB".Length], System.Globalization.CultureInfo.InvariantCulture) / 1024;
    }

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

            await Task.Delay(PollInterval);
        }

        throw new TimeoutException($"{what}: not within {Limit.TotalMinutes:0} minutes; last error: {last?.Message}");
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
