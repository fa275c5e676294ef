using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.OwnTests;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Stores;

namespace Swarm.Chaos.Running;

/// <summary>Collects what the application's clients and containers have shown, and judges it: after each fault, and in the end.</summary>
/// <param name="baseline">When the baseline began. Earlier answers belong to the application's start.</param>
internal sealed class StackJudge(StackTest stack, HistoryRecorder history, Injector injector, MachineWatch machine, DateTimeOffset baseline)
{
    /// <summary>The verdicts on data that no further read changes.</summary>
    private readonly Dictionary<StoreWorkload, Judgement> _decided = [];

    private readonly HashSet<string> _reported = [];
    private (TimeSpan From, string Reason)? _brokenLab;
    private TimeSpan _judged;

    public Stalls Stalls => WithLabFailures(machine.Stalls);

    /// <summary>The times in which the lab was broken, without those in which the machine was only busy.</summary>
    public Stalls LabFailures => WithLabFailures(new Stalls([]));

    private DateTimeOffset Zero => history.StartedAt;

    public void RecordBrokenLab(TimeSpan from, string reason) => _brokenLab ??= (from, reason);

    /// <summary>Returns what has gone wrong since the last call. The clients go on meanwhile.</summary>
    /// <param name="limit">The time in which a store may catch up. <c>null</c> if there is no time to ask it.</param>
    public async Task<List<Finding>> NewsAsync(TimeSpan? limit, CancellationToken cancellation)
    {
        var earlier = _decided.Keys.ToList();
        var data = await JudgeStoresAsync(limit, cancellation);
        foreach (var (store, judged) in data.Where(one => one.Value.Finding.Verdict == Verdict.Violated))
        {
            _decided[store] = judged;
        }

        stack.Journal.RecordEnds(await stack.Watch.PastAsync(cancellation));
        var seen = Evidence(history.Now, isPartial: true);
        seen = seen with { Probes = [.. seen.Probes.Select(WithNewFailures)] };
        var findings = Findings(seen, data.ExceptBy(earlier, one => one.Key).ToDictionary(), _judged);
        _judged = seen.End;
        return
        [
            .. findings.Where(IsNew),
            .. earlier.Select(store => Finding.Unknown(store.Spec.Name, "not judged again after its violation")),
        ];

        // Earlier good answers stay, because they end the outage of a request that has timed out since.
        ProbeHistory WithNewFailures(ProbeHistory probe) =>
            probe with
            {
                Samples = [.. probe.Samples.Where(sample => sample.IsGood || sample.Completed > _judged)],
            };

        // The verdicts on containers cover the whole run so far.
        bool IsNew(Finding finding) =>
            finding.Verdict != Verdict.Held
            && (
                finding.Property is not (ContainerEnds.Property or VolumesKept.Property)
                || _reported.Add($"{finding.Summary} {finding.Details.Count}")
            );
    }

    /// <summary>Whether what the clients and the managers have seen so far is a violation. It changes no later judgement.</summary>
    public async Task<bool> IsViolatedAsync(CancellationToken cancellation)
    {
        stack.Journal.RecordEnds(await stack.Watch.PastAsync(cancellation));
        var data = await JudgeStoresAsync(limit: null, cancellation);
        return Findings(Evidence(history.Now, isPartial: true), data, _judged).Any(finding => finding.Verdict == Verdict.Violated);
    }

    /// <summary>Returns what the run cannot test, whatever its faults are.</summary>
    public IEnumerable<string> MissingRequests() => Coverage.MissingRequests(Evidence(history.Now, isPartial: true));

    /// <summary>Reads the stores and the containers for the last time, and runs the invariants. The clients have stopped.</summary>
    /// <param name="limit">The time in which a store may catch up. It is zero if the application has not recovered.</param>
    public async Task<List<Finding>> FinishAsync(TimeSpan limit, CancellationToken cancellation)
    {
        foreach (var (store, judged) in await JudgeStoresAsync(limit, cancellation))
        {
            _decided[store] = judged;
        }

        // An application that has recovered has no excuse in a busy machine.
        var stalls = limit == TimeSpan.Zero ? Stalls : LabFailures;
        var (from, to) = (injector.Events.Select(fault => fault.End).DefaultIfEmpty().Max(), history.Now);
        var findings = new List<Finding>();
        foreach (var invariant in stack.Invariants)
        {
            var found = await invariant.CheckAsync(cancellation);
            findings.Add(stalls.Weigh(found, from, to));
        }

        await stack.Journal.FinishAsync(Zero, cancellation);
        return findings;
    }

