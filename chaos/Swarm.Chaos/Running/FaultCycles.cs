using Swarm.Chaos.Checkers;
using Swarm.Chaos.Faults;
using Swarm.Chaos.Histories;
using Swarm.Chaos.OwnTests;
using Swarm.Chaos.Recovering;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Timeline;

namespace Swarm.Chaos.Running;

/// <summary>
/// Takes an application through its cycles: a fault, a proven recovery, and a judgement. A fault of a timeline that is due before the
/// recovery joins the cycle that is under way. Not thread-safe.
/// </summary>
internal sealed class FaultCycles(
    Scenario scenario,
    StackTest stack,
    Recovery recovery,
    Injector injector,
    CycleJudge judge,
    HistoryRecorder history
)
{
    private readonly List<int> _needless = [];
    private Cycle _open = new();

    /// <summary>The numbers of the faults that were left out, because their calls do not exist.</summary>
    public IReadOnlyList<int> Needless => _needless;

    /// <summary>Completes when every fault is undone. The last cycle stays open for <see cref="FinishAsync"/>.</summary>
    public async Task RunAsync(IReadOnlyList<PlannedFault> plan, CancellationToken cancellation)
    {
        try
        {
            if (scenario.AtOnce is not null)
            {
                await judge.JudgeBaselineAsync(cancellation);
            }

            var start = history.Now;
            foreach (var planned in plan)
            {
                if (MustWait(planned))
                {
                    await CloseAsync(cancellation);
                }

                await PassTimeAsync(start + planned.At, cancellation);
                Begin(planned, FaultCatalog.Of(planned.Spec), cancellation);
                if (planned.Spec.Version is not null)
                {
                    // The timeline pauses meanwhile, or its next faults would all be due at once.
                    await RollBackAsync(planned, cancellation);
                    start = history.Now - planned.At;
                }
            }

            await PassTimeAsync(start + scenario.Duration, cancellation);
        }
        finally
        {
            await _open.EndedAsync();
        }
    }

    /// <summary>Ends the run with a recovery, and with another one after the watch for late damage.</summary>
    public async Task FinishAsync(CancellationToken cancellation)
    {
        if (!judge.IsFinal)
        {
            await CloseAsync(cancellation);
        }

        if (!judge.IsFinal && scenario.Choice.Watch is { Ticks: > 0 } watch)
        {
            injector.Say($"watching for {watch.TotalSeconds:0} s");
            _open.Tests = stack.Tests?.DuringAsync("the watch", _open.Closed.Task, cancellation);
            await injector.DelayUntilAsync(history.Now + watch, cancellation);
            await CloseAsync(cancellation);
        }
    }

    private bool MustWait(PlannedFault next)
    {
        var isApart = scenario.AtOnce is not null && _open.Planned.All(fault => next.At > (scenario.HasCycles ? fault.At : fault.End));
        return _open.Planned.Count > 0 && (_open.Planned.Count == scenario.AtOnce || isApart || next.Spec.Version is not null);
    }

    private void Begin(PlannedFault planned, IFault fault, CancellationToken cancellation)
    {
        if (judge.IsFinal)
        {
            return;
        }

        // A fault that is repeated alone lacks the earlier ones, in which the run may have seen its call.
        var asked = scenario.Choice.Only.Count == 0 ? planned.Spec : planned.Spec with { IfCalled = false };
        if (asked.FittedTo(stack.Calls.Graph) is not { } spec)
        {
            injector.Say($"left out fault {planned.Number} ({planned.Name}): no such call was seen");
            _needless.Add(planned.Number);
            return;
        }

        // A shorter fault could be over before the tests have started.
        var length = stack.Tests?.Duration > planned.For ? stack.Tests.Duration : planned.For;
        _open.Add(planned, injector.InjectAsync(planned with { Spec = spec, For = length }, fault, cancellation));
        _open.Tests ??= stack.Tests?.DuringAsync(_open.Title, _open.Closed.Task, cancellation);
    }

    private async Task RollBackAsync(PlannedFault update, CancellationToken cancellation)
    {
        if (judge.IsFinal)
        {
            return;
        }

        await CloseAsync(cancellation);
        if (injector.Sequel is { } rollback && !judge.IsFinal)
        {
            Begin(update with { Spec = update.Spec with { Kind = rollback.Kind } }, rollback, cancellation);
            await CloseAsync(cancellation);
        }
    }

    /// <summary>Waits for a moment of a timeline, and closes the cycle if the application recovers before.</summary>
    private async Task PassTimeAsync(TimeSpan moment, CancellationToken cancellation)
    {
        if (judge.IsFinal || scenario.HasCycles || moment - history.Now is not { Ticks: > 0 } left)
        {
            return;
        }

        using var due = new CancellationTokenSource(left, stack.Shell.Cluster.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(due.Token, cancellation);
        try
        {
            var faults = await _open.EndedAsync().WaitAsync(both.Token);
            if (faults.Length > 0 && await recovery.ProveAsync(left, Options(), both.Token) is { From: not null } proof)
            {
                await JudgeAsync(proof, catchUp: null, cancellation);
            }

            await injector.DelayUntilAsync(judge.IsFinal ? history.Now : moment, cancellation);
        }
        catch (OperationCanceledException) when (due.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            // The cycle stays open.
        }
    }

    private async Task CloseAsync(CancellationToken cancellation)
    {
        // A version that cannot be rolled out will not recover either.
        var limit = Array.Exists(await _open.EndedAsync(), fault => fault.Failure is not null) ? TimeSpan.Zero : _open.Limit(scenario);
        if (_open.Tests is { } tests && new AskedFaults(stack.Shell.Cluster.Lab).Files.Length > 0)
        {
            // Their own faults would interrupt every period that could prove the recovery.
            _open.Closed.TrySetResult();
            await tests;
        }

        var proof = await recovery.ProveAsync(
            limit,
            Options() with
            {
                Say = injector.Say,
                IsDecidedAsync = judge.IsDecidedAsync,
            },
            cancellation
        );
        await JudgeAsync(proof, proof.From is null ? TimeSpan.Zero : _open.Limit(scenario), cancellation);
    }

    private ProofOptions Options() =>
        new()
        {
            DemandsCalls = !_open.Planned.Any(fault => fault.Spec is { Kind: UpdateFault.Name, Version: not null }),
            Describe = silent => SilentCalls.Describe(silent, injector.Events, history.StartedAt),
        };

    private async Task JudgeAsync(Proof proof, TimeSpan? catchUp, CancellationToken cancellation)
    {
        await judge.JudgeAsync(_open, proof, catchUp, cancellation);
        _open = new Cycle();
    }
}
