using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Recovering;

/// <summary>Takes the baseline of an application, and later waits for a period that is as good. Not thread-safe.</summary>
/// <param name="missing">Returns what does not run. The period begins only when everything does.</param>
/// <param name="steady">The least length of the period.</param>
internal sealed class Recovery(
    IReadOnlyList<Witness> witnesses,
    Func<CancellationToken, Task<IReadOnlyList<string>>> missing,
    TimeSpan steady,
    TimeProvider time
)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>How long wrong statuses or calls are followed after the limit, if too little is known for a verdict.</summary>
    private static readonly TimeSpan MaxFollowing = TimeSpan.FromSeconds(30);

    /// <summary>Most recoveries take less, and are then reported with their length.</summary>
    private static readonly TimeSpan DecisionInterval = TimeSpan.FromSeconds(3);

    private IReadOnlyList<Witness> _witnesses = witnesses;

    /// <summary>Returns the calls between the services so far.</summary>
    public Func<CallHistory> Calls { get; init; } = static () => CallHistory.Empty;

    /// <summary>Returns when the baseline began.</summary>
    /// <exception cref="RunException">The application does not work steadily.</exception>
    public async Task<DateTimeOffset> TakeBaselineAsync(TimeSpan limit, CancellationToken cancellation)
    {
        var proof = await ProveAsync(limit, cancellation);
        if (proof.From is not { } from)
        {
            throw new RunException("the baseline failed, so no fault was tried:\n  " + string.Join("\n  ", proof.Problems));
        }

        _witnesses = [.. _witnesses.Zip(proof.Periods, (witness, period) => witness.Like(period))];
        foreach (var witness in _witnesses)
        {
            witness.EndBaseline();
        }

        return from + TimeSpan.FromTicks(1); // after the last request that failed
    }

    /// <param name="limit">The time within which the period must begin. It may end later.</param>
    public Task<Proof> ProveAsync(TimeSpan limit, CancellationToken cancellation) => ProveAsync(limit, new ProofOptions(), cancellation);

    /// <inheritdoc cref="ProveAsync(TimeSpan, CancellationToken)"/>
    public async Task<Proof> ProveAsync(TimeSpan limit, ProofOptions options, CancellationToken cancellation)
    {
        var since = time.GetUtcNow();
        var (deadline, nextDecision) = (since + limit, since + DecisionInterval);
        var suspicions = new Suspicions(options.Say, limit, time);
        while (true)
        {
            var problems = await missing(cancellation);
            if (problems.Count > 0)
            {
                since = time.GetUtcNow();
            }

            var (periods, now) = (_witnesses.Select(witness => witness.Period(since)).ToList(), time.GetUtcNow());
            var from = since + periods.Select(period => period.From).DefaultIfEmpty().Max();
            var looksWell = periods.TrueForAll(period => period.IsProven) && now - from >= steady && problems.Count == 0;
            var calls = Calls();
            var silent = looksWell ? calls.Silent(from, now) : [];
            var unreplaced = silent.FindAll(call => call.Successor is null && options.DemandsCalls);
            if (looksWell && unreplaced.Count == 0)
            {
                _witnesses = [.. _witnesses.Select(witness => witness.UsedTo(from))];
                return new Proof(from, []) { Periods = periods, Silent = silent.FindAll(call => call.Due < now) };
            }

            // A program whose task has just begun to run may still be starting.
            var half = deadline - (limit / 2);
            var failing = _witnesses.Zip(periods).Where(seen => seen.Second is { IsProven: false, Break: not null }).ToList();
            if (from > deadline)
            {
                var proof = new Proof(null, problems.Count > 0 ? problems : Failing(since, periods)) { Since = since };
                var isWrong = since < half && await RespondWronglyAsync(failing.ConvertAll(seen => seen.First), half, cancellation);
                return proof with { IsCertain = isWrong };
            }

            // Only a look shows that a call is missing. The wait for one is limited.
            var looked = calls.Until < now && now < deadline + MaxFollowing ? calls.Until : now;
            if (looksWell && unreplaced.TrueForAll(call => looked > deadline + call.Usual.Gap))
            {
                return new Proof(from, []) { Unreturned = unreplaced };
            }

            suspicions.Report([
                .. problems.Take(1).Select(problem => Suspicion("the tasks", () => problem)),
                .. failing
                    .Where(_ => problems.Count == 0)
                    .Select(seen => Suspicion(seen.First.Name, () => seen.First.Describe(since, seen.Second))),
                .. unreplaced
                    .Where(call => looked > from + (call.Usual.Gap * 2))
                    .Select(call => Suspicion($"{call.Call}", () => options.Describe(call))),
            ]);
            if (now >= nextDecision)
            {
                nextDecision = now + DecisionInterval;
                if (await options.IsDecidedAsync(cancellation))
                {
                    return new Proof(null, []) { Since = since, IsAbandoned = true };
                }
            }

            await Task.Delay(PollInterval, time, cancellation);
        }

        static (string, Func<string>) Suspicion(string subject, Func<string> text) => (subject, text);
    }

    /// <summary>A busy machine sends fewer requests. This waits for enough of them, as long as each gets a wrong status.</summary>
    private async Task<bool> RespondWronglyAsync(List<Witness> failing, DateTimeOffset since, CancellationToken cancellation)
    {
        var start = time.GetTimestamp();
        while (!failing.Exists(witness => witness.RespondsWrongly(since)))
        {
            if (time.GetElapsedTime(start) > MaxFollowing || !failing.Exists(witness => witness.HasOnlyWrongStatuses(since)))
            {
                return false;
            }

            await Task.Delay(PollInterval, time, cancellation);
        }

        return true;
    }

    private List<string> Failing(DateTimeOffset since, List<SteadyPeriod> periods)
    {
        var last = periods.Max(period => period.From);
        return
        [
            .. _witnesses
                .Zip(periods, (witness, period) => (witness, period))
                .Where(seen => seen.period.Break is not null && (!seen.period.IsProven || seen.period.From == last))
                .Select(seen => seen.witness.Describe(since, seen.period)),
        ];
    }
}
