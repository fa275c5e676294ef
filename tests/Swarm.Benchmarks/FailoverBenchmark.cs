using System.Diagnostics;

namespace Swarm.Benchmarks;

/// <summary>Measures a power cut of the leader in a cluster of three managers.</summary>
internal static class FailoverBenchmark
{
    private const int Replicas = 9;

    public static Task MeasureAsync(Contender contender, int runs, Results results) => contender.InLabAsync("bench3", 3, 0, async lab =>
        {
            var writes = new List<double>();
            var tasks = new List<double>();
            for (var i = 0; i < runs; i++)
            {
                var (leader, leaderId) = await Bench.LeaderAsync(lab);
                var survivor = lab.Record.Nodes.First(n => n.Name != leader).Name;
                using var client = lab.Connect(survivor);
                await Bench.StartAsync(client, Bench.Sleepers($"heal-{i}", Replicas));

                var watch = Stopwatch.StartNew();
                await lab.KillAsync([leader], daemonOnly: false, CancellationToken.None);
                var attempt = 0;
                var write = Bench.UntilAsync(watch, "a write is accepted", async c =>
                    (await client.CreateServiceAsync(Bench.Sleepers($"write-{i}-{attempt++}", 0), c)).ID.Length > 0
                );
                tasks.Add(
                    await Bench.UntilAsync(watch, "tasks run elsewhere", c => Bench.RunsAsync(client, $"heal-{i}", Replicas, leaderId, c))
                );
                writes.Add(await write);

                await lab.RestartAsync([leader], CancellationToken.None);
                await Bench.UntilAsync(Stopwatch.StartNew(), "the old leader is ready", async c =>
                    (await client.NodesAsync(c)).All(n => n.Status?.State == "ready")
                );
                foreach (var service in await client.ServicesAsync(CancellationToken.None))
                {
                    await client.RemoveServiceAsync(service.ID, CancellationToken.None);
                }

                await Bench.UntilAsync(Stopwatch.StartNew(), "all tasks are removed", async c => (await client.TasksAsync(c)).Count == 0);
            }

            results.Add("leader killed: next write accepted", writes, "s", contender.Name);
            results.Add("leader killed: its tasks run elsewhere", tasks, "s", contender.Name);
        });
}
