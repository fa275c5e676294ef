using Swarm.Chaos.OwnTests;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Recovering;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Stacks;
using Swarm.Chaos.Stores;

namespace Swarm.Chaos.Running;

/// <summary>The application under test in a lab, and the clients that use it.</summary>
internal sealed class StackTest : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The time limit for a command of the setup.</summary>
    private static readonly TimeSpan CommandLimit = TimeSpan.FromMinutes(2);

    private readonly StackSpec _spec;
    private readonly RunOptions _options;
    private readonly TimeProvider _time;
    private readonly Queue<CommandSpec> _setup;
    private readonly List<ProbeRun> _probes;
    private readonly List<StoreWorkload> _stores = [];

    public StackTest(StackSpec spec, StackShell shell, RunOptions options)
    {
        (_spec, Shell, _options, _time, _setup) = (spec, shell, options, shell.Cluster.Time, new Queue<CommandSpec>(spec.Setup));
        Journal = new TaskJournal(shell.Cluster, shell.Stack);
        Invariants = [.. spec.Invariants.Select(command => new Invariant(command, shell.RunAsync, _time))];
        Tests = spec.Tests is null ? null : new TestRuns(spec.Tests, shell.RunOutsideAsync, options.Logs, _time);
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
    public TaskJournal Journal { get; }
    public IReadOnlyList<Invariant> Invariants { get; }
    public TestRuns? Tests { get; }
    public IReadOnlyList<ProbeRun> Probes => _probes;
    public IReadOnlyList<StoreWorkload> Stores => _stores;
    public StackWatch Watch => Shell.Stack;
    public WriterWatch Writers => new(Shell, _stores);

    /// <summary>Waits until all tasks run, the setup is done, and every probe and workload has had a good answer.</summary>
    /// <exception cref="RunException">The stack does not become healthy.</exception>
    public async Task StartAsync(CancellationToken cancellation)
    {
        var failures = new StartFailures(Shell.Cluster, Watch);
        var start = _time.GetUtcNow();
        try
        {
            if (await WaitAsync(failures, cancellation) is { Count: > 0 } problems)
            {
                var waited = _time.GetUtcNow() - start;
                string[] lines = [.. problems, .. await failures.DescribeAsync(cancellation)];
                throw new RunException(
                    $"the stack is not healthy after {waited.TotalSeconds:0} s, before any fault:\n  " + string.Join("\n  ", lines)
                );
            }
        }
        catch (RunException e) when (_options.Logs is { } logs)
        {
            var tasks = await Journal.FinishAsync(start, cancellation);
            throw new RunException($"{e.Message}\n  logs: {ReportFiles.WriteLog(logs, Chronicle.Of(tasks))}", e);
        }

        foreach (var invariant in Invariants)
        {
            await invariant.TryAsync(_spec.Start, cancellation);
        }

        await Watch.ReadAddressesAsync(cancellation);
        await Journal.LookAsync(cancellation);
        await StackDisks.FlushAsync(Shell.Cluster, cancellation);
    }

    /// <summary>Follows the tasks, and runs all clients until <paramref name="stop"/>. Waits for their open requests.</summary>
    public Task RunAsync(long seed, CancellationToken stop, CancellationToken interruption) =>
        Task.WhenAll([
            Watch.RunAsync(stop),
            Journal.RunAsync(stop),
            .. _probes.Select(probe => probe.RunAsync(stop, interruption)),
            .. _stores.Select(store => store.RunAsync(seed, stop)),
        ]);

    public Recovery NewRecovery(TimeSpan steady) =>
        new([.. _probes.Select(probe => Witness.Of(probe, steady)), .. _stores.Select(Witness.Of)], MissingAsync, steady, _time);

    /// <summary>Names the containers that the cluster has replaced but not yet stopped, as after a partition.</summary>
    public IReadOnlyList<string> Strays() =>
        [
            .. Journal
                .Alive.Select(container => container.Task)
                .Where(task => !Watch.IsOfJob(task))
                .ExceptBy(Watch.Tasks.Select(task => task.Id), task => task.Id)
                .Select(task => $"{task} was replaced, but still runs"),
        ];

    public void Dispose()
    {
        _probes.ForEach(probe => probe.Dispose());
        _stores.ForEach(store => store.Dispose());
        Shell.Network.Dispose();
    }

    private async Task<IReadOnlyList<string>> MissingAsync(CancellationToken cancellation) =>
        [.. await Watch.MissingAsync(Journal.Alive, cancellation), .. Strays()];

    /// <summary>Returns the problems at the time limit, or when it is useless to wait any longer.</summary>
    private async Task<IReadOnlyList<string>> WaitAsync(StartFailures failures, CancellationToken cancellation)
    {
        var start = _time.GetTimestamp();
        while (true)
        {
            var isAnswered = await Watch.LookAsync(cancellation);
            var problems = isAnswered ? Watch.Missing() : ["no manager responds"];
            if (problems.Count == 0)
            {
                problems = await TryAsync(cancellation);
            }
            else if (await failures.AreFinalAsync(cancellation))
            {
                return problems;
            }

            if (problems.Count == 0 || _time.GetElapsedTime(start) > _spec.Start)
            {
                return problems;
            }

            await Task.Delay(PollInterval, _time, cancellation);
        }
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
        var failing = await FailingAsync(cancellation);
        List<string> problems = [.. trials.SelectMany(lines => lines), .. failing.Values];
        if (Tests is null)
        {
            return problems;
        }

        if (!await Tests.TryAsync(isReady: problems.Count == 0, _options.Say, cancellation))
        {
            return [.. problems, .. Tests.LastFailure];
        }

        // The tests show that the stack works, so a probe that was derived from its compose file asks the wrong question.
        foreach (var (probe, problem) in await FailingAsync(cancellation))
        {
            _options.Say($"a recovery does not wait for {problem}");
            _probes.Remove(probe);
            probe.Dispose();
        }

        return [];
    }

    private async Task<Dictionary<ProbeRun, string>> FailingAsync(CancellationToken cancellation)
    {
        var problems = await Task.WhenAll(_probes.Select(probe => probe.TryAsync(cancellation)));
        return _probes
            .Zip(problems)
            .Where(pair => pair.Second is not null)
            .ToDictionary(pair => pair.First, pair => $"{pair.First.Spec.Name}: {pair.Second}");
    }
}
