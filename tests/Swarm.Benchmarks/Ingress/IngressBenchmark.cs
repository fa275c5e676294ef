using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Linux;
using LabApi = Swarm.Lab.Lab;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Benchmarks.Ingress;

/// <summary>
/// Measures a service behind the published port of five nodes. An external client sends 500 requests per second while
/// the service is updated and scaled, a node is drained, the leader's daemon is killed, and finally while a node loses
/// power. Failures are counted and printed, and the servers' logs show the client addresses they saw.
/// </summary>
internal static class IngressBenchmark
{
    private const int Port = 8080;
    private const int Replicas = 8;
    private const int OpenConnections = 40;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public static Task MeasureAsync(string binary, Results results) => Bench.InLabAsync("bench-ingress", 3, 2, binary, async lab =>
        {
            using var client = lab.Connect("m1");
            await client.CreateServiceAsync(Web(Replicas), CancellationToken.None);
            await RunsAsync(client, Replicas);
            var nodes = lab.Record.Nodes.Select(node => (node.Name, lab.Address(node.Name))).ToList();

            await MeasureDuringAsync(lab, nodes, results, "a rolling update", async () =>
                await UpdateAsync(client, spec =>
                    spec with
                    {
                        TaskTemplate = spec.TaskTemplate! with { ForceUpdate = (spec.TaskTemplate.ForceUpdate ?? 0) + 1 },
                    }
                )
            );
            await MeasureDuringAsync(lab, nodes, results, "a drain", async () =>
            {
                await SetAvailabilityAsync(client, "w2", "drain");
                await RunsAsync(client, Replicas);
                await SetAvailabilityAsync(client, "w2", "active");
            });
            await MeasureDuringAsync(lab, nodes, results, "a scale up and down", async () =>
            {
                await ScaleAsync(client, Replicas + 4);
                await ScaleAsync(client, Replicas - 4);
                await ScaleAsync(client, Replicas);
            });
            await MeasureDuringAsync(lab, nodes, results, "a kill of the leader's daemon", () => KillLeaderAsync(lab));
            await LogAsync(lab, nodes, results);
            await NodeKillAsync(lab, nodes, results);
            await ReturnAsync(lab, "w1", results);
        });

    private static async Task MeasureDuringAsync(
        LabApi lab,
        List<(string, IPAddress)> nodes,
        Results results,
        string what,
        Func<Task> change
    )
    {
        await using var load = new IngressLoad(lab.OutsideNamespace, nodes, Port);
        await Task.Delay(Pause);
        await change();
        await Task.Delay(Pause);
        await load.StopAsync();
        PrintFailures(load, what);
        results.Add(
            $"failed requests out of {load.All.Count} during {what}, 500/s through five nodes",
            [load.All.Count(one => one.Error is not null)],
            ""
        );
        results.Add($"99th percentile latency during {what}", [Percentile(load.All, 0.99)], "ms");
        results.Add($"requests taking at least a second during {what}", [load.All.Count(one => one.Milliseconds >= 1000)], "");
    }

    private static async Task KillLeaderAsync(LabApi lab)
    {
        var leader = "";
        foreach (var manager in (string[])["m1", "m2", "m3"])
        {
            using var asked = lab.Connect(manager);
            leader = (await asked.ConsensusAsync(digest: false, CancellationToken.None)).IsLeader ? manager : leader;
        }

        await lab.KillAsync([leader], daemonOnly: true, CancellationToken.None);
        using var other = lab.Connect(leader == "m1" ? "m2" : "m1");
        await Bench.UntilAsync(Stopwatch.StartNew(), "there is another leader", async c =>
            (await other.NodesAsync(c)).Any(node => node.ManagerStatus?.Leader == true && node.Description?.Hostname != leader)
        );
        await Task.Delay(Pause);
        await lab.RestartAsync([leader], CancellationToken.None);
        await ReadyAsync(other);
    }

