using Swarm.Chaos.Access;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Workloads;
using Swarm.Chaos.Workloads.Networks;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Chaos.Running;

/// <summary>The cluster itself under test: the clients of its store, its repair after the faults, and the verdicts on it.</summary>
internal sealed class ClusterTest(Scenario scenario, long seed, ClusterAccess cluster, HistoryRecorder history, Action<string> say)
{
    /// <summary>The time for which its clients run undisturbed before the first fault and after the last.</summary>
    private static readonly TimeSpan QuietPeriod = TimeSpan.FromSeconds(1);

    /// <summary>The time limit for the first write after convergence.</summary>
    private static readonly TimeSpan WriteLimit = TimeSpan.FromSeconds(15);

    private readonly List<IWorkload> _workloads = [.. scenario.Workloads.Select(spec => CreateWorkload(spec, cluster, history))];
    private readonly LeaderWatch _leaders = new(cluster, history);
    private readonly List<Finding> _findings = [];

    public IReadOnlyList<Finding> Findings => _findings;
    public IReadOnlyList<LeaderClaim> Leaders { get; private set; } = [];
    public TimeSpan FaultsFrom { get; private set; }
    public TimeSpan? FaultsTo { get; private set; }
    public TimeSpan? WholeAt { get; private set; }

    /// <summary>Returns a clock that shows zero when the first fault may happen.</summary>
    public static HistoryRecorder Clock(Scenario scenario, TimeProvider time) => new(time, Quiet(scenario));

    /// <summary>Runs the clients during the faults, and until the cluster is repaired and has converged.</summary>
    public async Task RunAsync(Func<Task> faults, CancellationToken cancellation)
    {
        foreach (var (i, workload) in _workloads.Index())
        {
            await workload.SetUpAsync(Session(-i), cancellation);
        }

        var clients = _workloads.SelectMany(workload => Enumerable.Repeat(workload, workload.Clients));
        await using var running = new BackgroundWork(
            stop =>
                Task.WhenAll([_leaders.RunAsync(stop), .. clients.Select((workload, i) => ClientAsync(workload, Session(i + 1), stop))]),
            cancellation
        );
        await Task.Delay(Quiet(scenario), cluster.Time, cancellation);
        FaultsFrom = history.Now;
        await faults();
        await RepairAsync(cancellation);
        await Task.Delay(Quiet(scenario), cluster.Time, cancellation);
    }

    public async Task JudgeAsync(IReadOnlyList<FaultEvent> faults, CancellationToken cancellation)
    {
        var evidence = new Evidence();
        foreach (var workload in _workloads)
        {
            evidence = await workload.FinishAsync(evidence, cancellation);
        }

        var logs = cluster.Managers.SelectMany(manager =>
            LeaderLog.Claims(manager, LeaderLog.ReadLines(cluster.Lab.Paths(manager).Log), history.StartedAt)
        );
        evidence = evidence with
        {
            Operations = history.Operations(),
            Faults = faults,
            LeaderClaims = [.. logs.Concat(_leaders.Claims).OrderBy(claim => claim.At)],
            Replicas = await ReplicaComparison.LookAsync(cluster, cancellation),
        };
        IChecker[] checkers =
        [
            .. _workloads.SelectMany(workload => workload.Checkers),
            new OneLeaderPerTerm(),
            new ReplicasEqual(cluster.Managers.Count),
        ];
        _findings.AddRange(checkers.Select(checker => checker.Check(evidence)));
        if (scenario.Cluster.HasTinyThresholds)
        {
            var lines =
                from node in cluster.Lab.Record.Nodes
                from line in LeaderLog.ReadLines(cluster.Lab.Paths(node.Name).Log)
                select (node.Name, line);
            _findings.Add(NoStackTraces.Check(lines));
        }

        // Skip claims from logs of nodes whose clock was off.
        var timely = evidence.LeaderClaims.Where(claim => claim.At >= -QuietPeriod && claim.At <= history.Now);
        Leaders = [.. timely.Select(claim => claim with { Until = _leaders.LastSeen(claim) })];
    }

    private static TimeSpan Quiet(Scenario scenario) => scenario.Workloads.Count > 0 ? QuietPeriod : TimeSpan.Zero;

    private async Task RepairAsync(CancellationToken cancellation)
    {
        await ClusterRepair.MendAsync(cluster, say, cancellation);
        FaultsTo = history.Now;
        var convergence = new Convergence(cluster, history);
        var whole = await convergence.WaitAsync(scenario.Converge, cancellation);
        WholeAt = history.Now;
        _findings.Add(whole);
        if (_workloads.Count > 0)
        {
            say($"{WholeAt.Value.TotalSeconds, 7:0.00} s  {whole.Property}: {whole.Verdict}, {whole.Summary}");
            _findings.Add(await convergence.WaitWritesAsync(WholeAt.Value, WriteLimit, cancellation));
        }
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

    private ClientSession Session(int number) => new(cluster, history, number, SeededRandom.For(seed, $"client {number}"));

    private static IWorkload CreateWorkload(WorkloadSpec spec, ClusterAccess cluster, HistoryRecorder history) =>
        spec.Kind switch
        {
            WorkloadKind.Register => new RegisterWorkload(spec, cluster),
            WorkloadKind.Set => new SetWorkload(spec, cluster),
            WorkloadKind.Services => new ServicesWorkload(spec, cluster),
            WorkloadKind.Networks => new NetworksWorkload(spec, cluster, history),
            _ => throw new InvalidOperationException($"unknown workload '{spec.Kind}'"),
        };
}
