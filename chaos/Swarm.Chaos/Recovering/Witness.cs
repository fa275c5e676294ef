using Swarm.Chaos.Histories;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Stores;

namespace Swarm.Chaos.Recovering;

/// <summary>A probe or a workload, and what it must see in a period in which the application works.</summary>
/// <param name="Least">The number of requests in the period.</param>
/// <param name="Tolerance">The share of them that may fail.</param>
/// <param name="Answers">Returns the answers since a moment, for each member of a store. One member that works is enough.</param>
internal sealed record Witness(
    string Name,
    int Least,
    double Tolerance,
    Func<DateTimeOffset, IEnumerable<IReadOnlyList<ProbeSample>>> Answers
)
{
    private const int Requests = 20;

    /// <summary>An application that fails more often than this does not work, whatever its limits allow for the whole run.</summary>
    private const double MaxTolerance = 0.5;

    /// <summary>A baseline can miss failures as rare as this.</summary>
    private const double Rare = 0.1;

    /// <summary>A probe that asks seldom needs only the requests of this time.</summary>
    private static readonly TimeSpan Enough = TimeSpan.FromSeconds(5);

    public static Witness Of(ProbeRun probe, TimeSpan steady)
    {
        var spec = probe.Spec;
        var least = (int)Math.Ceiling(Math.Max(steady / probe.Pace, Math.Min(Requests, Enough / probe.Pace)));
        return new Witness(spec.Name, least, Math.Min(spec.Errors, MaxTolerance), since => [
                [.. probe.Settled(since).Select(Timed)],
            ]);

        // Slow answers count after the recovery, so a cache that is still cold has not recovered.
        ProbeSample Timed(ProbeSample sample) =>
            sample.IsGood && sample.Latency > spec.P99 && spec.ExcusesForced && spec.Enforces(ProbeLimit.P99)
                ? sample with
                {
                    Error = $"slower than {spec.P99.TotalMilliseconds:0} ms",
                }
                : sample;
    }

    public static Witness Of(StoreWorkload store) => new(store.Spec.Name, 1, MaxTolerance, store.Settled);

    /// <summary>Returns the demands for a period that is as good as the baseline, within the error of so small a sample.</summary>
    public Witness Like(SteadyPeriod baseline) =>
        this with
        {
            Least = Math.Max(Least, Math.Min(Requests, baseline.Requests)),
            Tolerance = Math.Min(Tolerance, Rare + (2.0 * baseline.Failures / baseline.Requests)),
        };

    public SteadyPeriod Period(DateTimeOffset since) =>
        Answers(since).Select(samples => SteadyPeriod.Of(samples, Least, Tolerance)).MinBy(period => (!period.IsProven, period.From))!;

    public string Describe(DateTimeOffset since, SteadyPeriod period)
    {
        var samples = Answers(since).SelectMany(member => member).ToList();
        var count = samples.Count > 1 ? $"{samples.Count(sample => !sample.IsGood)} of {samples.Count} requests failed: " : "";
        return $"{Name}: {count}{period.Break?.Error}";
    }
}
