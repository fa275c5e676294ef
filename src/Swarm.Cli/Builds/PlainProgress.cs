using System.Globalization;
using Swarm.BuildKit.Protocol;
using Swarm.Contracts.Values;

namespace Swarm.Cli.Builds;

/// <summary>Prints the progress of a build line by line. The output of parallel steps is not mixed.</summary>
internal sealed class PlainProgress(BuildTrace trace, TextWriter output, TimeProvider time) : IBuildProgress
{
    /// <summary>Pause between two lines about one transfer, unless it has progressed by <see cref="MinShare"/>.</summary>
    private const double MinSeconds = 5,
        MinShare = 0.05;

    /// <summary>Time after which a waiting step replaces the one that is shown.</summary>
    private static readonly TimeSpan MaxHidden = TimeSpan.FromSeconds(10);

    /// <summary>Steps with unprinted changes, with the time of the first one.</summary>
    private readonly OrderedDictionary<TracedStep, long> _hidden = [];
    private readonly Dictionary<(TracedStep, string), VertexStatus> _printed = [];
    private TracedStep? _current;
    private int _last;

    public void Show(StatusResponse update)
    {
        foreach (var step in trace.Add(update))
        {
            _hidden.TryAdd(step, time.GetTimestamp());
        }

        if (_current is { HasEnded: true } && _hidden.ContainsKey(_current))
        {
            Print(_current);
        }

        foreach (var step in _hidden.Keys.Where(step => step.HasEnded).ToList())
        {
            Print(step);
        }

        if (_current is not null && _hidden.ContainsKey(_current))
        {
            Print(_current);
        }

        if (_hidden.Count > 0 && (_current is null || time.GetElapsedTime(_hidden.GetAt(0).Value) > MaxHidden))
        {
            Print(_hidden.GetAt(0).Key);
        }

        output.Flush();
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private void Print(TracedStep step)
    {
        _hidden.Remove(step);
        if (step != _current)
        {
            if (_current is not null)
            {
                output.WriteLine($"#{_current.Number} ...");
            }

            if (_last > 0)
            {
                output.WriteLine();
            }

            step.Number = step.Number > 0 ? step.Number : ++_last;
            output.WriteLine($"#{step.Number} {step.Vertex.Name}");
            _current = step;
        }

        foreach (var status in step.ChangedStatuses.Select(name => step.Statuses[name]).ToList())
        {
            PrintStatus(step, status);
        }

        step.ChangedStatuses.Clear();
        while (step.NewWarnings.TryDequeue(out var warning))
        {
            output.WriteLine($"#{step.Number} WARN: {warning}");
        }

        if (step.HasEnded)
        {
            step.EndLine();
        }

        while (step.NewLines.TryDequeue(out var line))
        {
            output.WriteLine($"#{step.Number} {line}");
        }

        if (step.HasEnded)
        {
            output.WriteLine($"#{step.Number} {Result(step)}");
            _current = null;
        }
    }

    private void PrintStatus(TracedStep step, VertexStatus status)
    {
        if (status.Completed is null && _printed.TryGetValue((step, status.Id), out var last))
        {
            var share = status.Total > 0 ? (double)(status.Current - last.Current) / status.Total : 0;
            if (share < MinShare && TracedStep.Between(last.Timestamp, status.Timestamp) < MinSeconds)
            {
                return;
            }
        }

        _printed[(step, status.Id)] = status;
        output.WriteLine($"#{step.Number} {Describe(status)}");
    }

    /// <summary>Returns a line such as "transferring context: 1.20MB / 3.00MB 0.2s done".</summary>
    public static string Describe(VertexStatus status)
    {
        var bytes =
            status.Total > 0 ? $" {HumanUnits.FixedSize(status.Current)} / {HumanUnits.FixedSize(status.Total)}"
            : status.Current > 0 ? $" {HumanUnits.FixedSize(status.Current)}"
            : "";
        var seconds = TracedStep.Between(status.Started, status.Completed ?? status.Timestamp);
        var duration = seconds > 0.01 ? string.Create(CultureInfo.InvariantCulture, $" {seconds:F1}s") : "";
        return $"{status.Id}{bytes}{duration}{(status.Completed is null ? "" : " done")}";
    }

    private static string Result(TracedStep step) =>
        step.IsCanceled ? "CANCELED"
        : step.Vertex.Error.Length > 0 ? $"ERROR: {step.Vertex.Error}"
        : step.Vertex.Cached ? "CACHED"
        : string.Create(CultureInfo.InvariantCulture, $"DONE {TracedStep.Between(step.Vertex.Started, step.Vertex.Completed):F1}s");
}
