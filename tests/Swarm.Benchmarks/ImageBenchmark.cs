using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>
/// Measures builds, pushes and pulls of 200 MB in 19,000 files, each engine with its own client. The registry is Debian's
/// docker-registry on the node's loopback.
/// </summary>
internal sealed class ImageBenchmark(Contender contender, LabApi lab, string folder)
{
    private const string Image = "127.0.0.1:5001/app";
    private const int Directories = 95,
        FilesOfEach = 200,
        FileBytes = 10_500;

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
            WriteFiles(new Random(run));
            await MeasureAsync("build that copies 200 MB in 19,000 files, all new", Build);
            await MeasureAsync("the same, nothing changed", Build);
            await MeasureAsync("the same, one file changed", Build, before: "echo >>context/data/0/0");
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

    /// <summary>Half of each file is random, and the other half compresses.</summary>
    private void WriteFiles(Random random)
    {
        var content = new byte[FileBytes];
        for (var i = 0; i < Directories; i++)
        {
            var directory = Directory.CreateDirectory($"{folder}/context/data/{i}");
            for (var file = 0; file < FilesOfEach; file++)
            {
                random.NextBytes(content.AsSpan(0, FileBytes / 2));
                File.WriteAllBytes($"{directory.FullName}/{file}", content);
            }
        }
    }

    /// <summary>`swarm build` would run buildx if it found that plugin in the docker client's directory.</summary>
    private Task<double> ShellAsync(string script)
    {
        var prefix = contender.IsSwarm ? "export DOCKER_CONFIG=$PWD; " : "";
        return Bench.ShellAsync(lab, contender.Client, folder, $"exec >/dev/null; {prefix}{script}");
    }
}
