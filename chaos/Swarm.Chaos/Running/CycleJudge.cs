using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Recovering;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;

namespace Swarm.Chaos.Running;

/// <summary>Gives each cycle its verdict, prints it, and decides whether another fault may follow. Not thread-safe.</summary>
internal sealed class CycleJudge(Scenario scenario, StackTest stack, Injector injector, StackJudge judge, HistoryRecorder history)
{
    private const string Property = "everything that should run does run";

    private readonly List<CycleResult> _results = [];
    private readonly List<Finding> _findings = [];
    private readonly List<string> _excused = [];

    public IReadOnlyList<CycleResult> Results => _results;

    /// <summary>The calls that did not have to return, and the tests that could fail.</summary>
    public IEnumerable<string> Excused => _excused.Distinct();

    /// <summary>Whether the application did not recover in its time, which is then not given again.</summary>
    public bool IsUnrecovered { get; private set; }

    /// <summary>Whether no further fault may happen.</summary>
    public bool IsFinal { get; private set; }

    /// <summary>Returns the verdicts on the recoveries, the updates and a team's tests.</summary>
    public IReadOnlyList<Finding> Findings()
    {
        if (IsUnrecovered || _results.MaxBy(result => result.Recovery) is not { Recovery: { } longest } slowest)
        {
            return _findings;
        }

        return
        [
            .. _findings,
            Finding.Held(Property, $"the longest recovery took {longest.TotalSeconds:0.0} s, after fault {slowest.Faults[^1]}"),
        ];
    }

    /// <summary>This also shows which writes are stored, so that their loss in the first fault is certain sooner.</summary>
    public async Task JudgeBaselineAsync(CancellationToken cancellation) =>
        Announce((await judge.NewsAsync(scenario.Converge, cancellation)).FindAll(finding => finding.Verdict == Verdict.Violated));

    /// <summary>Whether a violation that ends the run is certain, whatever becomes of the recovery.</summary>
    public async Task<bool> IsDecidedAsync(CancellationToken cancellation) =>
        scenario.FailsFast && await judge.IsViolatedAsync(cancellation);

    /// <param name="catchUp">The time in which a store may catch up. <c>null</c> if there is no time to ask it.</param>
    public async Task JudgeAsync(Cycle cycle, Proof proof, TimeSpan? catchUp, CancellationToken cancellation)
    {
        var faults = await cycle.EndedAsync();
        var end = faults.Select(fault => fault.End).DefaultIfEmpty(history.Now - scenario.Converge).Max();
        var start = faults.Select(fault => fault.Start).Append(end).Min();
        var recovered = proof.From - history.StartedAt;
        var noticed = recovered is null ? proof.Since - history.StartedAt + scenario.Steady : history.Now;
        var known = _findings.Count;
        foreach (var fault in faults.Where(fault => fault.Failure is not null))
        {
            _findings.Add(judge.Stalls.Weigh(Finding.Violated($"the {fault.Kind} completes", fault.Failure!), start, end));
        }

        IsUnrecovered = recovered is null;
        if (recovered is not null)
        {
            // A timeline may leave more time than `converge`, but a fault excuses nothing after that.
            var deadline = end + cycle.Limit(scenario);
            injector.RecordRecovery(recovered < deadline || scenario.HasCycles ? recovered.Value : deadline);
            _excused.AddRange(proof.Silent.Select(SilentCalls.Excuse));
        }
        else if (_findings.Count == known && !proof.IsAbandoned)
        {
            _findings.Add(await UnrecoveredAsync(cycle, proof, start, end, cancellation));
        }

        var tests = await JudgeTestsAsync(cycle, start, proof, cancellation);
        var missed = faults
            .Where(fault => fault.Skipped || fault.Error is not null)
            .Select(fault => Finding.Unknown(FaultsHappened.Property, fault.Error ?? fault.What));
        List<Finding> news = [.. _findings.Skip(known), .. missed, .. await judge.NewsAsync(catchUp, cancellation)];
        if (proof.From is { } from && catchUp is { } limit && Unreadable(from, limit) is { } unread)
        {
            (IsUnrecovered, recovered) = (true, null);
            _findings.Add(await UnrecoveredAsync(cycle, unread, start, end, cancellation));
            news.Insert(0, _findings[^1]);
        }

        if (proof.Unreturned.Count > 0)
        {
            (IsUnrecovered, recovered) = (true, null);
            _findings.Add(SilentCalls.Judge(proof.Unreturned, injector.Events, history.StartedAt, cycle.Limit(scenario)));
            news.Insert(0, _findings[^1]);
        }

        var judged = history.Now;
        if (faults.Length > 0)
        {
            _results.Add(
                new CycleResult([.. faults.Select(fault => fault.Number)], cycle.Name, recovered - end, Verdict.Held)
                {
                    Tests = tests,
                    Outage = LongestOutage(start),
                    Period = (start, judged),
                    Remark = proof.IsAbandoned ? "the run did not wait for it, because the violation was certain" : null,
                }
            );
        }

        if (news.Where(finding => finding.Verdict != Verdict.Held).MaxBy(finding => finding.Verdict) is { } cause)
        {
            Blame(new Damage(cause, noticed < judged ? noticed : judged, judged), hasOwnFault: faults.Length > 0);
        }

        if (faults.Length > 0)
        {
            injector.Say($"{cycle.Title}: {_results[^1].Outcome}: {TextReport.Word(_results[^1].Verdict)}");
        }

        IsFinal |= IsUnrecovered || Array.Exists(faults, fault => fault.IsUnended);
        Announce(news);
    }

