using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Reports;

/// <summary>The first finding that has the run's verdict, written as a bug report. Each report begins with it.</summary>
/// <param name="Title">What went wrong, and after which fault.</param>
/// <param name="Lines">The calls, the operation and the log lines that differ from the baseline, and the finding's own evidence.</param>
/// <param name="Repeat">The command that breaks the application again.</param>
public sealed record Headline(Verdict Verdict, string Title, IReadOnlyList<string> Lines, string Repeat)
{
    private const int Details = 3;

    /// <summary>The number of that fault. <c>null</c> if only the last checks of the run have failed.</summary>
    public int? Fault { get; init; }

    internal IEnumerable<string> Body => Lines.Append($"repeat with: {Repeat}");

    /// <summary>Returns <c>null</c> if the run has held, or if its verdict is unknown although no cycle's is.</summary>
    internal static Headline? Of(RunReport report, Background background)
    {
        var cycle = report.FirstDamaged;
        var cause = cycle?.Damage!.Cause ?? report.Findings.FirstOrDefault(finding => finding.Verdict == Verdict.Violated);
        if (cause is null)
        {
            return null;
        }

        var faults = report.Faults.Where(fault => cycle?.Has(fault) != false && !fault.Skipped).ToList();
        var from = faults.Select(fault => fault.Start).DefaultIfEmpty(report.FaultsFrom).Min();
        var (faultEnd, to) = (faults.Select(fault => fault.End).Append(from).Max(), cycle?.Damage!.Judged ?? report.End);
        var logs = new LogClues(report.Tasks, background.UsualLines);
        var details = cause.QuotesOutput ? cause.Details.TakeLast(Details) : cause.Details.Take(Details);
        var title = $"{cause.Gist ?? $"{cause.Property}: {cause.Summary}"}, {When(cycle, faults)}";
        string[] lines =
        [
            .. new CallClues(background.Calls, report.StartedAt).Changes(from, faultEnd, to),
            .. logs.Follow([.. report.Operations.Where(operation => cause.Property == operation.Workload)], background.Requests),
            .. logs.Novel(from, to),
            .. details.Where(detail => !title.Contains(detail, StringComparison.Ordinal)),
        ];
        return new Headline(cause.Verdict, title, lines, cycle?.Command ?? report.Command) { Fault = cycle?.Faults[0] };
    }

    private static string When(CycleResult? cycle, List<FaultEvent> faults)
    {
        if (!faults.Exists(fault => fault.HadEffect))
        {
            return "although no fault has had an effect";
        }

        var numbers = faults.Where(fault => fault.HadEffect).Select(fault => fault.Number).Distinct().ToList();
        return cycle is null && numbers.Count > 1
            ? "at the end of the run"
            : $"after fault {cycle?.Numbers ?? $"{numbers[0]}"}: {Culprit.Story(faults)}";
    }
}

/// <summary>What a headline needs beyond the report.</summary>
/// <param name="UsualLines">The logs at the end of the baseline. Later lines may have pushed them out of the report.</param>
/// <param name="Requests">The request with which each workload writes, by its name.</param>
internal sealed record Background(CallHistory Calls, IReadOnlyList<LogLine> UsualLines, IReadOnlyDictionary<string, string> Requests);
