using Swarm.Api.Client;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Checkers;

/// <summary>Checks that the faults happened, and that one hit the application if there is one. Otherwise a run proves too little.</summary>
internal static class FaultsHappened
{
    public const string Property = "the faults happened";

    /// <param name="hasStack">Whether the run tests an application. Faults that hit none of its tasks then do not count.</param>
    /// <param name="isShard">Whether the faults that hit the application may be in another shard.</param>
    public static Finding Check(IReadOnlyList<FaultEvent> events, bool hasStack = false, bool isShard = false)
    {
        var done = events.Where(e => !e.Skipped && e.Error is null).ToList();
        var useful = done.Where(e => !hasStack || e is { Hits.Count: > 0, Unfelt: null } || e.IsOpaque).ToList();
        var rest = events
            .Except(useful)
            .OrderBy(done.Contains)
            .Select(fault =>
                $"{fault.Number}. {fault.Kind} {fault.What}"
                + (fault.Skipped ? "" : $": {fault.Error ?? fault.Unfelt ?? "no task of the application ran there"}")
            )
            .Take(Finding.MaxDetails)
            .ToList();
        var missed = events.Except(done).Count(e => !e.IsOptional);
        var planned = Plural.Of(events.Count, "fault");
        return (done.Count, missed, useful.Count) switch
        {
            (_, 0, 0) when isShard => new Finding(Property, Verdict.Held, $"0 of {planned} hit the application", rest),
            (0, _, _) => Finding.Unknown(Property, $"0 of {planned} happened as planned", rest),
            (_, > 0, _) => Finding.Unknown(Property, $"{missed} of {planned} did not happen as planned", rest),
            (_, _, 0) => Finding.Unknown(Property, $"0 of {planned} hit the application", rest),
            _ => new Finding(Property, Verdict.Held, $"{useful.Count} of {events.Count}{(hasStack ? " hit the application" : "")}", rest),
        };
    }
}
