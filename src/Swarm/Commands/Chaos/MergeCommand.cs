using System.CommandLine;
using Swarm.Chaos;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Reports;
using Swarm.Cli.OwnCommands;

namespace Swarm.Commands.Chaos;

/// <summary>`swarm chaos merge`: the verdict of a run whose shards ran on several machines.</summary>
internal static class MergeCommand
{
    public static Command Build(CliContext cli)
    {
        var sources = new Argument<string[]>("DIR")
        {
            Description = "Directories that hold the reports of the shards, at any depth",
            Arity = ArgumentArity.OneOrMore,
        };
        var (folder, format) = (RunFlags.Folder(), RunFlags.Format());
        return cli.Local(new Command("merge", "Merge the reports of the shards of a run") { sources, folder, format }, (parsed, _) =>
            ChaosCommands.WithVerdictAsync(cli, () =>
                Task.FromResult(Merge(cli, parsed.GetRequiredValue(sources), parsed.GetRequiredValue(folder), parsed.GetValue(format)))
            )
        );
    }

    private static Verdict Merge(CliContext cli, string[] sources, string target, ReportFormat format)
    {
        var runs = sources.SelectMany(ReportFiles.ReadShards).GroupBy(report => (report.Scenario, report.Seed)).OrderBy(run => run.Key);
        var merged = runs.Select(shards => ShardMerge.Of([.. shards])).ToList();
        if (merged.Count == 0)
        {
            throw new RunException($"there is no report of a run with --shard in {string.Join(", ", sources)}");
        }

        foreach (var report in merged)
        {
            using var folder = ReportFolder.Claim(target, Path.GetFileName(report.Scenario), report.Seed);
            ReportFiles.Replace(folder.Location, report);
            report.Write(format, cli.Out);
            (format == ReportFormat.Text ? cli.Out : cli.Error).WriteLine($"report: {folder.Page}");
        }

        return merged.Max(report => report.Verdict);
    }
}
