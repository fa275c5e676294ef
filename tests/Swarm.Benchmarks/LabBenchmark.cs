using System.Diagnostics;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>Measures `swarm lab up` with three managers, and a lab of 100 nodes, which keeps every CPU of a small machine busy.</summary>
internal static class LabBenchmark
{
    private const int Managers = 3,
        Replicas = 1000;

    public static async Task MeasureSmallAsync(Contender contender, Results results)
    {
        await InLabAsync(contender, nodes: 5, results, _ => Task.CompletedTask);
        await InLabAsync(contender, nodes: 10, results, _ => Task.CompletedTask);
    }

    public static Task MeasureLargeAsync(Contender contender, Results results) => InLabAsync(contender, nodes: 100, results, async lab =>
        {
            using var client = lab.Connect("m1");
            Add($"{Replicas:N0} replicas on it, create to running", await Bench.StartAsync(client, Bench.Sleepers("many", Replicas)), "s");
            Add("tasks that were replaced meanwhile", (await client.TasksAsync(CancellationToken.None)).Count - Replicas, "");
            Add("elections since its start", await Bench.TermAsync(lab) - 1, "");
            Add("a worker that is killed right afterwards is down", await LoseAsync(lab, "w1"), "s");

            void Add(string what, double value, string unit) => results.Add(what, [value], unit, contender.Name);
        });

    /// <summary>The contender's own command starts the lab, because its work counts too.</summary>
    private static async Task InLabAsync(Contender contender, int nodes, Results results, Func<LabApi, Task> measure)
    {
        var name = Environment.GetEnvironmentVariable("SWARM_LAB_PREFIX") + "bench-lab";
        try
        {
            await TimeAsync("comes up", $"up {name} --offline --managers {Managers} --workers {nodes - Managers}");
            var lab = LabApi.Open(Bench.Host, name);
            results.Add(
                $"CPU time of each of {nodes} daemons until then",
                [Bench.CpuSeconds(Bench.Daemons(lab)) / nodes],
                "s",
                contender.Name
            );
            await measure(lab);
        }
        finally
        {
            await TimeAsync("is taken down", $"down {name}");
        }

        async Task TimeAsync(string what, string arguments)
        {
            var seconds = await Bench.ShellAsync(lab: null, contender.Binary, "/", $"\"$0\" lab {arguments} >/dev/null");
            results.Add($"a lab of {nodes} nodes {what}", [seconds], "s", contender.Name);
        }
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
