using System.Diagnostics;

namespace Swarm.Benchmarks;

/// <summary>Measures silent power cuts: of the leader of three managers, and of one of two workers.</summary>
internal static class FailoverBenchmark
{
    private const int Replicas = 9;

    /// <summary>A node learns a new period with its next heartbeat, and Docker's come about five seconds apart.</summary>
    private static readonly TimeSpan SlowestHeartbeat = TimeSpan.FromSeconds(6);

    public static async Task MeasureAsync(Contender contender, int runs, Results results)
    {
        var tuned = contender with
        {
            Name = $"{contender.Name} with our heartbeat",
            Setup = "docker swarm update --dispatcher-heartbeat 1s",
        };
        foreach (var one in contender.IsSwarm ? new[] { contender } : [contender, tuned])
        {
            await LoseLeaderAsync(one, runs, results);
            results.Add("worker killed: its tasks run elsewhere", await Bench.RepeatAsync(runs, _ => LoseWorkerAsync(one)), "s", one.Name);
        }
    }

    /// <summary>Each run has a new lab, because Swarm waits longer for a node that has just been lost once.</summary>
    private static async Task<double> LoseWorkerAsync(Contender contender)
    {
        double took = 0;
        await contender.InLabAsync("bench3", 1, 2, async lab =>
        {
            using var client = lab.Connect("m1");
            await Bench.StartAsync(client, Bench.Sleepers("heal", Replicas));
            await Task.Delay(SlowestHeartbeat);
            var worker = await client.NodeAsync("w1", CancellationToken.None);
            var watch = Stopwatch.StartNew();
            await lab.KillAsync(["w1"], daemonOnly: false, CancellationToken.None);
            took = await Bench.UntilAsync(watch, "tasks run elsewhere", token =>
                Bench.RunsAsync(client, "heal", Replicas, worker.ID, token)
            );
        });
        return took;
    }

    private static Task LoseLeaderAsync(Contender contender, int runs, Results results) => contender.InLabAsync("bench3", 3, 0, async lab =>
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
