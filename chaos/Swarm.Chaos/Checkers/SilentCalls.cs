using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Checkers;

/// <summary>Judges calls that were steady in the baseline, and have not returned.</summary>
internal static class SilentCalls
{
    public const string Property = "the services call each other as before";

    private const string Advice =
        "A fallback may hide a failure. If the call is meant to end, raise --steady or 'steady' until the baseline outlasts it.";

    /// <summary>Says, for example, "front has not called back since fault 1".</summary>
    /// <param name="zero">The moment from which the times of the faults count.</param>
    public static string Describe(SilentCall silent, IReadOnlyList<FaultEvent> faults, DateTimeOffset zero)
    {
        var since = Culprit.Of(faults, silent.Due - zero) is { } fault ? $"fault {fault.Number}" : "the baseline";
        return $"{silent.Call.From} has not called {silent.Call.To} since {since}";
    }

    /// <summary>A call can also end by itself, so this is no violation while all responses are good.</summary>
    public static Finding Judge(IReadOnlyList<SilentCall> silent, IReadOnlyList<FaultEvent> faults, DateTimeOffset zero, TimeSpan waited)
    {
        var ordered = silent.OrderBy(call => call.Last).ToList();
        var summary = $"{Describe(ordered[0], faults, zero)}, and did not begin again within {waited.TotalSeconds:0} s";
        return Finding.Unknown(Property, summary, [.. ordered.Skip(1).Select(call => Describe(call, faults, zero)), Advice]) with
        {
            Gist = $"{ordered[0].Call.From} no longer calls {ordered[0].Call.To}",
            Began = ordered[0].Due - zero,
        };
    }

    /// <summary>Returns what the last line says about a call that was not steady.</summary>
    public static string Unexpected(Call call) => $"whether {call.From} keeps calling {call.To} (it did so too seldom: raise 'steady')";

    /// <summary>Returns what the last line says about a call that did not have to return.</summary>
    public static string Excuse(SilentCall silent) =>
        $"{silent.Call.From} stopped calling {silent.Call.To} "
        + (silent.Successor is { } other ? $"({other.From} does so instead)" : "(in the second version)");
}