    /// <summary>
    /// Sends requests only to the other nodes, since the lost node's own address cannot respond. The others still
    /// balance requests to its tasks.
    /// </summary>
    private static async Task NodeKillAsync(LabApi lab, List<(string Name, IPAddress Address)> nodes, Results results)
    {
        const string victim = "w1";
        var others = nodes.Where(node => node.Name != victim).ToList();
        using var outside = NetworkNamespace.Open(lab.OutsideNamespace);
        var connections = new List<OpenConnection>();
        for (var i = 0; i < OpenConnections; i++)
        {
            connections.Add(await OpenConnection.OpenAsync(outside, new IPEndPoint(others[i % others.Count].Address, Port)));
        }

        await using var load = new IngressLoad(lab.OutsideNamespace, others, Port);
        await Task.Delay(Pause);
        var killed = Stopwatch.GetTimestamp();
        await lab.KillAsync([victim], daemonOnly: false, CancellationToken.None);
        using var client = lab.Connect("m1");
        await Bench.UntilAsync(Stopwatch.StartNew(), "the node is down", async c =>
            (await client.NodesAsync(c)).First(node => node.Description?.Hostname == victim).Status?.State == "down"
        );
        var down = Stopwatch.GetTimestamp();
        await Task.Delay(Pause * 3);
        var answers = await Task.WhenAll(connections.Select(one => one.AnswersAsync()));
        await load.StopAsync();
        PrintFailures(load, "a node's loss of power");

        var lastFailed = load.All.Where(one => one.Error is not null).Select(one => one.At).DefaultIfEmpty(killed).Max();
        results.Add("time until a node without power is marked down", [Stopwatch.GetElapsedTime(killed, down).TotalSeconds], "s");
        results.Add("failed requests to other nodes, balanced to the lost node", [load.All.Count(one => one.Error is not null)], "");
        results.Add(
            "start of the last failed connection after the node was marked down (negative: before)",
            [(lastFailed - down) / (double)Stopwatch.Frequency],
            "s"
        );
        results.Add(
            $"broken connections to tasks on other nodes, out of {OpenConnections}",
            [connections.Zip(answers).Count(one => one.First.Node != victim && !one.Second)],
            ""
        );
        results.Add("open connections to the lost node's tasks", [connections.Count(one => one.Node == victim)], "");
        connections.ForEach(one => one.Dispose());
    }

    /// <summary>
    /// Measures the time from the daemon's start on a restarted node until its published port responds.
    /// </summary>
    private static async Task ReturnAsync(LabApi lab, string node, Results results)
    {
        await lab.RestartAsync([node], CancellationToken.None);
        var watch = Stopwatch.StartNew();
        using var outside = NetworkNamespace.Open(lab.OutsideNamespace);
        var first = await Bench.UntilAsync(watch, "the port answers", async _ =>
        {
            try
            {
                using var one = await OpenConnection.OpenAsync(outside, new IPEndPoint(lab.Address(node), Port));
                return true;
            }
            catch (Exception e) when (e is System.Net.Sockets.SocketException or IOException)
            {
                return false;
            }
        });
        results.Add("time from a restarted node's daemon start until its port responds", [first], "s");
    }

    /// <summary>
    /// Checks the client addresses in the servers' logs, whose lines have the form "[::ffff:10.77.0.1]:1234: url:/m1".
    /// </summary>
    private static async Task LogAsync(LabApi lab, List<(string Name, IPAddress Address)> nodes, Results results)
    {
        using var client = lab.Connect("m1");
        var text = new StringBuilder();
        await foreach (
            var frame in client.LogsAsync(LogSource.Service, "web", follow: false, timestamps: false, tail: null, CancellationToken.None)
        )
        {
            text.Append(Encoding.ASCII.GetString(frame.Payload.Span));
        }

        var asked = text.ToString().Split('\n').Where(line => line.Contains("url:/", StringComparison.Ordinal)).ToList();
        var own = Outside(lab);
        foreach (var (name, _) in nodes)
        {
            var through = asked.Where(line => line.TrimEnd().EndsWith("url:/" + name, StringComparison.Ordinal)).ToList();
            results.Add($"logged requests through {name}", [through.Count], "");
            results.Add(
                $"requests through {name} with an address other than the client's",
                [
                    through.Count(line =>
                        !line.Contains(own + "]", StringComparison.Ordinal) && !line.Contains(own + ":", StringComparison.Ordinal)
                    ),
                ],
                ""
            );
        }
    }

