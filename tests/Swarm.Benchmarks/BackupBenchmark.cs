using System.Globalization;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>Measures backups of random data in turns with `tar | zstd`, to the same disk. Needs zstd and GNU time.</summary>
internal static class BackupBenchmark
{
    private const int FileMegabytes = 10;
    private const double KiBPerMiB = 1024;

    public static Task MeasureAsync(string binary, int runs, Results results) => Bench.InLabAsync("benchb", 1, 0, binary, async lab =>
        {
            foreach (var megabytes in new[] { 400, 4000 })
            {
                var folder = Directory.CreateDirectory($"/var/tmp/swarm-bench-{Guid.NewGuid():N}");
                try
                {
                    await MeasureSizeAsync(lab, binary, folder.FullName, megabytes, runs, results);
                }
                finally
                {
                    folder.Delete(recursive: true);
                }
            }
        });

    private static async Task MeasureSizeAsync(LabApi lab, string binary, string folder, int megabytes, int runs, Results results)
    {
        var volume = $"random{megabytes}";
        await RunAsync($"mkdir data; head -c {megabytes}MB /dev/urandom | split -b {FileMegabytes}MB - data/; sync -f data");
        await RunAsync($"\"$0\" volume create -o type=none -o o=bind -o device={folder}/data {volume} >/dev/null");
        List<double> ours = [],
            peer = [],
            memory = [];
        for (var run = 0; run < runs; run++)
        {
            peer.Add(megabytes / await RunAsync("tar -c data | zstd -q >out; sync out"));
            await RunAsync("rm out; sync -f .");
            ours.Add(megabytes / await RunAsync($"command time -f %M -o peak \"$0\" backup out --volume {volume} >/dev/null"));
            await RunAsync("rm out; sync -f .");
            memory.Add(MiB(await File.ReadAllTextAsync($"{folder}/peak")));
        }

        var what = $"backup of {megabytes} MB of random data";
        results.Add(what, ours, "MB/s");
        results.Add(what, peer, "MB/s", "tar and zstd");
        results.Add($"peak memory (RSS) of the command, {megabytes} MB", memory, "MiB");
        results.Add($"peak memory (RSS) of the daemon, {megabytes} MB", [Bench.PeakMemory(lab, "m1")], "MiB");

        Task<double> RunAsync(string script) => Bench.ShellAsync(lab, binary, folder, "export SWARM_BACKUP_PASSPHRASE=word; " + script);
    }

    private static double MiB(string kibibytes) => double.Parse(kibibytes, CultureInfo.InvariantCulture) / KiBPerMiB;
}
