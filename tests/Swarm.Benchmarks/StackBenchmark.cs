namespace Swarm.Benchmarks;

/// <summary>Deploys five services, of which two are built: Swarm to three nodes, and Docker Compose to one.</summary>
internal static class StackBenchmark
{
    /// <summary>Compose returns as soon as all containers run, so Swarm does not watch them for its usual five seconds.</summary>
    private const string Project = """
        x-box: &box {command: httpd -f, stop_signal: SIGKILL, deploy: {update_config: {monitor: 1ms}}}
        services:
          front: {<<: *box, image: busybox, ports: ["8080:80"], volumes: ["./front.conf:/front.conf:ro"], depends_on: [web]}
          web: {<<: *box, build: ./web, depends_on: [db, cache]}
          worker: {<<: *box, build: ./worker, depends_on: [db]}
          db: {<<: *box, image: busybox, volumes: ["./data:/data"]}
          cache: {<<: *box, image: busybox}
        """;

    private const string Sources = """
        echo settings >front.conf
        for name in web worker; do
            mkdir $name
            head -c 1MB /dev/urandom >$name/program
            printf 'FROM busybox\nCOPY program /\nRUN sha256sum /program >/sum\n' >$name/Dockerfile
        done
        """;

    public static async Task MeasureAsync(Contender contender, int runs, Results results)
    {
        var command = contender.IsSwarm ? "stack deploy --detach=false shop" : "compose up --build --wait";
        var script = $"\"$0\" {command} >log 2>&1 || {{ cat log >&2; false; }}";
        List<double> first = [],
            unchanged = [];
        for (var run = 0; run < runs; run++)
        {
            await contender.InLabAsync("benchk", 1, contender.IsSwarm ? 2 : 0, async lab =>
            {
                var folder = Bench.Folder(lab);
                await File.WriteAllTextAsync(Path.Combine(folder, "compose.yaml"), Project);
                await Bench.ShellAsync(lab, contender.Client, folder, Sources);
                first.Add(await Bench.ShellAsync(lab, contender.Client, folder, script));
                unchanged.Add(await Bench.ShellAsync(lab, contender.Client, folder, script));
            });
        }

        results.Add("first deployment of five services", first, "s", contender.Name);
        results.Add("unchanged deployment", unchanged, "s", contender.Name);
    }
}
