using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Stacks;
using Swarm.Chaos.Stores;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Chaos.Running;

/// <summary>The application under test in a lab: deployed, used during the faults, and judged in the end.</summary>
internal sealed class StackTest : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>The time limit for a command of the setup.</summary>
    private static readonly TimeSpan CommandLimit = TimeSpan.FromMinutes(2);

    private readonly StackSpec _spec;
    private readonly TimeProvider _time;
    private readonly TaskJournal _journal;
    private readonly Queue<CommandSpec> _setup;
    private readonly List<ProbeRun> _probes;
    private readonly List<Invariant> _invariants;
    private readonly List<StoreWorkload> _stores = [];

    public StackTest(StackSpec spec, StackShell shell)
    {
        (_spec, Shell, _time, _setup) = (spec, shell, shell.Cluster.Time, new Queue<CommandSpec>(spec.Setup));
        _journal = new TaskJournal(shell.Cluster, shell.Stack);
        _invariants = [.. spec.Invariants.Select(command => new Invariant(command, shell.RunAsync, _time))];
        _probes =
        [
            .. spec.Probes.Select(probe => new ProbeRun(
                probe,
                ProbeCatalog.Question(probe, shell.Network.ConnectAsync, shell.RunAsync),
                _time
            )),
        ];
    }

    public StackShell Shell { get; }
    public StackWatch Watch => Shell.Stack;
    public WriterWatch Writers => new(Shell, _stores);

    /// <summary>Waits until all tasks run, the setup is done, and every probe and workload has had a good answer.</summary>
    /// <param name="logs">The folder for the logs of a stack that fails, or <c>null</c>.</param>
    /// <exception cref="RunException">The stack does not become healthy.</exception>
    public async Task StartAsync(string? logs, CancellationToken cancellation)
    {
        var failures = new StartFailures(Shell.Cluster, Watch);
        var start = _time.GetTimestamp();
        if (await WaitAsync(_spec.Start, TryAsync, cancellation, failures.AreFinalAsync) is { Count: > 0 } problems)
        {
            var waited = _time.GetElapsedTime(start);
            List<string> lines = [.. problems, .. await failures.DescribeAsync(cancellation)];
            if (logs is not null)
            {
                var tasks = await _journal.FinishAsync(_time.GetUtcNow() - waited, cancellation);
                lines.Add("logs: " + ReportFiles.WriteLog(logs, Chronicle.Of(tasks)));
            }

            throw new RunException(
                $"the stack is not healthy after {waited.TotalSeconds:0} s, before any fault:\n  " + string.Join("\n  ", lines)
            );
        }

        foreach (var invariant in _invariants)
        {
            await invariant.TryAsync(cancellation);
        }

        await Watch.ReadAddressesAsync(cancellation);
        await _journal.LookAsync(cancellation);
        await StackDisks.FlushAsync(Shell.Cluster, cancellation);
    }

    /// <summary>Follows the tasks, and runs all probes and workloads until cancelled.</summary>
    public Task RunAsync(HistoryRecorder history, long seed, CancellationToken stop) =>
        Task.WhenAll([
            Watch.RunAsync(stop),
            _journal.RunAsync(stop),
            .. _probes.Select(probe => probe.RunAsync(history, stop)),
            .. _stores.Select(store => store.RunAsync(seed, stop)),
        ]);

    /// <summary>Waits until all tasks run, every probe is answered and every store takes writes. Returns what is missing.</summary>
    public Task<IReadOnlyList<string>> RecoverAsync(TimeSpan limit, CancellationToken cancellation)
    {
        var since = _time.GetUtcNow();
        return WaitAsync(
            limit,
            async token =>
                [
                    .. await EndedAsync(token),
                    .. _probes.Where(probe => probe.Problem is not null).Select(probe => $"{probe.Spec.Name}: {probe.Problem}"),
                    .. _stores.Select(store => store.Unwritten(since)).OfType<string>(),
                ],
            cancellation
        );
    }

    /// <summary>Judges the application once its clients have stopped.</summary>
    /// <param name="end">When they stopped.</param>
    /// <param name="limit">The time for which the members of a store may still catch up.</param>
    public async Task<StackResult> FinishAsync(
        HistoryRecorder history,
        IReadOnlyList<FaultEvent> faults,
        TimeSpan end,
        MachineWatch machine,
        TimeSpan limit,
        CancellationToken cancellation
    )
    {
        var stores = await Task.WhenAll(_stores.Select(store => store.FinishAsync(history.StartedAt, limit, cancellation)));
        List<Finding> findings = [.. stores.Select(store => WithOnset(store.Finding, store.Operations, faults))];
        foreach (var invariant in _invariants)
        {
            findings.Add(await invariant.CheckAsync(cancellation));
        }

        var tasks = await _journal.FinishAsync(history.StartedAt, cancellation);

        // An image can declare volumes that the compose file does not show.
        var volumes = tasks.SelectMany(task => task.Data, (task, data) => (task.Service, data.Path)).ToLookup(v => v.Service, v => v.Path);
        var services = Watch.Services.Select(service => service with { Data = [.. service.Data.Union(volumes[service.Name])] });
        var seen = new StackEvidence([.. services], [.. _probes.Select(p => new ProbeHistory(p.Spec, p.Samples))], end)
        {
            Late = machine.Late,
            Stalls = machine.Stalls,
            HasWorkloads = _stores.Count > 0,
            Tasks = tasks,
            Used = [.. _spec.Stores.SelectMany(store => store.Hosts)],
        };
        var evidence = new Evidence { Stack = seen, Faults = faults };
        var gaps = Array.ConvertAll(stores, store => WriteGap.Of(store.Operations, end));
        foreach (var (store, result, gap) in _spec.Stores.Zip(stores, gaps))
        {
            var asked = store.Hosts.Select(address => seen.ServiceAt(address.Host, address.Port)).OfType<string>().Distinct().ToList();
            var writes = gap.Judge(store.Name, store.LongestGap, seen.Stalls);
            var details = writes.Details.Concat(HangingRequests.Describe(result.Operations, asked, faults));
            findings.Add(writes with { Details = [.. details.Take(Finding.MaxDetails)] });
        }

        findings.AddRange(_probes.Select((_, i) => new ProbeAnswered(i).Check(evidence)));
        if (ContainerEnds.Check(seen, faults) is { } ends)
        {
            findings.Add(ends);
        }

        if (seen.Services.Any(service => service.Data.Count > 0))
        {
            findings.Add(new VolumesKept().Check(evidence));
        }

        return new StackResult(seen, findings, [.. stores.SelectMany(store => store.Operations)], gaps);
    }

    /// <summary>Adds the operations and containers so far to the report of a run that was interrupted.</summary>
    public RunReport AddEvidence(RunReport report) =>
        report with
        {
            Operations =
            [
                .. report.Operations.Concat(_stores.SelectMany(store => store.Operations(report.StartedAt))).OrderBy(call => call.Invoked),
            ],
            Tasks = _journal.Known(report.StartedAt),
            Probes = [.. _probes.Select(probe => ProbeFigures.Of(new ProbeHistory(probe.Spec, probe.Samples), report.End))],
        };

    public void Dispose()
    {
        _probes.ForEach(probe => probe.Dispose());
        _stores.ForEach(store => store.Dispose());
        Shell.Network.Dispose();
    }

    /// <summary>Says so if a read was already wrong before the first fault. A write can be lost long after its answer.</summary>
    private static Finding WithOnset(Finding finding, IReadOnlyList<Operation> operations, IReadOnlyList<FaultEvent> faults)
    {
        var first = operations.FirstOrDefault(operation => operation is { Anomaly: not null, IsWrite: false });
        if (first is null || faults.Any(fault => fault.Start <= first.Completed))
        {
            return finding;
        }

        return finding with
        {
            Summary = finding.Summary + "; this began before the first fault",
        };
    }

    /// <summary>A task without a health check runs before its program listens, so the next call repeats a step that fails.</summary>
    private async Task<IReadOnlyList<string>> TryAsync(CancellationToken cancellation)
    {
        for (; _setup.TryPeek(out var command); _setup.Dequeue())
        {
            try
            {
                await Shell.OutputAsync(command, CommandLimit, cancellation);
            }
            catch (IOException e)
            {
                return [$"setup {command}: {e.Message}"];
            }
        }

        _stores.AddRange(
            _spec.Stores.Skip(_stores.Count).Select(store => new StoreWorkload(store, [.. ClientPlace.All(store, Shell)], _time))
        );
        var trials = await Task.WhenAll(_stores.Select(store => store.TryAsync(cancellation)));
        var answers = await Task.WhenAll(_probes.Select(async p => (p.Spec, Problem: await p.TryAsync(cancellation))));
        return
        [
            .. trials.SelectMany(problems => problems),
            .. answers.Where(a => a.Problem is not null).Select(a => $"{a.Spec.Name}: {a.Problem}"),
        ];
    }

    /// <summary>Names the containers that a fault has ended, but that the managers still take for running.</summary>
    private async Task<IReadOnlyList<string>> EndedAsync(CancellationToken cancellation)
    {
        try
        {
            var containers = await Task.WhenAll(
                Watch.Tasks.Where(task => task.IsRunning).Select(task => TaskContainer.InspectAsync(Shell.Cluster, task, cancellation))
            );
            return [.. containers.Where(container => !container.IsAlive).Select(container => $"{container.Task} has ended")];
        }
        catch (IOException e)
        {
            return [e.Message];
        }
    }

    /// <summary>Waits until the stack is complete and <paramref name="ask"/> finds no problem. Returns those at the time limit.</summary>
    /// <param name="isFinal">Whether an incomplete stack is not worth to wait any longer.</param>
    private async Task<IReadOnlyList<string>> WaitAsync(
        TimeSpan limit,
        Func<CancellationToken, Task<IReadOnlyList<string>>> ask,
        CancellationToken cancellation,
        Func<CancellationToken, Task<bool>>? isFinal = null
    )
    {
        var start = _time.GetTimestamp();
        while (true)
        {
            var isAnswered = await Watch.LookAsync(cancellation);
            var problems = isAnswered ? Watch.Missing() : ["no manager responds"];
            if (problems.Count == 0)
            {
                problems = await ask(cancellation);
            }
            else if (isFinal is not null && await isFinal(cancellation))
            {
                return problems;
            }

            if (problems.Count == 0 || _time.GetElapsedTime(start) > limit)
            {
                return problems;
            }

            await Task.Delay(PollInterval, _time, cancellation);
        }
    }
}

/// <param name="Operations">Those of the workloads for stores.</param>
internal sealed record StackResult(
    StackEvidence Evidence,
    IReadOnlyList<Finding> Findings,
    IReadOnlyList<Operation> Operations,
    IReadOnlyList<WriteGap> Gaps
);
