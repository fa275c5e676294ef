using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>
/// Measures builds, pushes and pulls of an image with Debian's packages, each engine with its own client. The registry is Debian's
/// docker-registry on the node's loopback.
/// </summary>
internal sealed class ImageBenchmark(Contender contender, LabApi lab, string folder)
{
    private const string Image = "127.0.0.1:5001/app";

    public static Task MeasureAsync(Contender contender, int runs, Results results) =>
        contender.InLabAsync("bench-images", 1, 0, lab => new ImageBenchmark(contender, lab, Bench.Folder(lab)).RunAsync(runs, results));

    private async Task RunAsync(int runs, Results results)
    {
        await ShellAsync(
            $$"""
            echo '{ version: 0.1, storage: { filesystem: { rootdirectory: {{folder}}/blobs } }, http: { addr: ":5001" } }' >registry.yaml
            mkdir context; printf '%s\n' 'FROM busybox' 'COPY data /data' 'RUN ls /data >/list' >context/Dockerfile
            """
        );
        using var registry = new PeerProcess(lab, folder, "docker-registry serve registry.yaml");
        var steps = new List<(string What, double Seconds)>();
        const string Build = $"\"$0\" build -q -t {Image} context";
        for (var run = 0; run < runs; run++)
        {
            await ShellAsync("rm -rf context/data");
            await RealData.PackagesAsync($"{folder}/context/data");
            await MeasureAsync("build that copies the packages, all new", Build);
            await MeasureAsync("the same, nothing changed", Build);
            await MeasureAsync("the same, one file changed", Build, before: "echo $RANDOM >context/data/version");
            await MeasureAsync("push of that image", $"\"$0\" push -q {Image}");
            await MeasureAsync(
                "its pull",
                $"\"$0\" pull -q {Image}",
                before: $"\"$0\" rmi {Image}; \"$0\" image prune -f; \"$0\" builder prune -af"
            );
        }

        foreach (var samples in steps.GroupBy(step => step.What, step => step.Seconds))
        {
            results.Add(samples.Key, [.. samples], "s", contender.Name);
        }

        async Task MeasureAsync(string what, string script, string before = ":")
        {
            await ShellAsync(before + "; sync -f .");
            steps.Add((what, await ShellAsync(script)));
        }
    }

    /// <summary>`swarm build` would run buildx if it found that plugin in the docker client's directory.</summary>
    private Task<double> ShellAsync(string script)
    {
        var prefix = contender.IsSwarm ? "export DOCKER_CONFIG=$PWD; " : "";
        return Bench.ShellAsync(lab, contender.Client, folder, $"exec >/dev/null; {prefix}{script}");
    }
}
