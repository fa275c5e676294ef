using System.Security.Cryptography;
using System.Text;
using Swarm.Chaos.Access;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Timeline;

namespace Swarm.Chaos.Running;

/// <summary>The phases of a run on a lab that is ready. An interrupted run reports what it has.</summary>
internal sealed class LabRun(Scenario scenario, long seed, RunOptions options, ClusterAccess cluster, IReadOnlyList<PlannedFault> plan)
{
    /// <inheritdoc cref="ShardPart.Images"/>
    public IReadOnlyDictionary<string, string>? Images { get; set; }

    public async Task<RunReport> TestClusterAsync(CancellationToken cancellation)
    {
        var history = ClusterTest.Clock(scenario, cluster.Time);
        var injector = new Injector(scenario, cluster, history, null, options.Say);
        var test = new ClusterTest(scenario, seed, cluster, history, options.Say);
        try
        {
            await test.RunAsync(() => injector.RunAsync(plan, cancellation), cancellation);
            await test.JudgeAsync(injector.Events, cancellation);
        }
        catch (OperationCanceledException) when (options.Interrupted is { } keep)
        {
            keep(Report(history, injector, test, [.. test.Findings, RunReport.Interrupted]).WithFigures());
            throw;
        }

        return Report(history, injector, test, [.. test.Findings, FaultsHappened.Check(injector.Events)]).WithFigures();
    }

    /// <exception cref="RunException">The application does not work without a fault.</exception>
    public async Task<RunReport> TestApplicationAsync(StackTest stack, CancellationToken cancellation)
    {
        var start = cluster.Time.GetUtcNow();
        try
        {
            return await JudgeApplicationAsync(stack, cancellation);
        }
        catch (RunException e)
        {
            List<string> lines = [e.Message];
            if (!e.IsCertain && MachineWatch.IsBusy(cluster.Time))
            {
                lines.Add(new Stalls([]).Doubt);
            }

            if (options.Logs is { } logs)
            {
                lines.Add("logs: " + ReportFiles.WriteLog(logs, Chronicle.Of(await stack.Journal.FinishAsync(start, cancellation))));
            }

            throw new RunException(string.Join("\n  ", lines), e);
        }
    }

    private async Task<RunReport> JudgeApplicationAsync(StackTest stack, CancellationToken cancellation)
    {
        options.Say("waiting until the stack works");
        await stack.StartAsync(cancellation);
        await using var clients = new BackgroundWork(stop => stack.RunAsync(seed, stop, cancellation), cancellation);
        options.Say("taking the baseline");
        await Task.Delay(stack.Stores.Select(store => store.Spec.Model.FirstRound).DefaultIfEmpty().Max(), cluster.Time, cancellation);
        var recovery = stack.NewRecovery(scenario.Steady);
        var baseline = await recovery.TakeBaselineAsync(scenario.Stack!.Start, cancellation);
        await stack.Calls.EndBaselineAsync(baseline, cancellation);

        var history = ClusterTest.Clock(scenario, cluster.Time);
        var usual = stack.Journal.Known(history.StartedAt).SelectMany(run => run.Log).ToList();
        var machine = new MachineWatch(history, () => stack.Journal.Alive, cluster.Time);
        await using var measuring = new BackgroundWork(machine.RunAsync, cancellation);
        var injector = new Injector(scenario, cluster, history, stack, options.Say);
        var test = new ClusterTest(scenario, seed, cluster, history, options.Say);
        var judge = new StackJudge(stack, history, injector, machine, baseline);
        var verdicts = new CycleJudge(scenario, stack, injector, judge, history);
        var cycles = new FaultCycles(scenario, stack, recovery, injector, verdicts, history);
        judge.MissingRequests().ToList().ForEach(gap => options.Say($"will not be tested: {gap}"));
        TimeSpan? end = null;
        try
        {
            await test.RunAsync(() => cycles.RunAsync(plan, cancellation), cancellation);
            await cycles.FinishAsync(cancellation);
            end = history.Now;
            injector.Say("waiting for pending requests, and checking the whole run");
            await clients.StopAsync();
            var invariants = await judge.FinishAsync(verdicts.IsUnrecovered ? TimeSpan.Zero : scenario.Converge, cancellation);
            await test.JudgeAsync(injector.Events, cancellation);
            var happened = FaultsHappened.Check(injector.Events, hasStack: true, isShard: scenario.Choice.Shard is not null);
            Finding[] ofFaults = verdicts is { IsFinal: true, Results: [] } ? [] : [happened];
            return Complete([.. invariants, .. OfCluster(test), .. ofFaults]);
        }
        catch (Exception) when (cancellation.IsCancellationRequested && options.Interrupted is { } keep)
        {
            keep(Complete([RunReport.Interrupted]));
            throw;
        }

        RunReport Complete(IEnumerable<Finding> more)
        {
            var left = plan.ExceptBy(injector.Events.Select(fault => fault.Number).Concat(cycles.Needless), fault => fault.Number).Count();
            var part = Part(injector);
            var report = Report(history, injector, test, [.. verdicts.Findings(), .. more]) with
            {
                Cycles = [.. verdicts.Results],
                Untested = [.. FaultsLeftOut(left, cycles.Needless, part)],
                Excused = [.. verdicts.Excused],
                Part = part,
            };
            report = judge.AddTo(report, end ?? history.Now, isPartial: left > 0 || end is null).WithFigures();

            // A timeline leaves no time to read the stores, so the verdicts of its cycles are provisional.
            report = scenario.HasCycles ? report.WithWorstCycles() : report;
            var isUnproven = left > 0 && report.Verdict == Verdict.Held;
            report = WithRepeat(isUnproven ? report with { Findings = [.. report.Findings, RunReport.Stopped] } : report);
            var requests = stack.Stores.ToDictionary(store => store.Spec.Name, store => store.Spec.Writer);
            return report with { Headline = Headline.Of(report, new Background(stack.Calls.History, usual, requests)) };
        }
    }

