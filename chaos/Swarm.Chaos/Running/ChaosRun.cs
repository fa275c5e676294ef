using Swarm.Chaos.Access;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Faults;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Stacks;
using Swarm.Chaos.Timeline;
using Swarm.Chaos.Workloads;
using Swarm.Chaos.Workloads.Networks;
using Swarm.Lab;
using LabApi = Swarm.Lab.Lab;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Chaos.Running;

/// <summary>
/// Runs a scenario with a seed: starts the lab and the clients, injects the faults, repairs the cluster, waits for
/// convergence and evaluates the result.
/// </summary>
public sealed class ChaosRun(Scenario scenario, long seed, RunOptions options, TimeProvider time)
{
    /// <summary>The time limit for the first write after convergence.</summary>
    private static readonly TimeSpan WriteLimit = TimeSpan.FromSeconds(15);

    /// <summary>The time for which clients run undisturbed before the first fault and after the last, as a baseline.</summary>
    private static readonly TimeSpan QuietPeriod = TimeSpan.FromSeconds(1);

    /// <exception cref="RunException">The run could not be completed, so there is no verdict.</exception>
    /// <exception cref="MissingSupportException">
    /// This machine lacks something that the scenario needs, whatever the seed.
    /// </exception>
    public async Task<RunReport> RunAsync(CancellationToken cancellation)
    {
        var plan = FaultPlan.Draw(scenario, seed);
        if (Needs(fault => fault.NeedsDelays))
        {
            LabApi.RequireDelays();
        }

        foreach (var fault in scenario.Faults.Select(FaultCatalog.Of).OfType<TaskFault>())
        {
            fault.RequireSupport();
        }

        var images = scenario.Stack is { } stack
            ? new ImageSupply(stack.Content, stack.Images, options.Images) { Say = options.Say }
            : null;
        if (images is not null)
        {
            await images.CheckAsync(cancellation);
            if (options.Offline)
            {
                await images.CheckOfflineAsync(options.Host, cancellation);
            }
        }

        LabApi lab;
        try
        {
            lab = await LabApi.UpAsync(options.Host, LabOptions(images), static _ => { }, cancellation);
        }
        catch (Exception e)
            when (e is (LabException and not MissingSupportException) or TimeoutException
                || (ClusterAccess.IsNoAnswer(e) && !cancellation.IsCancellationRequested)
            )
        {
            throw new RunException($"cannot start the lab: {e.Message}", e);
        }

        var presence = new LabPresence(lab, time);
        try
        {
            using var cluster = new ClusterAccess(lab, time, ClientNode);
            return await presence.GuardAsync(
                async token =>
                {
                    if (images is not null)
                    {
                        await images.LoadAsync(cluster, [.. cluster.Nodes], token);
                    }

                    if (Needs(fault => fault.NeedsSlowDisks))
                    {
                        await lab.ThrottleDiskAsync(cluster.Managers[0], null, token); // refused if the kernel cannot do it
                    }

                    return await RunOnLabAsync(cluster, plan, token);
                },
                cancellation
            );
        }
        finally
        {
            if (presence.IsThere)
            {
                await TearDownAsync(lab);
            }
        }
    }