    /// <summary>Gives damage to the cycle of the fault that began it. A doubt without a beginning stays where it arose.</summary>
    private void Blame(Damage damage, bool hasOwnFault)
    {
        var (verdict, own) = (damage.Cause.Verdict, hasOwnFault ? _results.Count - 1 : -1);
        var isDamage = verdict == Verdict.Violated || damage.Cause.Began is not null;
        var index = isDamage && CycleOf(damage.Cause.Began) is >= 0 and var found ? found : own;
        if (index < 0)
        {
            return;
        }

        if (index != own && hasOwnFault)
        {
            _results[own] = _results[own].Overshadowed(_results[index]);
        }

        if (_results[index].Verdict < verdict)
        {
            var remark = index == own ? _results[index].Remark : "its damage showed later";
            _results[index] = _results[index] with { Verdict = verdict, Damage = damage, Remark = remark };
        }
    }

    /// <summary>Returns the position of the result that has the culprit, or -1.</summary>
    private int CycleOf(TimeSpan? began) =>
        Culprit.Of(injector.Events, began ?? history.Now) is { } fault ? _results.FindLastIndex(result => result.Has(fault)) : -1;

    private void Announce(List<Finding> news)
    {
        foreach (var finding in news.Where(finding => finding.Verdict != Verdict.Held))
        {
            injector.Say($"  {finding.Property}: {finding.Summary}");
            IsFinal |= scenario.FailsFast && finding.Verdict == Verdict.Violated;
        }
    }

    /// <summary>A store that takes writes has not recovered if every read has failed for as long as a recovery may take.</summary>
    private Proof? Unreadable(DateTimeOffset since, TimeSpan limit)
    {
        foreach (var store in stack.Stores)
        {
            if (store.FailedReads(since) is [var first, .., var last] reads && last.Completed - first.Invoked >= limit)
            {
                return new Proof(null, [$"{store.Spec.Name}: all {reads.Count} reads failed: {last.Error}"])
                {
                    IsCertain = reads.TrueForAll(read => HttpQuestion.IsResponse(read.Error)),
                };
            }
        }

        return null;
    }

    /// <summary>Returns <c>null</c> if there is no probe.</summary>
    private TimeSpan? LongestOutage(TimeSpan start) =>
        stack
            .Probes.Select(probe => Outage.Find(probe.Answered(history.StartedAt + start, history.StartedAt), history.Now))
            .Max(outages => (TimeSpan?)outages.Select(outage => outage.Length).DefaultIfEmpty().Max());

    /// <summary>Checks the lab and the machine before the application is blamed.</summary>
    private async Task<Finding> UnrecoveredAsync(Cycle cycle, Proof proof, TimeSpan start, TimeSpan end, CancellationToken cancellation)
    {
        var ofCluster = await new Convergence(stack.Shell.Cluster, history).FindProblemsAsync(cancellation);
        var hasOnlyStrays = !proof.Problems.Except(stack.Strays()).Any();
        if (ofCluster.Count > 0 || hasOnlyStrays)
        {
            judge.RecordBrokenLab(start, ofCluster.Concat(proof.Problems).First());
        }

        var limit = cycle.Limit(scenario);
        var excuses = proof.IsCertain ? judge.LabFailures : judge.Stalls;
        var summary = $"no recovery within {limit.TotalSeconds:0} s";
        var title = CycleOf(began: null) is >= 0 and var earlier ? _results[earlier].Title : cycle.Title;
        var finding = Finding.Violated(Property, $"{summary} after {title}", proof.Problems) with
        {
            Gist = string.Join(", and ", proof.Problems.Take(1).Append(summary)),
        };
        return excuses.Weigh(finding, end, history.Now);
    }

    /// <summary>Returns how a team's tests did, or <c>null</c> if there are none.</summary>
    private async Task<string?> JudgeTestsAsync(Cycle cycle, TimeSpan start, Proof proof, CancellationToken cancellation)
    {
        if (cycle.Tests is null)
        {
            return null;
        }

        cycle.Closed.TrySetResult();
        var during = await cycle.Tests;
        var recovered = history.Now;
        var spec = scenario.Stack!.Tests!;
        if (spec.CountsDuring)
        {
            _findings.Add(judge.Stalls.Weigh(during, start, recovered));
        }

        _excused.AddRange(during.Excused);
        if (proof.IsAbandoned)
        {
            return $"during: {during.Summary}";
        }

        // A failure after the grace is a violation. Whether it lasts matters only if another fault may follow.
        var isLast = IsUnrecovered || (scenario.FailsFast && spec.Grace is not null);
        var limit = isLast ? TimeSpan.Zero : spec.Patience ?? scenario.Converge;
        var (after, passes) = await stack.Tests!.AfterAsync(cycle.Title, proof.From, scenario.Steady, limit, cycle.Backoff, cancellation);

        // The probes show that no program is still starting.
        var isCertain = !IsUnrecovered && !passes && stack.Probes.Count > 0 && stack.Tests.FailPromptly(history.StartedAt + recovered);
        _findings.Add((isCertain ? judge.LabFailures : judge.Stalls).Weigh(after, IsUnrecovered ? start : recovered, history.Now));
        IsUnrecovered |= !passes;
        return $"during: {during.Summary}; after: {after.Summary}";
    }
}
