using Swarm.Chaos.Checkers;
using Swarm.Chaos.Scenarios;

namespace Swarm.Chaos.Reports;

/// <summary>What the report of a shard needs beyond that of a whole run, to be merged with the others.</summary>
/// <param name="WholeCommand">The command that repeats all shards as one run.</param>
public sealed record ShardPart(Shard Shard, string WholeCommand)
{
    /// <summary>A digest of the whole run's faults, checks, configs and names of images. <c>null</c> without a run.</summary>
    public string? Plan { get; init; }

    /// <summary>The ID of each image, or the digest of its sources if the shard has built it. <c>null</c> without a run.</summary>
    public IReadOnlyDictionary<string, string>? Images { get; init; }

    /// <summary>Whether one of its faults has hit the application.</summary>
    public bool HasHit { get; init; }

    /// <summary>The gaps that another shard may close. <c>null</c> if it has not got as far.</summary>
    public IReadOnlyList<Gap>? Gaps { get; init; }

    /// <summary>What its last line says about the faults that it leaves to the others.</summary>
    internal string Others => $"the faults of the other shards (--shard {Shard})";
}

/// <summary>Combines the reports of a run's shards into that of the whole run.</summary>
public static class ShardMerge
{
    private const string Property = "all shards have reported";

    /// <param name="reports">Of one scenario and seed.</param>
    /// <exception cref="RunException">They belong to different runs.</exception>
    public static RunReport Of(IReadOnlyList<RunReport> reports)
    {
        var shards = reports.DistinctBy(report => (Number(report), report.StartedAt)).OrderBy(Number).ToList();
        var first = shards[0];
        if (Mismatch(shards) is { } remedy)
        {
            throw new RunException(
                $"the reports of {first.Scenario}, seed {first.Seed}, belong to different runs ({Starts(shards)}): "
                    + $"remove those of earlier runs, and {remedy}"
            );
        }

        var merged = RunReport.Unfinished(first.Scenario, first.Seed, "", "", shards.Min(report => report.StartedAt)) with
        {
            Story = shards.Max(report => report.Story)!,
            Command = first.Part!.WholeCommand,
            FaultsTo = shards.Max(report => report.FaultsTo),
            WholeAt = shards.Max(report => report.WholeAt),
            End = shards.Max(report => report.End),
            Findings = [.. Findings(shards), .. Completeness(shards)],
            Faults = [.. shards.SelectMany(report => report.Faults).OrderBy(fault => fault.Number)],
            Cycles = [.. shards.SelectMany(report => report.Cycles).OrderBy(cycle => cycle.Faults[0])],
            Calls = [.. shards.SelectMany(report => report.Calls).GroupBy(call => (call.From, call.To), (_, same) => same.MinBy(Rank)!)],
            Untested = [.. Untested(shards)],
            Excused = [.. shards.SelectMany(report => report.Excused, (report, excuse) => $"{excuse} in shard {Number(report)}")],
        };
        var headlines = shards.Select(report => report.Headline).Where(headline => headline?.Verdict == merged.Verdict);
        return merged with { Headline = headlines.MinBy(headline => headline!.Fault ?? int.MaxValue) };

        static int Rank(ServiceCall call) => call.Untested is null ? 0 : 1;
    }

    /// <summary>Says how to get shards of one run, or returns <c>null</c> if these are such.</summary>
    private static string? Mismatch(List<RunReport> shards)
    {
        var parts = shards.ConvertAll(report => report.Part!);
        var isMixed =
            parts.CountBy(part => part.Shard.Count).Count() > 1 || parts.Select(part => part.Plan).OfType<string>().Distinct().Count() > 1;
        if (isMixed || shards.CountBy(Number).Any(shard => shard.Value > 1))
        {
            return "give each shard the same scenario and flags";
        }

        var versions = parts.SelectMany(part => part.Images?.AsEnumerable() ?? []).Distinct().CountBy(image => image.Key);
        return versions.FirstOrDefault(image => image.Value > 1).Key is { } changed
            ? $"give each shard the same image {changed}. If it is built, .dockerignore must name the files that differ between them"
            : null;
    }

    private static int Number(RunReport report) => report.Part!.Shard.Number;

    /// <summary>Lets the reader notice a report that an earlier run has left.</summary>
    private static string Starts(List<RunReport> shards) =>
        string.Join(", ", shards.Select(report => $"{report.Part!.Shard} from {report.StartedAt:u}"));

    /// <summary>A property that has held everywhere keeps one line.</summary>
    private static IEnumerable<Finding> Findings(List<RunReport> shards) =>
        from report in shards
        from finding in report.Findings
        group finding with
        {
            Summary = $"shard {Number(report)}: {finding.Summary}",
        } by finding.Property into same
        from shown in same.Where(finding => finding.Verdict != Verdict.Held).DefaultIfEmpty(same.First())
        select shown;

    private static IEnumerable<Finding> Completeness(List<RunReport> shards)
    {
        var count = shards[0].Part!.Shard.Count;
        if (Enumerable.Range(1, count).Except(shards.Select(Number)).ToList() is [_, ..] missing)
        {
            yield return Finding.Unknown(Property, $"there is no report of shard {string.Join(", ", missing)} of {count}");
            yield break;
        }

        yield return Finding.Held(Property, $"{count} of {count} ({Starts(shards)})");
        if (!shards.Exists(report => report.Part!.HasHit))
        {
            yield return Finding.Unknown(FaultsHappened.Property, "no fault of any shard hit the application");
        }
    }

    private static IEnumerable<string> Untested(List<RunReport> shards)
    {
        var gaps = shards.Select(report => report.Part!.Gaps).OfType<IReadOnlyList<Gap>>().ToList();
        var everywhere = gaps.Take(1).SelectMany(first => first).Where(gap => gaps.TrueForAll(others => others.Contains(gap)));
        var own = shards.SelectMany(report => report.Untested.Except(Gap.Describe(report.Part!.Gaps ?? []).Append(report.Part.Others)));
        return Gap.Describe(everywhere).Union(own);
    }
}
