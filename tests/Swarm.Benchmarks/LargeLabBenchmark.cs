using System.Diagnostics;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>Measures a lab of 100 nodes, which keeps every CPU of a small machine busy.</summary>
internal static class LargeLabBenchmark
{
    private const int Managers = 3,
        Nodes = 100,
        Replicas = 1000;

    public static async Task MeasureAsync(string binary, int runs, Results results)
    {
        List<double> ups = [],
            starts = [],
            replaced = [],
            losses = [],
            downs = [];
        for (var run = 0; run < runs; run++)
        {
            var watch = Stopwatch.StartNew();
            await Bench.InLabAsync("bench-large", Managers, Nodes - Managers, binary, async lab =>
            {
                ups.Add(watch.Elapsed.TotalSeconds);
                using var client = lab.Connect("m1");
                starts.Add(await Bench.StartAsync(client, Bench.Sleepers("many", Replicas)));
                replaced.Add((await client.TasksAsync(CancellationToken.None)).Count - Replicas);
                losses.Add(await LoseAsync(lab, "w1"));
                watch.Restart();
            });
            downs.Add(watch.Elapsed.TotalSeconds);
        }

        results.Add($"a lab of {Nodes} nodes comes up", ups, "s");
        results.Add($"{Replicas:N0} replicas on it, create to running", starts, "s");
        results.Add("tasks that were replaced meanwhile", replaced, "");
        results.Add("a worker that is killed right afterwards is down", losses, "s");
        results.Add("the lab is taken down with its replicas", downs, "s");
    }

    private static async Task<double> LoseAsync(LabApi lab, string worker)
    {
        using var client = lab.Connect("m1");
        await lab.KillAsync([worker], daemonOnly: true, CancellationToken.None);
        return await Bench.UntilAsync(Stopwatch.StartNew(), $"{worker} is down", async cancellation =>
            (await client.NodeAsync(worker, cancellation)).Status?.State == "down"
        );
    }
}
