using System.Diagnostics;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using LabApi = Swarm.Lab.Lab;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Benchmarks;

/// <summary>
/// Measures how the orchestrator handles failures and changes, with one manager and two workers whose containers all
/// run on this machine.
/// </summary>
internal static class OrchestrationBenchmark
{
    private const int Replicas = 21,
        Updated = 10,
        LogLines = 99_999,
        LogTasks = 3;
    private static readonly CancellationToken None = CancellationToken.None;

    public static Task MeasureAsync(Contender contender, Results results) => contender.InLabAsync("bench-orch", 1, 2, async lab =>
        {
            using var client = lab.Connect("m1");
            Add("a killed task replaced, without a restart delay", "s", await KilledAsync(lab, client, "killed"));
            Add($"rolling update of {Updated} tasks, one at a time", "s", await UpdatedAsync(client, "updated"));
            Add($"drain of a node with a third of {Replicas} tasks", "s", await DrainedAsync(lab, client, "drained"));
            Add($"`docker service logs` of {LogTasks} tasks", "lines/s", await LoggedAsync(lab, client, "logged"));

            void Add(string what, string unit, double value) => results.Add(what, [value], unit, contender.Name);
        });

    private static async Task<double> KilledAsync(LabApi lab, EngineClient client, string name)
    {
        var policy = new RestartPolicy { Condition = "any", Delay = 0 };
        await Bench.StartAsync(client, Changed(Bench.Sleepers(name, LogTasks), task => task with { RestartPolicy = policy }));
        var victim = (await RunningAsync(client, name, None))[0];
        using var node = lab.Connect(await NameOfAsync(client, victim.NodeID!));
        var watch = Stopwatch.StartNew();
        await node.KillContainerAsync(victim.Status!.ContainerStatus!.ContainerID!, "KILL", None);
        var took = await Bench.UntilAsync(watch, $"{name} has all its tasks", async c =>
            await RunningAsync(client, name, c) is { Count: LogTasks } tasks && tasks.TrueForAll(task => task.ID != victim.ID)
        );
        await Bench.RemoveAsync(client, name);
        return took;
    }

    private static async Task<double> UpdatedAsync(EngineClient client, string name)
    {
        var spec = Bench.Sleepers(name, Updated) with
        {
            UpdateConfig = new UpdateConfig
            {
                Parallelism = 1,
                Delay = 0,
                Monitor = 1,
                FailureAction = "pause",
                Order = "stop-first",
            },
        };
        await Bench.StartAsync(client, spec);
        var service = await client.ServiceAsync(name, None);
        var watch = Stopwatch.StartNew();
        await client.UpdateServiceAsync(
            service.ID,
            service.Version!.Index,
            Changed(service.Spec!, task => task with { ForceUpdate = 1 }),
            None
        );
        var took = await Bench.UntilAsync(watch, $"{name} is updated", async c =>
            (await client.ServiceAsync(name, c)).UpdateStatus?.State == "completed" && await Bench.RunsAsync(client, name, Updated, null, c)
        );
        await Bench.RemoveAsync(client, name);
        return took;
    }

    private static async Task<double> DrainedAsync(LabApi lab, EngineClient client, string name)
    {
        await Bench.StartAsync(client, Bench.Sleepers(name, Replicas));
        using var w1 = lab.Connect("w1");
        var watch = Stopwatch.StartNew();
        var id = await SetAvailabilityAsync(client, "w1", "drain");
        var took = await Bench.UntilAsync(watch, "w1 is empty", async c =>
            (await w1.ContainersAsync(all: false, c)).Count == 0 && await Bench.RunsAsync(client, name, Replicas, id, c)
        );
        await SetAvailabilityAsync(client, "w1", "active");
        await Bench.RemoveAsync(client, name);
        return took;
    }

    /// <summary>Measures the docker command from its start to the last line.</summary>
    private static async Task<double> LoggedAsync(LabApi lab, EngineClient client, string name)
    {
        var spec = Changed(Bench.Sleepers(name, LogTasks), task =>
            task with
            {
                ContainerSpec = task.ContainerSpec! with
                {
                    Args = ["sh", "-c", $"yes {new string('x', 99)} | head -n {LogLines / LogTasks}; sleep 1000"],
                },
            }
        );
        await Bench.StartAsync(client, spec);
        double rate = 0;
        await Bench.UntilAsync(Stopwatch.StartNew(), "all lines are logged", async _ =>
        {
            var watch = Stopwatch.StartNew();
            var lines = await DockerLinesAsync(lab, "service", "logs", "--raw", name);
            rate = lines / watch.Elapsed.TotalSeconds;
            return lines == LogLines;
        });
        await Bench.RemoveAsync(client, name);
        return rate;
    }

    private static async Task<int> DockerLinesAsync(LabApi lab, params string[] arguments)
    {
        var info = new ProcessStartInfo("docker", arguments) { RedirectStandardOutput = true };
        info.Environment["DOCKER_HOST"] = lab.Paths("m1").DockerHost;
        using var docker = Process.Start(info)!;
        var (lines, buffer) = (0, new byte[1 << 16]);
        for (int read; (read = await docker.StandardOutput.BaseStream.ReadAsync(buffer)) > 0; )
        {
            lines += buffer.AsSpan(0, read).Count((byte)'\n');
        }

        await docker.WaitForExitAsync();
        return lines;
    }

    private static ServiceSpec Changed(ServiceSpec spec, Func<TaskSpec, TaskSpec> change) =>
        spec with
        {
            TaskTemplate = change(spec.TaskTemplate!),
        };

    private static async Task<List<TaskInspect>> RunningAsync(EngineClient client, string service, CancellationToken cancellation) =>
        [
            .. (await client.TasksAsync(cancellation, new("service", service), new("desired-state", "running"))).Where(task =>
                task.Status?.State == "running"
            ),
        ];

    private static async Task<Node> NodeAsync(EngineClient client, string name, CancellationToken cancellation) =>
        (await client.NodesAsync(cancellation)).Single(node => node.Description!.Hostname == name);

    private static async Task<string> NameOfAsync(EngineClient client, string id) =>
        (await client.NodeAsync(id, None)).Description!.Hostname!;

    private static async Task<string> SetAvailabilityAsync(EngineClient client, string name, string availability)
    {
        var node = await NodeAsync(client, name, None);
        await client.UpdateNodeAsync(node.ID, node.Version!.Index, node.Spec! with { Availability = availability }, None);
        return node.ID;
    }
}
