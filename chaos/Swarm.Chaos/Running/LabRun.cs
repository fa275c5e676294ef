using Swarm.Chaos.Access;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Timeline;
using Swarm.Chaos.Workloads;
using Swarm.Chaos.Workloads.Networks;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Chaos.Running;

/// <summary>The phases of a run on a lab that is ready: clients, faults, recovery and verdicts.</summary>
/// <param name="stack">The application under test, if there is one.</param>
internal sealed class LabRun(Scenario scenario, long seed, RunOptions options, ClusterAccess cluster, StackTest? stack)
{
    /// <summary>The time limit for the first write after convergence.</summary>
    private static readonly TimeSpan WriteLimit = TimeSpan.FromSeconds(15);

    /// <summary>The time for which clients run undisturbed before the first fault and after the last, as a baseline.</summary>
    private static readonly TimeSpan QuietPeriod = TimeSpan.FromSeconds(1);

    private readonly List<Finding> _ofCluster = [];
    private readonly List<Finding> _ofApplication = [];

    public async Task<RunReport> RunAsync(IReadOnlyList<PlannedFault> plan, CancellationToken cancellation)
    {
        if (stack is not null)
        {
            await stack.StartAsync(options.Logs, cancellation);
        }

        var history = new HistoryRecorder(cluster.Time, lead: QuietPeriod);
        var injector = new Injector(scenario, cluster, history, stack, options.Say);
        try
        {
            return await RunAsync(plan, history, injector, cancellation);
        }
        catch (OperationCanceledException) when (options.Interrupted is { } keep)
        {
            var report = RunReport.Unfinished(scenario.Name, seed, options.ScenarioPath, RunReport.Interruption, history.StartedAt) with
            {
                Story = scenario.Story,
                FaultsTo = history.Now,
                WholeAt = history.Now,
                End = history.Now,
                Faults = injector.Events,
                Operations = history.Operations(),
            };
            keep((stack?.AddEvidence(report) ?? report).WithFigures());
            throw;
        }
    }

    private async Task<RunReport> RunAsync(
        IReadOnlyList<PlannedFault> plan,
        HistoryRecorder history,
        Injector injector,
        CancellationToken cancellation
    )
    {
        IReadOnlyList<IWorkload> workloads = [.. scenario.Workloads.Select(w => CreateWorkload(w, history))];
        foreach (var (i, workload) in workloads.Index())
        {
            await workload.SetUpAsync(Session(history, -i), cancellation);
        }

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var (leaders, machine) = (new LeaderWatch(cluster, history), new MachineWatch(history, cluster.Time));
        var clients = workloads
            .SelectMany(w => Enumerable.Repeat(w, w.Clients))
            .Select((w, i) => ClientAsync(w, Session(history, i + 1), stop.Token));
        List<Task> running = [leaders.RunAsync(stop.Token), .. clients];
        if (stack is not null)
        {
            running.AddRange(stack.RunAsync(history, seed, stop.Token), machine.RunAsync(stop.Token));
        }

        Phases phases;
        try
        {
            phases = await BreakAndRepairAsync(injector, plan, history, machine, cancellation);
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(running);
        }

        StackResult? application = null;
        if (stack is not null)
        {
            // A store that has not recovered has had its time.
            var patience = _ofApplication.TrueForAll(finding => finding.Verdict != Verdict.Violated) ? scenario.Converge : TimeSpan.Zero;
            application = await stack.FinishAsync(history, injector.Events, phases.End, machine, patience, cancellation);
            _ofApplication.InsertRange(0, application.Findings);
        }

        var evidence = await JudgeClusterAsync(workloads, history, injector.Events, leaders, cancellation);
        List<Operation> operations = [.. evidence.Operations.Concat(application?.Operations ?? []).OrderBy(o => o.Invoked)];
        return new RunReport
        {
            Scenario = scenario.Name,
            Story = scenario.Story,
            Seed = seed,
            Command = RepeatCommand.Of(options.ScenarioPath, seed, options.Internet ? ["--internet"] : []),
            StartedAt = history.StartedAt,
            FaultsFrom = phases.FaultsFrom,
            FaultsTo = phases.FaultsTo,
            WholeAt = phases.WholeAt,
            End = history.Now,
            Findings = [.. Findings(machine), FaultsHappened.Check(injector.Events, hasStack: stack is not null)],
            Faults = injector.Events,
            Untested = application is null ? [] : Coverage.Untested(application.Evidence, injector.Events),

            // Skip claims from logs of nodes whose clock was off.
            Leaders =
            [
                .. evidence
                    .LeaderClaims.Where(claim => claim.At >= -QuietPeriod && claim.At <= history.Now)
                    .Select(claim => claim with { Until = leaders.LastSeen(claim) }),
            ],
            Probes = [.. (application?.Evidence.Probes ?? []).Select(probe => ProbeFigures.Of(probe, phases.End))],
            Tasks = application?.Evidence.Tasks ?? [],
            Writes = CallFigures.Of(operations.Where(o => o.IsWrite)),
            Reads = CallFigures.Of(operations.Where(o => !o.IsWrite)),
            LongestWriteGap = (application?.Gaps ?? [])
                .Select(gap => gap.Length)
                .Append(CallFigures.LongestGap(evidence.Operations, stack is null ? phases.WholeAt : phases.End))
                .Max(),
            Operations = operations,
        };
    }

