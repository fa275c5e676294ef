using System.Globalization;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>Deploys a project with existing data through the manager to a worker, in turns with rsync between those nodes.</summary>
internal sealed class ArrivalBenchmark(LabApi lab, string binary, string folder)
{
    private const string Project = """
        services:
          db: {image: busybox, volumes: ["./data:/data:data"], deploy: {replicas: 0, placement: {constraints: [node.hostname==w1]}}}
        """;

    public async Task RunAsync(int runs, Results results)
    {
        await File.WriteAllTextAsync($"{folder}/compose.yaml", Project);
        await RealData.MixedAsync(lab, binary, $"{folder}/data/0");
        List<double> copies = [],
            arrivals = [];
        for (var run = 0; run < runs; run++)
        {
            copies.Add(await new Rsync(lab, binary, folder).CopyAsync("data", "m1", "w1") + await ShellAsync("sync -f ."));
            await ShellAsync("rm -r copy; sync -f .");
            arrivals.Add(await DeployAsync());
        }

        const string Arrival = "deployment of 1 GB, until it is on disk";
        results.Add(Arrival, arrivals, "s");
        results.Add(Arrival, copies, "s", "rsync");
        AddMemory(results, "1 GB");
        await ShellAsync("for i in $(seq 9); do cp -a data/0 data/$i; done; sync -f .");
        results.Add("deployment of 10 GB", [await DeployAsync()], "s");
        AddMemory(results, "10 GB");
    }

    private async Task<double> DeployAsync()
    {
        var seconds = await ShellAsync("/usr/bin/time -f %M -o peak \"$0\" stack deploy --detach --resolve-image never shop");
        await ShellAsync(
            "\"$0\" stack rm shop; timeout 60 sh -c 'until \"$0\" volume rm shop_dir_data; do sleep 0.2; done' \"$0\"; sync -f ."
        );
        return seconds;
    }

    private void AddMemory(Results results, string size)
    {
        var kilobytes = double.Parse(File.ReadAllText($"{folder}/peak"), CultureInfo.InvariantCulture);
        results.Add($"peak memory of the client (RSS), {size}", [kilobytes / 1024], "MiB");
        results.Add($"peak memory of the manager (RSS), {size}", [Bench.PeakMemory(lab, "m1")], "MiB");
        results.Add($"peak memory of the worker (RSS), {size}", [Bench.PeakMemory(lab, "w1")], "MiB");
    }

    private Task<double> ShellAsync(string script) => Bench.ShellAsync(lab, binary, folder, "exec >/dev/null; " + script);
}
