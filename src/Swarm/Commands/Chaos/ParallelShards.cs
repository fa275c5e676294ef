using Swarm.Chaos;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;
using Swarm.Cli.OwnCommands;

namespace Swarm.Commands.Chaos;

/// <summary>`--jobs`: runs the shards of a scenario side by side, each in its own lab, and merges their reports.</summary>
internal sealed class ParallelShards(CliContext cli, RunSettings settings, Scenario scenario, string path, long seed, Action<string> say)
{
    /// <summary>Also returns a report if it is interrupted, so that a violation in one shard is not lost.</summary>
    public async Task<RunReport> RunAsync(CancellationToken cancellation)
    {
        using var others = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var shards = Enumerable.Range(1, settings.Jobs).Select(number => new Shard(number, settings.Jobs));
        var reports = await Task.WhenAll(shards.Select(shard => Task.Run(() => RunAsync(shard, others, cancellation))));

        // They are of one run, even if this command's own output has changed a build's context meanwhile.
        return ShardMerge.Of([.. reports.Select(report => report with { Part = report.Part! with { Images = null } })]);
    }

    /// <param name="others">Ends the shards that are still in their faults.</param>
    private async Task<RunReport> RunAsync(Shard shard, CancellationTokenSource others, CancellationToken cancellation)
    {
        using var folder = ReportFolder.Claim(settings.Reports, scenario.Name, seed, shard);
        var own = settings with { Lab = settings.Lab is { } lab ? $"{lab}-{shard.Number}" : null };
        var part = scenario with { Choice = scenario.Choice with { Shard = shard } };
        var run = new SingleRun(cli, own, part, path, seed, line => say($"[{shard.Number}] {line}"));
        try
        {
            var report = await run.RunAsync(folder.Location, others.Token);
            if (scenario.FailsFast && report.Verdict == Verdict.Violated)
            {
                await others.CancelAsync();
            }

            return await run.CheckRepeatAsync(report, folder.Location, cancellation);
        }
        catch (Exception) when (others.IsCancellationRequested)
        {
            return run.Seen ?? run.Unfinished(RunReport.Interruption);
        }
        catch (RunException e)
        {
            return run.Unfinished(e.Message);
        }
    }
}
