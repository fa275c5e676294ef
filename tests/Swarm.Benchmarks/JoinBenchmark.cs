using System.Diagnostics;
using Swarm.Lab;
using Swarm.Lab.State;

namespace Swarm.Benchmarks;

/// <summary>Adds a second and a third manager to a cluster of 100,000 tasks, while one client writes without a pause.</summary>
internal static class JoinBenchmark
{
    public static Task MeasureAsync(Contender contender, Results results) => contender.InLabAsync("bench-join", 1, 0, async lab =>
        {
            using var client = lab.Connect("m1");
            await MemoryBenchmark.FillAsync(client, services: 100);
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
                results.Add($"a {manager} manager starts and joins, with 100,000 tasks", [watch.Elapsed.TotalSeconds], "s");
                results.Add($"the slowest create and delete while the {manager} joins", [longest], "s");
            }

            async Task<double> WriteAsync()
            {
                var watch = Stopwatch.StartNew();
                await client.RemoveServiceAsync((await client.CreateServiceAsync(Bench.Sleepers("write", 0), default)).ID, default);
                return watch.Elapsed.TotalSeconds;
            }
        });
}
