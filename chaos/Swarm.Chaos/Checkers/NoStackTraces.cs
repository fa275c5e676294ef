using System.Text.RegularExpressions;

namespace Swarm.Chaos.Checkers;

/// <summary>A daemon logs a stack trace only for an event that it does not expect, and it must expect every fault of a scenario.</summary>
internal static partial class NoStackTraces
{
    private const string Property = "no daemon logs a stack trace";

    /// <summary>Enough for the message and the first frame. The report has the whole log.</summary>
    private const int MaxLength = 500;

    public static Finding Check(IEnumerable<(string Node, string Line)> log)
    {
        var traces = log.Where(entry => Frame().IsMatch(entry.Line))
            .Select(entry => $"{entry.Node}: {entry.Line[..Math.Min(entry.Line.Length, MaxLength)]}")
            .ToList();
        return traces.Count == 0
            ? Finding.Held(Property, "the logs have none")
            : Finding.Violated(Property, $"the logs have {traces.Count}", traces);
    }

    [GeneratedRegex(@"   at \w+\.")]
    private static partial Regex Frame();
}
