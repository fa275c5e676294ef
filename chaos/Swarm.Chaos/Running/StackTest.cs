using Swarm.Chaos.Checkers;
using Swarm.Chaos.OwnTests;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Recovering;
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
    private readonly List<string> _leftOut = [];

    public StackTest(StackSpec spec, StackShell shell, TestNetwork? tests, RunOptions options)
    {
        (_spec, Shell, _options, _time, _setup) = (spec, shell, options, shell.Cluster.Time, new Queue<CommandSpec>(spec.Setup));
        Journal = new TaskJournal(shell.Cluster, shell.Stack);
        Calls = new CallWatch(shell.Stack, Journal, _time);
        Invariants = [.. spec.Invariants.Select(command => new Invariant(command, shell.RunAsync, _time))];
        Tests = tests is null
            ? null
            : new TestRuns(spec.Tests!, tests.RunAsync, tests.CountConnections, options.Logs, _time)
            {
                OnStarted = WatchAsync,
                Say = options.Say,
            };
        _probes =
        [
            .. spec.Probes.Select(probe => new ProbeRun(
                probe,
                ProbeCatalog.Question(probe, shell.Network.ConnectAsync, shell.RunAsync, _time),
                _time
            )),
        ];
    }

    public StackShell Shell { get; }
    public TaskJournal Journal { get; }
    public CallWatch Calls { get; }
    public IReadOnlyList<Invariant> Invariants { get; }
    public TestRuns? Tests { get; }
    public IReadOnlyList<ProbeRun> Probes => _probes;
    public IReadOnlyList<StoreWorkload> Stores => _stores;
    public IReadOnlyList<string> MayExit => _spec.MayExit;
    public IEnumerable<string> LeftOut => _leftOut.Concat(_spec.LeftOut).Concat(Calls.Unsteady.Select(SilentCalls.Unexpected));
    public StackWatch Watch => Shell.Stack;
    public WriterWatch Writers => new(Shell, _stores);

    /// <summary>Waits until all tasks run, the setup is done, and every probe and workload has had a good answer.</summary>
    /// <exception cref="RunException">The stack does not become healthy.</exception>
    public async Task StartAsync(CancellationToken cancellation)
    {
        var failures = new StartFailures(Shell.Cluster, Watch);
        var start = _time.GetUtcNow();
        if (await WaitAsync(failures, cancellation) is { Count: > 0 } problems)
        {
            var waited = _time.GetUtcNow() - start;
            string[] lines = [.. problems, .. await failures.DescribeAsync(cancellation)];
            throw new RunException(
                $"the stack is not healthy after {waited.TotalSeconds:0} s, before any fault:\n  " + string.Join("\n  ", lines)
            )
            {
                IsCertain = failures.HasOneShot,
            };
        }

        foreach (var invariant in Invariants)
        {
            await invariant.TryAsync(_spec.Start, cancellation);
        }

        await Watch.ReadAddressesAsync(cancellation);
        await WatchAsync(cancellation);
        await StackDisks.FlushAsync(Shell.Cluster, cancellation);
    }

    /// <summary>Follows the tasks, and runs all clients until <paramref name="stop"/>. Waits for their open requests.</summary>
    public Task RunAsync(long seed, CancellationToken stop, CancellationToken interruption) =>
        Task.WhenAll([
            Watch.RunAsync(stop),
            Journal.RunAsync(stop),
            Calls.RunAsync(stop),
            .. _probes.Select(probe => probe.RunAsync(stop, interruption)),
            .. _stores.Select(store => store.RunAsync(seed, stop)),
        ]);

    public Recovery NewRecovery(TimeSpan steady) =>
        new([.. _probes.Select(probe => Witness.Of(probe, steady)), .. _stores.Select(Witness.Of)], MissingAsync, steady, _time)
        {
            Calls = () => Calls.History,
        };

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

    /// <summary>Begins to watch the containers. The calls of their start are over, and say nothing about what the requests reach.</summary>
    private async Task WatchAsync(CancellationToken cancellation)
    {
        await Journal.LookAsync(cancellation);
        await Calls.LookAsync(cancellation);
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

            if (problems.Count == 0 || _time.GetElapsedTime(start) - (Tests?.Duration * 2 ?? TimeSpan.Zero) > _spec.Start)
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
        var before = await ProblemsAsync(cancellation);
        if (Tests is null || (before.Count > 0 && !_spec.IsGuessed))
        {
            return [.. before.SelectMany(lines => lines)];
        }

        if (!await Tests.TryAsync(isReady: before.Count == 0, _options.Say, cancellation))
        {
            return [.. before.SelectMany(lines => lines), .. Tests.LastFailure];
        }

        var after = await ProblemsAsync(cancellation);
        if (after.Count > 0 && !_spec.IsGuessed)
        {
            throw new RunException($"the tests have broken another check, without any fault: {after.First().First()}");
        }

        // A store that was still starting must have its data before the tests run.
        if (_stores.Exists(store => before.Contains(store) && !after.Contains(store)))
        {
            return [.. before.SelectMany(lines => lines)];
        }

        // The tests show that the stack works, so a guess that fails asks the wrong question, or the tests delete its data.
        var broken = _stores.Where(store => after.Contains(store)).SelectMany(store => store.Spec.Members).ToList();
        foreach (var store in _stores.FindAll(store => store.Spec.Members.Intersect(broken).Any()))
        {
            _stores.Remove(store);
            Drop(store, store.Spec.Name, before.Contains(store) ? "it fails without a fault" : "the tests delete its data");
        }

        foreach (var probe in _probes.FindAll(after.Contains))
        {
            _probes.Remove(probe);
            Drop(probe, probe.Spec.Name, "it fails without a fault");
        }

        return [];

        void Drop(IDisposable check, string name, string reason)
        {
            _options.Say($"leaving out {after[check].FirstOrDefault(name)}");
            _leftOut.Add($"{name} ({reason})");
            check.Dispose();
        }
    }

    /// <summary>Tries each workload and each probe once, and returns the problems of those that fail.</summary>
    private async Task<ILookup<IDisposable, string>> ProblemsAsync(CancellationToken cancellation)
    {
        var trials = await Task.WhenAll(_stores.Select(store => store.TryAsync(cancellation)));
        var answers = await Task.WhenAll(_probes.Select(probe => probe.TryAsync(cancellation)));
        IEnumerable<(IDisposable Check, string Problem)> problems =
        [
            .. _stores.Zip(trials).SelectMany(trial => trial.Second, (trial, line) => ((IDisposable)trial.First, line)),
            .. _probes
                .Zip(answers)
                .Where(one => one.Second is not null)
                .Select(one => ((IDisposable)one.First, $"{one.First.Spec.Name}: {one.Second}")),
        ];
        return problems.ToLookup(one => one.Check, one => one.Problem);
    }
}
