using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Reports;

/// <summary>Says how the calls between the services differ from the baseline, beginning with the one that changed first.</summary>
/// <param name="zero">The moment from which the times count.</param>
internal sealed class CallClues(CallHistory history, DateTimeOffset zero)
{
    private const int MaxCalls = 3;

    /// <param name="from">The start of the fault.</param>
    /// <param name="faultEnd">What has changed after this moment lasts.</param>
    public IEnumerable<string> Changes(TimeSpan from, TimeSpan faultEnd, TimeSpan to)
    {
        var (start, after, end) = (zero + from, zero + faultEnd, zero + to);
        var later = history.Steady(after, end);
        var begun =
            from steady in later.ExceptBy(history.Baseline.Select(usual => usual.Call), steady => steady.Call)
            let first = history.Samples.First(sample => sample.Call == steady.Call)
            where first.End >= start
            select new Change(first.End, $"{steady.Call.From} has called {steady.Call.To} since {Time(first.End)}, and never before");
        var changes = history.Baseline.Select(usual => ChangeOf(usual, later.Find(steady => steady.Call == usual.Call), start, after, end));
        var texts = changes
            .OfType<Change>()
            .Concat(begun)
            .OrderBy(change => change.At)
            .Take(MaxCalls)
            .Select(change => change.Text)
            .ToList();
        if (texts.Count == 0 && history.Baseline.Count > 0)
        {
            return
            [
                $"calls as in the baseline: {string.Join(", ", history.Baseline.Select(usual => $"{usual.Call.From} to {usual.Call.To}"))}",
            ];
        }

        return texts.Select((text, i) => (i == 0 ? "first changed call: " : "then: ") + text);
    }

    private Change? ChangeOf(SteadyCall usual, SteadyCall? later, DateTimeOffset start, DateTimeOffset after, DateTimeOffset end)
    {
        var (from, to) = usual.Call;
        var times = history.Samples.Where(sample => sample.Call == usual.Call && sample.End <= end).Select(sample => sample.End).ToList();
        var pauses = times
            .Zip(times.Skip(1).Append(end))
            .Where(pause => pause.Second >= start && pause.Second - pause.First > usual.Gap * SteadyCall.Factor);
        var before = $"{usual.Rate:0.#} messages a second in the baseline";
        if (pauses.Any(pause => pause.Second == end))
        {
            return new Change(times[^1], $"{from} has not called {to} since {Time(times[^1])} ({before})");
        }

        var first = pauses.Cast<(DateTimeOffset From, DateTimeOffset To)?>().FirstOrDefault();
        if (later is not null && !later.HasRateOf(usual))
        {
            return new Change(first?.From ?? after, $"{from} calls {to} with {later.Rate:0.#} messages a second ({before})");
        }

        return first is var (stop, restart)
            ? new Change(stop, $"{from} did not reach {to} from {Time(stop)} to {Time(restart)}, and does again")
            : null;
    }

    private string Time(DateTimeOffset moment) => $"{(moment - zero).TotalSeconds:0.0} s";

    private sealed record Change(DateTimeOffset At, string Text);
}