    private static string Outside(LabApi lab)
    {
        var bytes = lab.Address("m1").GetAddressBytes();
        bytes[^1] = 1;
        return new IPAddress(bytes).ToString();
    }

    private static void PrintFailures(IngressLoad load, string what)
    {
        foreach (var failed in load.All.Where(one => one.Error is not null).Take(10))
        {
            Console.Error.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"  failed during {what}: through {failed.Node} after {failed.Milliseconds:0} ms: {failed.Error}"
                )
            );
        }
    }

    private static double Percentile(IEnumerable<IngressLoad.Response> all, double share)
    {
        var sorted = all.Where(one => one.Error is null).Select(one => one.Milliseconds).Order().ToList();
        return sorted.Count == 0 ? double.NaN : sorted[(int)((sorted.Count - 1) * share)];
    }

    private static ServiceSpec Web(int replicas) =>
        new()
        {
            Name = "web",
            Mode = Of(replicas),
            UpdateConfig = new UpdateConfig { Parallelism = 2, Delay = 0 },
            EndpointSpec = new EndpointSpec
            {
                Ports =
                [
                    new PortConfig
                    {
                        Protocol = "tcp",
                        TargetPort = 80,
                        PublishedPort = Port,
                        PublishMode = "ingress",
                    },
                ],
            },
            TaskTemplate = new TaskSpec
            {
                ContainerSpec = new ContainerSpec
                {
                    Image = "busybox:latest",
                    Args = ["sh", "-c", IngressServer.Command],
                    Env = ["NODE={{.Node.Hostname}}", "SERVER=" + IngressServer.Text],
                    Mounts =
                    [
                        new Mount
                        {
                            Type = "bind",
                            Source = "/usr",
                            Target = IngressServer.Programs,
                            ReadOnly = true,
                        },
                    ],
                    Healthcheck = new HealthConfig
                    {
                        Test = ["CMD-SHELL", "grep -q ':0050 .* 0A ' /proc/net/tcp /proc/net/tcp6"],
                        Interval = 200_000_000,
                    },
                },
            },
        };

    private static ServiceMode Of(int replicas) => new() { Replicated = new ReplicatedService { Replicas = (ulong)replicas } };

    private static async Task ScaleAsync(EngineClient client, int replicas)
    {
        await UpdateAsync(client, spec => spec with { Mode = Of(replicas) });
        await RunsAsync(client, replicas);
    }

    /// <summary>Updates the service and waits until the rollout has completed.</summary>
    private static async Task UpdateAsync(EngineClient client, Func<ServiceSpec, ServiceSpec> change)
    {
        var service = await client.ServiceAsync("web", CancellationToken.None);
        await client.UpdateServiceAsync(service.ID, service.Version!.Index, change(service.Spec!), CancellationToken.None);
        await Bench.UntilAsync(Stopwatch.StartNew(), "the update is completed", async c =>
            (await client.ServiceAsync("web", c)).UpdateStatus?.State is null or "completed"
        );
    }

    private static async Task SetAvailabilityAsync(EngineClient client, string name, string availability)
    {
        var node = (await client.NodesAsync(CancellationToken.None)).First(one => one.Description?.Hostname == name);
        await client.UpdateNodeAsync(node.ID, node.Version!.Index, node.Spec! with { Availability = availability }, CancellationToken.None);
    }

    /// <summary>Waits until exactly this many tasks run and no task that should stop is still running.</summary>
    private static Task RunsAsync(EngineClient client, int replicas) =>
        Bench.UntilAsync(Stopwatch.StartNew(), $"{replicas} tasks run", async c =>
        {
            var tasks = await client.TasksAsync(c, new KeyValuePair<string, string>("service", "web"));
            return tasks.Count(task => task is { Status.State: "running", DesiredState: "running" }) == replicas
                && tasks.All(task => task.Status?.State != "running" || task.DesiredState == "running");
        });

    private static Task ReadyAsync(EngineClient client) =>
        Bench.UntilAsync(Stopwatch.StartNew(), "all nodes are ready", async c =>
            (await client.NodesAsync(c)).All(node => node.Status?.State == "ready")
        );
}
