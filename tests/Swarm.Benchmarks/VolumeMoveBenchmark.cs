using System.Diagnostics;
using System.Globalization;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>Measures moves and standby passes in turns with rsync over ssh between the same nodes.</summary>
internal sealed class VolumeMoveBenchmark(LabApi lab, string binary, string folder)
{
    /// <summary>It rewrites 1 % of the bytes as it stops, so that only the last pass of a move can copy them.</summary>
    private const string Server = """
        stamp() { cut -d" " -f1 /proc/uptime >/data/$1; }
        trap "head -c 10000000 /dev/urandom | split -b 50000 - /data/1/; rm /data/started; stamp stopped; exit" TERM
        stamp started; sleep infinity & wait
        """;

    private readonly Rsync _rsync = new(lab, binary, folder);

    private (string From, string To) _way = ("w1", "w2");

    private string Data => Path.Combine(lab.Paths(_way.From).Data, "volumes/data/_data");

    public static async Task MeasureAsync(string binary, int runs, Results results)
    {
        await Bench.InLabAsync("benchv", 1, 2, binary, lab => new ArrivalBenchmark(lab, binary, Bench.Folder(lab)).RunAsync(runs, results));
        await Bench.InLabAsync("benchv", 1, 2, binary, lab =>
            new VolumeMoveBenchmark(lab, binary, Bench.Folder(lab)).RunAsync(runs, results)
        );
    }

    private async Task RunAsync(int runs, Results results)
    {
        await ShellAsync(
            $"\"$0\" service create -q --name db --mount src=data,dst=/data --constraint node.hostname==w1 busybox sh -c '{Server}'"
        );
        await ShellAsync("\"$0\" service update -d --constraint-rm node.hostname==w1 --constraint-add node.role==worker db");
        await RealData.MixedAsync(lab, binary, $"{Data}/0");
        await ShellAsync($"mkdir {Data}/1; head -c 10MB /dev/urandom | split -b 50000 - {Data}/1/; sync -f .");
        List<double> copies = [],
            moves = [],
            restarts = [],
            outages = [];
        for (var run = 0; run < runs; run++)
        {
            copies.Add(await RsyncAsync() + await ShellAsync("sync -f ."));
            await ShellAsync("rm -r copy; sync -f .; \"$0\" service update -q --force db");
            restarts.Add(await OutageAsync());
            moves.Add(await MoveAsync());
            outages.Add(await OutageAsync());
        }

        const string Move = "move of 1 GB, until it is on disk";
        results.Add(Move, moves, "s");
        results.Add(Move, copies, "s", "rsync");
        results.Add("outage of the task in a restart", restarts, "s");
        results.Add("outage in that move, with 1 % changed", outages, "s");
        await MeasureUpdatesAsync(runs, results);
        results.Add("peak memory of both daemons (RSS), 1 GB", [Bench.PeakMemory(lab, "w1"), Bench.PeakMemory(lab, "w2")], "MiB");
        await ShellAsync($"cd {Data}; for i in $(seq 2 10); do cp -a 0 $i; done; sync -f .");
        results.Add("move of 10 GB", [await MoveAsync()], "s");
        await ShellAsync("\"$0\" service update -d --label-add swarm.volume.standby=20s --label-add swarm.volume.freeze=1m db");
        await StandbyBenchmark.NextPassAsync(lab);
        var (seconds, freeze) = await StandbyBenchmark.NextPassAsync(lab);
        results.Add("pass of a standby of 10 GB", [seconds], "s");
        results.Add("freeze in the pass of 10 GB", [freeze], "s");
        results.Add("peak memory of both daemons (RSS), 10 GB", [Bench.PeakMemory(lab, "w1"), Bench.PeakMemory(lab, "w2")], "MiB");
    }

    /// <summary>Measures the transfers that begin with an old copy, after 1 % of the bytes have changed.</summary>
    private async Task MeasureUpdatesAsync(int runs, Results results)
    {
        await RsyncAsync();
        await MoveAsync(keepsCopy: true);
        List<double> copies = [],
            returns = [],
            passes = [],
            freezes = [];
        for (var run = 0; run < runs; run++)
        {
            returns.Add(await MoveAsync(keepsCopy: true));
            copies.Add(await RsyncAsync() + await ShellAsync("sync -f ."));
        }

        await ShellAsync("\"$0\" service update -d --label-add swarm.volume.standby=8s db");
        await StandbyBenchmark.NextPassAsync(lab);
        for (var run = 0; run < runs; run++)
        {
            await ShellAsync($"head -c 10MB /dev/urandom | split -b 50000 - {Data}/1/; sync -f .");
            copies.Add(await RsyncAsync() + await ShellAsync("sync -f ."));
            var (seconds, freeze) = await StandbyBenchmark.NextPassAsync(lab);
            passes.Add(seconds);
            freezes.Add(freeze);
        }

        foreach (var (name, samples) in new[] { ("move back onto the old copy", returns), ("pass of a standby", passes) })
        {
            results.Add(name, samples, "s");
            results.Add(name, copies, "s", "rsync");
        }

        results.Add("freeze in that pass", freezes, "s");
        await ShellAsync("rm -r copy; \"$0\" service update -d --label-rm swarm.volume.standby db");
        await ShellAsync($"timeout 60 sh -c 'until \"$0\" volume discard data {_way.To} 2>&1; do sleep 0.2; done' \"$0\"");
    }

    private Task<double> RsyncAsync() => _rsync.CopyAsync(Data, _way.From, _way.To);

    private async Task<double> MoveAsync(bool keepsCopy = false)
    {
        var seconds = await ShellAsync($"\"$0\" volume move data {_way.To}");
        _way = (_way.To, _way.From);
        await OutageAsync();
        await ShellAsync(keepsCopy ? "\"$0\" volume ls --cluster; sync -f ." : $"\"$0\" volume discard data {_way.To}; sync -f .");
        return seconds;
    }

    private async Task<double> OutageAsync()
    {
        await Bench.UntilAsync(Stopwatch.StartNew(), "the task has started", _ =>
            Task.FromResult(new FileInfo($"{Data}/started") is { Exists: true, Length: > 0 })
        );
        return Read("started") - Read("stopped");

        double Read(string name) => double.Parse(File.ReadAllText($"{Data}/{name}"), CultureInfo.InvariantCulture);
    }

    private Task<double> ShellAsync(string script) => Bench.ShellAsync(lab, binary, folder, "exec >/dev/null; " + script);
}