    private async Task<Phases> BreakAndRepairAsync(
        Injector injector,
        IReadOnlyList<PlannedFault> plan,
        HistoryRecorder history,
        MachineWatch machine,
        CancellationToken cancellation
    )
    {
        var quiet = scenario.Workloads.Count > 0 ? QuietPeriod : -history.Now;
        await Task.Delay(quiet > TimeSpan.Zero ? quiet : TimeSpan.Zero, cluster.Time, cancellation);
        var faultsFrom = history.Now;
        await injector.RunAsync(plan, cancellation);
        await ClusterRepair.MendAsync(cluster, options.Say, cancellation);
        var faultsTo = history.Now;

        var convergence = new Convergence(cluster, history);
        var whole = await convergence.WaitAsync(scenario.Converge, cancellation);
        var wholeAt = history.Now;
        _ofCluster.Add(whole);
        if (scenario.Workloads.Count > 0)
        {
            options.Say($"{wholeAt.TotalSeconds, 7:0.00} s  {whole.Property}: {whole.Verdict}, {whole.Summary}");
            _ofCluster.Add(await convergence.WaitWritesAsync(wholeAt, WriteLimit, cancellation));
        }

        if (stack is not null)
        {
            var recovery = await RecoverAsync(stack, injector.Unrecovered, cancellation);
            var lastFault = injector.Events.Where(fault => !fault.Skipped).Select(fault => fault.End).DefaultIfEmpty().Max();
            var isDoubtful = recovery.Verdict == Verdict.Violated && machine.Stalls.During(lastFault, history.Now) > scenario.Converge / 4;
            _ofApplication.Add(
                isDoubtful ? Finding.Unknown(recovery.Property, recovery.Summary, [Stalls.Doubt, .. recovery.Details]) : recovery
            );
        }

        await Task.Delay(QuietPeriod, cluster.Time, cancellation);
        return new Phases(faultsFrom, faultsTo, wholeAt, history.Now);
    }

    /// <param name="problems">What has already kept the application from recovering between two faults.</param>
    private async Task<Finding> RecoverAsync(StackTest application, IReadOnlyList<string> problems, CancellationToken cancellation)
    {
        const string property = "everything that should run does run";
        var start = cluster.Time.GetTimestamp();
        if (problems.Count == 0)
        {
            problems = await application.RecoverAsync(scenario.Converge, cancellation);
        }

        var took = cluster.Time.GetElapsedTime(start);
        return problems.Count == 0
            ? Finding.Held(property, $"{took.TotalSeconds:0.0} s after the cluster had recovered")
            : Finding.Violated(property, $"not within {scenario.Converge.TotalSeconds:0} s", problems);
    }

    private async Task<Evidence> JudgeClusterAsync(
        IReadOnlyList<IWorkload> workloads,
        HistoryRecorder history,
        IReadOnlyList<FaultEvent> faults,
        LeaderWatch leaders,
        CancellationToken cancellation
    )
    {
        var evidence = new Evidence();
        foreach (var workload in workloads)
        {
            evidence = await workload.FinishAsync(evidence, cancellation);
        }

        var logs = cluster.Managers.SelectMany(m => LeaderLog.Claims(m, LeaderLog.ReadLines(cluster.Lab.Paths(m).Log), history.StartedAt));
        evidence = evidence with
        {
            Operations = history.Operations(),
            Faults = faults,
            LeaderClaims = [.. logs.Concat(leaders.Claims).OrderBy(c => c.At)],
            Replicas = await ReplicaComparison.LookAsync(cluster, cancellation),
        };
        IReadOnlyList<IChecker> checkers =
        [
            .. workloads.SelectMany(w => w.Checkers),
            new OneLeaderPerTerm(),
            new ReplicasEqual(cluster.Managers.Count),
        ];
        _ofCluster.AddRange(checkers.Select(checker => checker.Check(evidence)));
        return evidence;
    }

    /// <summary>Verdicts on the cluster would be read as the application's, so they appear only if they fail or were asked for.</summary>
    private IEnumerable<Finding> Findings(MachineWatch machine)
    {
        if (stack is null)
        {
            return _ofCluster;
        }

        // A busy machine explains an outage, but never a loss of data.
        var onData = scenario.Stack!.Stores.Select(store => store.Name).Append(VolumesKept.Property);
        var isAllWell = _ofApplication
            .Concat(_ofCluster)
            .All(finding => finding.Verdict == Verdict.Held || onData.Contains(finding.Property));
        var others = _ofCluster
            .Select(finding => finding with { Summary = $"{finding.Summary} (this is about Swarm itself)" })
            .Append(machine.Judge(isAllWell));
        return _ofApplication.Concat(others.Where(finding => finding.Verdict != Verdict.Held || scenario.Workloads.Count > 0));
    }

    private static async Task ClientAsync(IWorkload workload, ClientSession session, CancellationToken stop)
    {
        try
        {
            await workload.RunAsync(session, stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Stopped as requested.
        }
    }

    private ClientSession Session(HistoryRecorder history, int number) =>
        new(cluster, history, number, SeededRandom.For(seed, $"client {number}"));

    private IWorkload CreateWorkload(WorkloadSpec spec, HistoryRecorder history) =>
        spec.Kind switch
        {
            WorkloadKind.Register => new RegisterWorkload(spec, cluster),
            WorkloadKind.Set => new SetWorkload(spec, cluster),
            WorkloadKind.Services => new ServicesWorkload(spec, cluster),
            WorkloadKind.Networks => new NetworksWorkload(spec, cluster, history),
            _ => throw new InvalidOperationException($"unknown workload '{spec.Kind}'"),
        };

    private sealed record Phases(TimeSpan FaultsFrom, TimeSpan FaultsTo, TimeSpan WholeAt, TimeSpan End);
}
