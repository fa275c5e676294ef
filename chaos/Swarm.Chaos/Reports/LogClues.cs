using System.Text.RegularExpressions;
using Swarm.Chaos.Histories;
using Swarm.Linux;

namespace Swarm.Chaos.Reports;

/// <summary>Compares the application's logs with those of its baseline, and finds the lines that belong to an operation.</summary>
/// <param name="usual">The lines before the first fault, also those of the application's start.</param>
internal sealed partial class LogClues(IReadOnlyList<TaskRun> tasks, IEnumerable<LogLine> usual)
{
    private const int MaxServices = 3,
        MaxSteps = 8,
        MaxLength = 200;

    /// <summary>A stack trace has its cause at one end and the program's own frames near either, depending on the language.</summary>
    private const int BurstEnds = 4;

    /// <summary>Lines that follow each other within this time belong together.</summary>
    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(20);

    /// <summary>A program's first stack trace takes longer, because it loads the code that prints it.</summary>
    private static readonly TimeSpan FirstBurst = TimeSpan.FromMilliseconds(300);

    private readonly HashSet<string> _usual = [.. usual.Select(Shape)];

    /// <summary>Returns each service's most frequent and first line of a period that the baseline lacked.</summary>
    public IEnumerable<string> Novel(TimeSpan from, TimeSpan to)
    {
        var lines = Lines().Where(one => one.Line.At >= from && one.Line.At <= to && IsNovel(one.Line)).ToList();

        // Among equally frequent lines, the last is the end of a trace, or the last word of a thread.
        var frequent = lines
            .GroupBy(one => (one.Run.Service, Shape(one.Line)), (_, same) => (Count: same.Count(), Last: same.Last()))
            .OrderByDescending(kind => (kind.Count, kind.Last.Line.At))
            .DistinctBy(kind => kind.Last.Run.Service)
            .Take(MaxServices);
        return frequent.SelectMany(kind =>
        {
            var own = lines.FindAll(one => one.Run.Service == kind.Last.Run.Service);
            var most = BurstAround(kind.Last, own);
            var times = kind.Count == 1 ? "at" : $"{kind.Count} times until";
            var quote = Quote(
                $"{kind.Last.Run.Name} logged {times} {kind.Last.Line.At.TotalSeconds:0.0} s, and never in the baseline:",
                most
            );

            // The cause often logs once, and its consequence ever after.
            var others = own.ConvertAll(one => one.Line).ExceptBy(most.Select(Shape), Shape).ToList();
            var first = others.FindAll(line => line.At <= own[0].Line.At + FirstBurst);
            return first is [var start, ..]
                ? quote.Concat(Quote($"  its first new line, at {start.At.TotalSeconds:0.0} s:", first))
                : quote;
        });
    }

    /// <summary>Follows the wrong operation about which the logs say most, and names the services that it did not reach.</summary>
    /// <param name="requests">The request with which each workload writes, by its name.</param>
    public IEnumerable<string> Follow(IReadOnlyList<Operation> operations, IReadOnlyDictionary<string, string> requests)
    {
        var mentions = Lines().SelectMany(one => Number().Matches(one.Line.Text).Select(n => n.Value).Distinct(), (one, n) => (one, n));
        var byValue = mentions.ToLookup(mention => mention.n, mention => mention.one);
        var writes = operations.Where(operation => operation is { IsWrite: true, Value: not null }).ToList();
        var wrong = writes.Where(write => write.Anomaly is not null).MaxBy(write => byValue[write.Value!].Count(one => IsNovel(one.Line)));
        if (wrong is null)
        {
            return [];
        }

        var steps = byValue[wrong.Value!].ToList();
        var good = writes.Find(write => write is { Anomaly: null, Outcome: Outcome.Ok } && write.Workload == wrong.Workload);
        var skipped = byValue[good?.Value ?? ""].ExceptBy(steps.Select(Step), Step).DistinctBy(Step);
        var request = requests.GetValueOrDefault(wrong.Workload ?? "", $"{wrong.Workload}");
        var answer = wrong.Outcome == Outcome.Ok ? "was acknowledged" : $"failed ({wrong.Error})";
        var alike = writes.FindAll(write => write.Anomaly == wrong.Anomaly);
        string[] span = alike is [var first, .., var last]
            ?
            [
                $"{alike.Count} such writes were sent from {first.Invoked.TotalSeconds:0.0} to {last.Invoked.TotalSeconds:0.0} s"
                    + "; those after the recovery are not counted",
            ]
            : [];
        return
        [
            .. span,
            $"value {wrong.Value} ({wrong.Anomaly}) was sent at {wrong.Invoked.TotalSeconds:0.000} s by {request}, "
                + $"and {answer} at {wrong.Completed.TotalSeconds:0.000} s{(steps.Count == 0 ? ". No log has it" : ":")}",
            .. steps.Take(MaxSteps).Select(one => $"  {one.Line.At.TotalSeconds:0.000} s {one.Run.Name}: {Shortened(one.Line)}"),
            .. skipped
                .Take(MaxServices)
                .Select(one => $"  {one.Run.Service} lacks the line that it has for {good!.Value}: {Shortened(one.Line)}"),
        ];

        static (string, string) Step((TaskRun Run, LogLine Line) one) => (one.Run.Service, Shape(one.Line));
    }

    private static IEnumerable<string> Quote(string intro, List<LogLine> burst)
    {
        var texts = burst.ConvertAll(Shortened);
        List<string> shown = texts.Count > BurstEnds * 2 ? [.. texts.Take(BurstEnds), "...", .. texts.TakeLast(BurstEnds)] : texts;
        return shown is [var only] ? [$"{intro} {only}"] : shown.Select(text => "    " + text).Prepend(intro);
    }

    private static List<LogLine> BurstAround((TaskRun Run, LogLine Line) middle, List<(TaskRun Run, LogLine Line)> lines)
    {
        var own = lines.Where(one => ReferenceEquals(one.Run, middle.Run)).Select(one => one.Line).ToList();
        var index = own.LastIndexOf(middle.Line);
        var (first, last) = (index, index);
        while (first > 0 && own[first].At - own[first - 1].At <= Burst)
        {
            first--;
        }

        while (last + 1 < own.Count && own[last + 1].At - own[last].At <= Burst)
        {
            last++;
        }

        return [.. own[first..(last + 1)].DistinctBy(Shape)];
    }

    private static string Shortened(LogLine line)
    {
        var text = UrlPasswords.Mask(line.Text);
        return text.Length > MaxLength ? text[..MaxLength] + "…" : text;
    }

    /// <summary>Keeps the numbers that may be HTTP statuses, because they tell an error from a success in a log of requests.</summary>
    private static string Shape(LogLine line) => Variable().Replace(line.Text, "#");

    [GeneratedRegex(@"(?<![\w.:-])(?!(?<=[ =])[1-5][0-9]{2}(?![\w.:]))[\w.:-]*[0-9][\w.:-]*")]
    private static partial Regex Variable();

    [GeneratedRegex("[0-9]+")]
    private static partial Regex Number();

    /// <summary>A line without a letter, such as the marker below a line of a trace, says nothing.</summary>
    private bool IsNovel(LogLine line) => line.Text.Any(char.IsLetter) && !_usual.Contains(Shape(line));

    private IEnumerable<(TaskRun Run, LogLine Line)> Lines() =>
        tasks.SelectMany(run => run.Log, (run, line) => (Run: run, Line: line)).OrderBy(one => one.Line.At);
}
