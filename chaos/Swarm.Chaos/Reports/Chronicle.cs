using System.Globalization;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Reports;

/// <summary>Merges faults, starts of tasks, anomalies and the application's logs into one sequence.</summary>
internal static class Chronicle
{
    /// <summary>Anomalies that are closer together belong to one event.</summary>
    private static readonly TimeSpan Gap = TimeSpan.FromSeconds(2);

    public static IReadOnlyList<ChronicleLine> Of(RunReport report)
    {
        var faults = report
            .Faults.Where(fault => !fault.Skipped)
            .SelectMany(fault =>
                new ChronicleLine[]
                {
                    new(fault.Start, $"fault {fault.Number}", $"{fault.Kind}: {fault.What}"),
                    new(fault.End, $"fault {fault.Number}", "ended"),
                }
            );
        return [.. faults.Concat(Anomalies(report.Operations)).Concat(Of(report.Tasks)).OrderBy(line => line.At)];
    }

    public static IEnumerable<ChronicleLine> Of(IReadOnlyList<TaskRun> runs)
    {
        var starts = runs.Select(run => new ChronicleLine(run.From, run.Name, $"started on {run.Node}"));
        var logs = runs.SelectMany(
            run => run.Log,
            (run, line) => new ChronicleLine(line.At, $"{run.Name}@{run.Node}", line.Text, IsLog: true)
        );
        return starts.Concat(logs).OrderBy(line => line.At);
    }

    /// <summary>Returns all events, and the lines that each task logged closest to them.</summary>
    public static IEnumerable<ChronicleLine> Shortened(IReadOnlyList<ChronicleLine> lines, int maxLogs)
    {
        var events = lines.Where(line => !line.IsLog).Select(line => line.At).DefaultIfEmpty().ToList();
        var tasks = lines.Where(line => line.IsLog).GroupBy(line => line.Source).ToList();
        var kept = tasks
            .SelectMany(task => task.OrderBy(line => events.Min(at => (line.At - at).Duration())).Take(maxLogs / tasks.Count))
            .ToHashSet();
        return lines.Where(line => !line.IsLog || kept.Contains(line));
    }

    /// <summary>Returns a sentence for each task that started on another node than its predecessor.</summary>
    public static IEnumerable<string> Moves(RunReport report) =>
        from task in report.Tasks.GroupBy(run => run.Name)
        from pair in task.Zip(task.Skip(1))
        where pair.First.Node != pair.Second.Node
        select $"{task.Key} from {pair.First.Node} to {pair.Second.Node} at {pair.Second.From.TotalSeconds:0.0} s";

    private static IEnumerable<ChronicleLine> Anomalies(IEnumerable<Operation> operations)
    {
        foreach (
            var kind in operations
                .Where(operation => operation.Anomaly is not null)
                .GroupBy(operation => (operation.Workload, operation.Anomaly))
        )
        {
            var (all, first) = (kind.ToList(), 0);
            foreach (var last in Enumerable.Range(0, all.Count).Where(i => i + 1 == all.Count || all[i + 1].Invoked - all[i].Invoked > Gap))
            {
                var text = $"{kind.Key.Workload}: {last - first + 1} {kind.Key.Anomaly} until {all[last].Completed.TotalSeconds:0.000} s";
                yield return new ChronicleLine(all[first].Invoked, "anomaly", text);
                first = last + 1;
            }
        }
    }
}

internal sealed record ChronicleLine(TimeSpan At, string Source, string Text, bool IsLog = false)
{
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{At.TotalSeconds, 8:0.000} s  {Source, -14} {Text}");
}
