using System.Diagnostics;
using Swarm.Api.Client;
using Swarm.Lab;
using Swarm.Lab.State;

namespace Swarm.Benchmarks;

/// <summary>Adds a second and a third manager to a cluster of 100,000 tasks, while one client writes without a pause.</summary>
internal static class JoinBenchmark
{
    public static async Task MeasureAsync(Contender contender, Results results)
    {
        await MeasureAsync(contender, results, "100,000 tasks", new() { ["swarm.depends-on"] = "absent:service_started" });

        // The error of such a task counts the nodes, so each join makes the leader rewrite all of them.
        await MeasureAsync(contender, results, "100,000 tasks that fit no node", labels: []);
    }

    private static Task MeasureAsync(Contender contender, Results results, string tasks, Dictionary<string, string?> labels) =>
        contender.InLabAsync("bench-join", 1, 0, async lab =>
        {
            using var client = lab.Connect("m1");
            await MemoryBenchmark.FillAsync(client, services: 100, labels);
            await WaitUntilQuietAsync(client);
            var snapshots = Path.Combine(lab.Paths("m1").Data, "swarm", "raft", "snapshots");
            while (Directory.GetFiles(snapshots, "*.snapshot").Length == 0)
            {
                await WriteAsync();
            }

            foreach (var manager in new[] { "second", "third" })
            {
                var (watch, longest) = (Stopwatch.StartNew(), 0.0);
                var joining = lab.AddAsync(
                    LabRole.Manager,
                    new LabOptions { Binary = contender.Binary, Busybox = null },
                    _ => { },
                    default
                );
                while (!joining.IsCompleted)
                {
                    longest = Math.Max(longest, await WriteAsync());
                }

                await joining;
                results.Add($"a {manager} manager starts and joins, with {tasks}", [watch.Elapsed.TotalSeconds], "s");
                results.Add($"the slowest create and delete while the {manager} joins, with {tasks}", [longest], "s");
            }

            async Task<double> WriteAsync()
            {
                var watch = Stopwatch.StartNew();
                await client.RemoveServiceAsync((await client.CreateServiceAsync(Bench.Sleepers("write", 0), default)).ID, default);
                return watch.Elapsed.TotalSeconds;
            }
        });

    private static async Task WaitUntilQuietAsync(EngineClient client) =>
        await Bench.UntilAsync(Stopwatch.StartNew(), "the leader has written all tasks", async token =>
        {
            var before = await client.ConsensusAsync(digest: false, token);
            await Task.Delay(TimeSpan.FromSeconds(2), token);
            return (await client.ConsensusAsync(digest: false, token)).AppliedIndex == before.AppliedIndex;
        });
}
