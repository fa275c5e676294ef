using System.Globalization;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>Measures backups and restores in turns with `tar` and `zstd -T0`, on the same disk. Needs zstd and GNU time.</summary>
internal sealed class BackupBenchmark(LabApi lab, string binary, string folder, Results results)
{
    private const string Peer = "tar and zstd";
    private const double KiBPerMiB = 1024;

    public static Task MeasureAsync(string binary, int runs, Results results) => Bench.InLabAsync("benchb", 1, 0, binary, async lab =>
        {
            var folder = Bench.Folder(lab);
            var benchmark = new BackupBenchmark(lab, binary, folder, results);
            await RealData.PackagesAsync($"{folder}/packages");
            await benchmark.MeasureAsync("packages", runs);
            await RealData.DatabaseAsync(lab, binary, $"{folder}/database", scale: 50);
            await benchmark.MeasureAsync("database", runs);
        });

    private async Task MeasureAsync(string data, int runs)
    {
        var bytes = new DirectoryInfo($"{folder}/{data}")
            .EnumerateFiles("*", new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint })
            .Sum(file => file.Length);
        var what = $"the {data} ({bytes / 1e6:N0} MB)";
        for (var run = 0; run < runs; run++)
        {
            await MeasureAsync(Peer, $"tar -cC {data} . | zstd -q -T0 >out; sync out", "zstd -dc out | tar -xC copy; sync -f .");
            await MeasureAsync(
                "Swarm",
                $"command time -f %M -o peak \"$0\" backup ./out --no-pause --volume {data}",
                $"\"$0\" restore out --volume {data} --as restored; sync -f ."
            );
            var peak = double.Parse(await File.ReadAllTextAsync($"{folder}/peak"), CultureInfo.InvariantCulture);
            results.Add($"peak memory (RSS) of the command that saves {what}", [peak / KiBPerMiB], "MiB");
        }

        results.Add($"peak memory (RSS) of the daemon after {what}", [Bench.PeakMemory(lab, "m1")], "MiB");

        async Task MeasureAsync(string subject, string save, string restore)
        {
            await RunAsync($"mkdir copy; \"$0\" volume create -o type=none -o o=bind -o device={folder}/{data} {data}");
            results.Add($"backup of {what}", [await RunAsync(save)], "s", subject);
            results.Add($"size of the backup of {what}", [new FileInfo($"{folder}/out").Length / 1e6], "MB", subject);
            await RunAsync($"\"$0\" volume rm {data}");
            results.Add($"restore of {what}", [await RunAsync(restore)], "s", subject);
            await RunAsync($"rm -r out copy; \"$0\" volume rm -f restored; sync -f .");
        }
    }

    private Task<double> RunAsync(string script) =>
        Bench.ShellAsync(lab, binary, folder, "exec >/dev/null; export SWARM_BACKUP_PASSPHRASE=word; " + script);
}