    /// <summary>The faults up to the first damage have caused it in a new lab: that of this run.</summary>
    private RunReport WithRepeat(RunReport report)
    {
        if (!scenario.HasCycles || report.FirstDamaged is not { } first)
        {
            return report;
        }

        var command = Command(scenario.Choice with { Only = RepeatCheck.Happened(report, first.Damage!), Shard = null });
        return report with
        {
            Cycles = [.. report.Cycles.Select(cycle => ReferenceEquals(cycle, first) ? cycle with { Command = command } : cycle)],
        };
    }

    private ShardPart? Part(Injector injector)
    {
        if (scenario.Choice.Shard is not { } shard)
        {
            return null;
        }

        var (whole, stack) = (scenario.Choice with { Shard = null }, scenario.Stack!);
        string[] lines =
        [
            .. FaultPlan.Draw(scenario with { Choice = whole }, seed).Select(fault => $"{fault}"),
            .. stack.Probes.Select(probe => probe.Name),
            .. stack.Stores.Select(store => store.Name),
            .. stack.Content.Services.Select(service => service.Spec.TaskTemplate!.ContainerSpec!.Image!),
            .. stack.Content.Configs.Select(config => Convert.ToBase64String(config.Content ?? [])),
            .. stack.MayExit,
            $"{stack.Tests?.Command} {scenario.Converge} {scenario.Steady}",
        ];
        return new ShardPart(shard, Command(whole))
        {
            Plan = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', lines)))),
            Images = Images,
            HasHit = FaultsHappened.Check(injector.Events, hasStack: true).Verdict == Verdict.Held,
        };
    }

    /// <summary>Verdicts on the cluster would be read as the application's. Unless they were asked for, they only cast doubt.</summary>
    private IEnumerable<Finding> OfCluster(ClusterTest test)
    {
        var findings = test.Findings.Select(finding => finding with { Summary = $"{finding.Summary} (this is about Swarm itself)" });
        if (scenario.Workloads.Count > 0 || scenario.Cluster.HasTinyThresholds)
        {
            return findings;
        }

        return findings.Where(finding => finding.Verdict != Verdict.Held).Select(finding => finding with { Verdict = Verdict.Unknown });
    }

    private IEnumerable<string> FaultsLeftOut(int unreached, IReadOnlyList<int> needless, ShardPart? part)
    {
        if (unreached > 0)
        {
            yield return $"the last {unreached} of {plan.Count} faults (the run stopped)";
        }

        if (needless.Count > 0)
        {
            yield return $"fault {string.Join(", ", needless)} (no such call was seen)";
        }

        if (scenario.Choice.Only is [_, ..] only && FaultPlan.Draw(scenario with { Choice = FaultChoice.All }, seed).Count > only.Count)
        {
            yield return $"all faults but {string.Join(", ", only)} (--only)";
        }

        if (part is { Shard.Count: > 1 })
        {
            yield return part.Others;
        }
    }

    private string Command(FaultChoice choice)
    {
        string?[] flags = [options.Offline ? "--offline" : null, options.Internet ? "--internet" : null];
        return (options.Repeat ?? RepeatCommand.OfRun(options.ScenarioPath, flags.OfType<string>())).For(seed, choice);
    }

    private RunReport Report(HistoryRecorder history, Injector injector, ClusterTest test, IReadOnlyList<Finding> findings) =>
        new()
        {
            Scenario = scenario.Name,
            Story = scenario.Story,
            Seed = seed,
            Command = Command(scenario.Choice),
            StartedAt = history.StartedAt,
            FaultsFrom = test.FaultsFrom,
            FaultsTo = test.FaultsTo ?? history.Now,
            WholeAt = test.WholeAt ?? history.Now,
            End = history.Now,
            Findings = findings,
            Faults = injector.Events,
            Leaders = test.Leaders,
            Writes = CallFigures.Of([]),
            Reads = CallFigures.Of([]),
            LongestWriteGap = CallFigures.LongestGap(history.Operations(), test.WholeAt ?? history.Now),
            Operations = history.Operations(),
        };
}