    private async Task<RunReport> RunOnLabAsync(ClusterAccess cluster, IReadOnlyList<PlannedFault> plan, CancellationToken cancellation)
    {
        using var stack = scenario.Stack is { } spec
            ? await StackTest.StartAsync(spec, cluster, ClientNode!, options.Say, cancellation)
            : null;
        var history = new HistoryRecorder(time, lead: QuietPeriod);
        IReadOnlyList<IWorkload> workloads = [.. scenario.Workloads.Select(w => CreateWorkload(w, cluster, history))];
        var setUp = 0;
        foreach (var workload in workloads)
        {
            await workload.SetUpAsync(Session(cluster, history, setUp--), cancellation);
        }

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var watch = new LeaderWatch(cluster, history);
        var watching = watch.RunAsync(stop.Token);
        var number = 1;
        var clients = workloads
            .SelectMany(w => Enumerable.Range(0, w.Clients).Select(_ => ClientAsync(w, Session(cluster, history, number++), stop.Token)))
            .ToList();
        var machine = new MachineWatch(time);
        var probing = stack is null ? Task.CompletedTask : Task.WhenAll(stack.RunAsync(history, stop.Token), machine.RunAsync(stop.Token));
        var injector = new Injector(cluster, history, stack?.Watch, options.Say);
        var findings = new List<Finding>();
        TimeSpan faultsFrom,
            faultsTo,
            recoveredAt;
        try
        {
            var quiet = workloads.Count > 0 ? QuietPeriod : -history.Now;
            await Task.Delay(quiet > TimeSpan.Zero ? quiet : TimeSpan.Zero, time, cancellation);

            faultsFrom = history.Now;
            await injector.RunAsync(plan, scenario.Duration, cancellation);
            await ClusterRepair.MendAsync(cluster, options.Say, cancellation);
            faultsTo = history.Now;
            var convergence = new Convergence(cluster, history);
            findings.Add(await convergence.WaitAsync(scenario.Converge, cancellation));
            recoveredAt = history.Now;
            options.Say($"{recoveredAt.TotalSeconds, 7:0.00} s  {findings[0].Property}: {findings[0].Verdict}, {findings[0].Summary}");
            if (workloads.Count > 0)
            {
                findings.Add(await convergence.WaitWritesAsync(recoveredAt, WriteLimit, cancellation));
            }

            if (stack is not null)
            {
                findings.Add(await stack.WaitRecoveredAsync(scenario.Converge, cancellation));
            }

            await Task.Delay(QuietPeriod, time, cancellation);
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll([watching, probing, .. clients]);
        }

        var evidence = new Evidence();
        foreach (var workload in workloads)
        {
            evidence = await workload.FinishAsync(evidence, cancellation);
        }

        if (stack is not null)
        {
            evidence = evidence with { Stack = stack.Evidence(history.Now) with { Late = machine.Late } };
            findings.AddRange(await stack.CheckInvariantAsync(cancellation) is { } invariant ? [invariant] : []);
        }

        var logs = cluster.Managers.SelectMany(m => LeaderLog.Claims(m, ReadLines(cluster.Lab.Paths(m).Log), history.StartedAt));
        evidence = evidence with
        {
            Operations = history.Operations(),
            Faults = injector.Events,
            LeaderClaims = [.. logs.Concat(watch.Claims).OrderBy(c => c.At)],
            Replicas = await ReplicaComparison.LookAsync(cluster, cancellation),
        };
        IReadOnlyList<IChecker> checkers =
        [
            .. stack?.Checkers ?? [],
            .. workloads.SelectMany(w => w.Checkers),
            new OneLeaderPerTerm(),
            new ReplicasEqual(cluster.Managers.Count),
        ];
        findings.AddRange(checkers.Select(c => c.Check(evidence)));
        if (stack is not null)
        {
            findings.Add(machine.Judge(isAllWell: findings.All(f => f.Verdict == Verdict.Held)));
        }

        findings.Add(FaultsHappened.Check(injector.Events, hasStack: stack is not null));
        return new RunReport
        {
            Scenario = scenario.Name,
            Story = scenario.Story,
            Seed = seed,
            Command = RepeatCommand.Of(options.ScenarioPath, seed, options.Internet ? ["--internet"] : []),
            StartedAt = history.StartedAt,
            FaultsFrom = faultsFrom,
            FaultsTo = faultsTo,
            WholeAt = recoveredAt,
            End = history.Now,
            Findings = findings,
            Faults = injector.Events,
            Untested = evidence.Stack is { } tested ? Coverage.Untested(tested, injector.Events) : [],
            // Skip claims from logs of nodes whose clock was off.
            Leaders =
            [
                .. evidence
                    .LeaderClaims.Where(claim => claim.At >= -QuietPeriod && claim.At <= history.Now)
                    .Select(claim => claim with { Until = watch.LastSeen(claim) }),
            ],
            Probes = [.. (evidence.Stack?.Probes ?? []).Select(probe => ProbeFigures.Of(probe, evidence.Stack!.End))],
            Writes = CallFigures.Of(evidence.Operations.Where(o => o.IsWrite)),
            Reads = CallFigures.Of(evidence.Operations.Where(o => !o.IsWrite)),
            LongestWriteGap = CallFigures.LongestGap(evidence.Operations, recoveredAt),
            Operations = evidence.Operations,
        };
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

    private ClientSession Session(ClusterAccess cluster, HistoryRecorder history, int number) =>
        new(cluster, history, number, SeededRandom.For(seed, $"client {number}"));

    private static IWorkload CreateWorkload(WorkloadSpec spec, ClusterAccess cluster, HistoryRecorder history) =>
        spec.Kind switch
        {
            WorkloadKind.Register => new RegisterWorkload(spec, cluster),
            WorkloadKind.Set => new SetWorkload(spec, cluster),
            WorkloadKind.Services => new ServicesWorkload(spec, cluster),
            WorkloadKind.Networks => new NetworksWorkload(spec, cluster, history),
            _ => throw new InvalidOperationException($"unknown workload '{spec.Kind}'"),
        };

    /// <summary>The last worker of a lab with an application. It runs only the client that probes the application.</summary>
    private string? ClientNode => scenario.Stack is null ? null : $"w{scenario.Cluster.Workers + 1}";

    private LabOptions LabOptions(ImageSupply? images) =>
        new()
        {
            Name = options.Lab,
            Managers = scenario.Cluster.Managers,
            Workers = scenario.Cluster.Workers + (ClientNode is null ? 0 : 1),
            Binary = options.Binary,
            Busybox = Membership.Busybox,
            DiskBytes = scenario.Cluster.DiskBytes,
            Clocks = Needs(fault => fault.NeedsClocks),
            // A lab without pulls needs no image process, which an older binary cannot start.
            Offline = options.Offline || !(images?.HasWork == true || options.Internet || options.Keep),
            Internet = options.Internet,
        };

    private bool Needs(Func<IFault, bool> what) => scenario.Faults.Any(fault => what(FaultCatalog.Of(fault)));

    private async Task TearDownAsync(LabApi lab)
    {
        if (options.Logs is { } folder)
        {
            Directory.CreateDirectory(folder);
            foreach (var node in lab.Record.Nodes.Where(n => File.Exists(lab.Paths(n.Name).Log)))
            {
                await File.WriteAllLinesAsync(Path.Combine(folder, node.Name + ".log"), ReadLines(lab.Paths(node.Name).Log));
            }
        }

        if (!options.Keep)
        {
            // Not cancelled, so that an interrupted run also removes its lab.
            try
            {
                await LabApi.DownAsync(options.Host, lab.Name, CancellationToken.None);
            }
            catch (LabException e)
            {
                // The verdict is still valid. The next run with this lab name reports the leftover lab.
                options.Say($"cannot remove lab {lab.Name}: {e.Message}");
            }
        }
    }

    /// <summary>Reads a log file that the daemon may still be writing to.</summary>
    private static List<string> ReadLines(string path)
    {
        using var file = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
        var lines = new List<string>();
        while (file.ReadLine() is { } line)
        {
            lines.Add(line);
        }

        return lines;
    }
}