    /// <summary>Adds all that is known of the application to a report, without asking it.</summary>
    /// <param name="end">When its clients stopped.</param>
    /// <param name="isPartial">Whether the run ended before its last fault.</param>
    public RunReport AddTo(RunReport report, TimeSpan end, bool isPartial)
    {
        var data = stack.Stores.ToDictionary(store => store, store => _decided.GetValueOrDefault(store) ?? store.JudgeSeen(Zero));
        var seen = Evidence(end, isPartial);
        var operations = data.SelectMany(
            one => one.Key.Operations(Zero),
            (one, operation) => operation with { Anomaly = one.Value.Anomalies.GetValueOrDefault(operation) }
        );
        List<Finding> findings = [.. Findings(seen, data, TimeSpan.Zero), .. report.Findings];
        return report with
        {
            Findings = findings,
            Excused = [.. findings.SelectMany(finding => finding.Excused).Union(report.Excused)],
            Part = report.Part is { } part ? part with { Gaps = [.. Coverage.OfStack(seen, report.Faults)] } : null,
            Operations = [.. report.Operations.Concat(operations).OrderBy(operation => operation.Invoked)],
            Probes = [.. seen.Probes.Select(probe => ProbeFigures.Of(probe, end))],
            Tasks = seen.Tasks,
            Calls = new CallCoverage(seen.Services, stack.Calls.Graph).Mark(report.Faults),
            Untested = [.. report.Untested, .. Coverage.Untested(seen, report.Faults), .. stack.LeftOut],
            TestRuns = stack.Tests?.Runs(Zero) ?? [],
            LongestWriteGap = stack
                .Stores.Select(store => WriteGap.Of(store.Operations(Zero), end).Length)
                .Append(report.LongestWriteGap)
                .Max(),
        };
    }

    /// <summary>Says so if a read was already wrong before the first fault. A write can be lost long after its answer.</summary>
    private static Finding WithOnset(Judgement judged, IReadOnlyList<FaultEvent> faults)
    {
        var isEarly = judged.Anomalies.Keys.Any(read => !read.IsWrite && faults.All(fault => fault.Start > read.Completed));
        return judged.Finding with { Summary = judged.Finding.Summary + (isEarly ? "; this began before the first fault" : "") };
    }

    private Stalls WithLabFailures(Stalls stalls)
    {
        if (_brokenLab is var (from, reason))
        {
            stalls = stalls.WithBrokenLab(from, history.Now, reason);
        }

        foreach (var fault in injector.Events.Where(fault => fault.IsUnended))
        {
            stalls = stalls.WithBrokenLab(fault.Start, history.Now, $"fault {fault.Number} ({fault.Kind}): {fault.Error}");
        }

        return stalls;
    }

    private async Task<Dictionary<StoreWorkload, Judgement>> JudgeStoresAsync(TimeSpan? limit, CancellationToken cancellation)
    {
        return stack.Stores.Zip(await Task.WhenAll(stack.Stores.Select(JudgeAsync))).ToDictionary();

        async Task<Judgement> JudgeAsync(StoreWorkload store)
        {
            if (_decided.TryGetValue(store, out var known) || limit is null)
            {
                return known ?? store.JudgeSeen(Zero);
            }

            // A value that may still wait in a queue is lost only if the queue has had its time.
            var start = history.Now;
            var judged = await store.JudgeAsync(Zero, limit.Value, injector.Say, cancellation);
            return limit == TimeSpan.Zero || Stalls.Explain(start, history.Now) ? judged.Certain : judged;
        }
    }

    private StackEvidence Evidence(TimeSpan end, bool isPartial)
    {
        // An image can declare volumes that the compose file does not show.
        var tasks = stack.Journal.Known(Zero);
        var volumes = tasks
            .SelectMany(task => task.Data, (task, data) => (task.Service, data.Path))
            .ToLookup(volume => volume.Service, volume => volume.Path);
        var services = stack.Watch.Services.Select(service => service with { Data = [.. service.Data.Union(volumes[service.Name])] });
        return new StackEvidence(
            [.. services],
            [.. stack.Probes.Select(probe => new ProbeHistory(probe.Spec, probe.Answered(baseline, Zero)))],
            end
        )
        {
            Late = machine.Late,
            Stalls = Stalls,
            IsPartial = isPartial,
            HasWorkloads = stack.Stores.Count > 0,
            HasTests = stack.Tests is not null,
            Tasks = tasks,
            Calls = stack.Calls.Graph,
            Used = [.. stack.Stores.SelectMany(store => store.Spec.Hosts)],
        };
    }

    private IEnumerable<Finding> Findings(StackEvidence seen, Dictionary<StoreWorkload, Judgement> data, TimeSpan since)
    {
        var asked = new AskedFaults(stack.Shell.Cluster.Lab).Read(seen.Services, Zero);
        var evidence = new Evidence { Stack = seen, Faults = [.. injector.Events, .. asked] };
        Finding?[] findings =
        [
            .. data.Values.Select(judged => WithOnset(judged, evidence.Faults)),
            .. stack.Stores.Select(store => Writes(store, seen, evidence.Faults, since)),
            .. seen.Probes.Select((_, i) => new ProbeAnswered(i).Check(evidence)),
            .. from probe in stack.Probes where probe.Doubt is not null select Finding.Unknown(probe.Spec.Name, probe.Doubt!),
            ContainerEnds.Check(seen, evidence.Faults, stack.MayExit),
            seen.Services.Any(service => service.Data.Count > 0) ? new VolumesKept().Check(evidence) : null,
        ];
        return findings.OfType<Finding>();
    }

    private Finding Writes(StoreWorkload store, StackEvidence seen, IReadOnlyList<FaultEvent> faults, TimeSpan since)
    {
        var operations = store.Operations(Zero);
        var asked = store.Spec.Hosts.Select(address => seen.ServiceAt(address.Host, address.Port)).OfType<string>().Distinct().ToList();
        var writes = WriteGap.Of(operations, seen.End, since).Judge(store.Spec.Name, store.Spec.LongestGap, seen.Stalls);
        return writes with
        {
            Details = [.. writes.Details.Concat(HangingRequests.Describe(operations, asked, faults)).Take(Finding.MaxDetails)],
        };
    }
}
