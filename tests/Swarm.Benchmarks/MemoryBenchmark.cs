using System.Diagnostics;
using System.Globalization;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using LabApi = Swarm.Lab.Lab;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Benchmarks;

/// <summary>
/// Measures the memory of a manager with many tasks in its store. Their constraint matches no node, so no containers
/// run.
/// </summary>
internal static class MemoryBenchmark
{
    private const int Replicas = 1000;
    private const double MiB = 1048576;
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(10);

    /// <param name="services">Number of services with a thousand tasks each.</param>
    public static Task MeasureAsync(string binary, int services, Results results) =>
        Bench.InLabAsync("bench-mem", 1, 0, binary, async lab =>
        {
            var tasks = (services * Replicas).ToString("N0", CultureInfo.InvariantCulture);
            await Task.Delay(Settling);
            Add(results, lab, "fresh");
            using (var client = lab.Connect("m1"))
            {
                await FillAsync(client, services);
            }

            await Task.Delay(Settling);
            Add(results, lab, $"with {tasks} tasks");
            await lab.RestartAsync(["m1"], CancellationToken.None);
            using (var client = lab.Connect("m1"))
            {
                await WaitForTasksAsync(client, services);
            }

            await Task.Delay(Settling);
            Add(results, lab, $"with {tasks} tasks, after a restart");
        });

    /// <summary>Changes 3,000 empty services nine times: a label in one lab, and in another a variable, which makes revisions.</summary>
    public static async Task MeasureRevisionsAsync(string binary, Results results)
    {
        foreach (var revisions in new[] { 1, 10 })
        {
            await Bench.InLabAsync("bench-mem", 1, 0, binary, async lab =>
            {
                using var client = lab.Connect("m1");
                await Parallel.ForAsync(0, 3000, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (index, end) =>
                {
                    var created = await client.CreateServiceAsync(Release(index, 0, 0), end);
                    for (var change = 1; change < 10; change++)
                    {
                        var service = await client.ServiceAsync(created.ID, end);
                        await client.UpdateServiceAsync(
                            service.ID,
                            service.Version!.Index,
                            Release(index, change, change % revisions),
                            end
                        );
                    }
                });
                await Task.Delay(3 * Settling);
                Add(results, lab, $"with 3,000 services of {revisions} revisions");
            });
        }
    }

    /// <summary>Creates services with a thousand tasks each that never run.</summary>
    public static async Task FillAsync(EngineClient client, int services, Dictionary<string, string?>? labels = null)
    {
        for (var i = 0; i < services; i++)
        {
            await client.CreateServiceAsync(Waiting($"waiting-{i}") with { Labels = labels ?? [] }, CancellationToken.None);
        }

        await WaitForTasksAsync(client, services);
    }

    private static ServiceSpec Release(int service, int label, int version)
    {
        var spec = Bench.Sleepers($"app-{service}", 0);
        var container = spec.TaskTemplate!.ContainerSpec! with
        {
            Env = [$"VERSION={version}", $"DATABASE_URL=postgres://db/app-{service}"],
        };
        return spec with
        {
            Labels = new Dictionary<string, string?> { ["change"] = $"{label}" },
            TaskTemplate = spec.TaskTemplate with { ContainerSpec = container },
        };
    }

    private static ServiceSpec Waiting(string name)
    {
        var spec = Bench.Sleepers(name, Replicas);
        return spec with
        {
            TaskTemplate = spec.TaskTemplate! with { Placement = new Placement { Constraints = ["node.labels.nowhere==yes"] } },
        };
    }

    /// <summary>
    /// Queries one service at a time, because listing all tasks at once would distort the measurement.
    /// </summary>
    private static async Task WaitForTasksAsync(EngineClient client, int services)
    {
        for (var i = 0; i < services; i++)
        {
            var service = new KeyValuePair<string, string>("service", $"waiting-{i}");
            await Bench.UntilAsync(Stopwatch.StartNew(), $"tasks of {service.Value}", async c =>
                (await client.TasksAsync(c, service)).Count == Replicas
            );
        }
    }

    private static void Add(Results results, LabApi lab, string when)
    {
        var pid = lab.Record.Node("m1").Daemon!.Pid;
        results.Add($"memory of a manager {when} (PSS)", [OneNodeBenchmark.Memory([pid])], "MiB");
        results.Add($"memory of a manager {when} (RSS)", [ResidentSize(pid) / MiB], "MiB");
    }

    /// <summary>Returns the resident size from /proc/PID/statm, which counts pages (proc(5)).</summary>
    private static double ResidentSize(int pid) =>
        double.Parse(File.ReadAllText($"/proc/{pid}/statm").Split(' ')[1], CultureInfo.InvariantCulture) * Environment.SystemPageSize;
}
