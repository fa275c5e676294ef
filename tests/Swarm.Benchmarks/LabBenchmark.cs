using System.Diagnostics;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>Measures `swarm lab up`, snapshots, and a lab of 100 nodes, which keeps every CPU of a small machine busy.</summary>
internal static class LabBenchmark
{
    private const int Managers = 3,
        Replicas = 1000;

    public static async Task MeasureSmallAsync(Contender contender, Results results)
    {
        await InLabAsync(contender, nodes: 5, results, lab => SnapshotAsync(contender, lab, results, withImage: true));
        await InLabAsync(contender, nodes: 50, results, lab => SnapshotAsync(contender, lab, results, withImage: false));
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

    /// <summary>Each node runs a task, and one has a volume of 20 MB that changes before the return.</summary>
    private static async Task SnapshotAsync(Contender contender, LabApi lab, Results results, bool withImage)
    {
        const string write = "swarm exec db sh -c 'head -c 20m /dev/urandom >/data/table'";
        var nodes = lab.Record.Nodes.Length;
        await ShellAsync(
            $"""
            swarm service create -q --update-monitor 0s --name web --replicas {nodes} --init busybox httpd -f
            swarm service create -q --update-monitor 0s --name db --mount src=data,dst=/data --init busybox httpd -f; {write}
            """
        );
        await MeasureAsync("small", $"{nodes} nodes");
        if (withImage)
        {
            await ShellAsync($"swarm lab load {RealData.Images}/postgres.tar");
            await MeasureAsync("large", $"{nodes} nodes with PostgreSQL's image");
        }

        async Task MeasureAsync(string name, string what)
        {
            results.Add($"a snapshot of {what}", [await ShellAsync($"swarm lab snapshot create {name}")], "s", contender.Name);
            await ShellAsync(write);
            results.Add($"the return of {what}", [await ShellAsync($"swarm lab snapshot restore {name}")], "s", contender.Name);
        }

        Task<double> ShellAsync(string script) =>
            Bench.ShellAsync(lab, contender.Binary, "/", "swarm() { \"$0\" \"$@\" >/dev/null; }; " + script);
    }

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
