using System.Collections.Concurrent;
using Swarm.Chaos.Access;
using Swarm.Chaos.Faults;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Timeline;
using Swarm.Lab;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Chaos.Running;

/// <summary>Injects the planned faults, each at its time, or when the scenario's <c>at-once</c> allows it.</summary>
/// <param name="stack">The application under test, if there is one.</param>
internal sealed class Injector(Scenario scenario, ClusterAccess cluster, HistoryRecorder history, StackTest? stack, Action<string> say)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The time for which an application that has recovered works undisturbed, so that the next fault finds new writes.</summary>
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(2);

    private readonly Claims _claims = new();
    private readonly ConcurrentQueue<FaultEvent> _events = new();

    public IReadOnlyList<FaultEvent> Events => [.. _events.OrderBy(e => e.Number)];

    /// <summary>What kept the application from recovering between two faults. The later faults are skipped then.</summary>
    public IReadOnlyList<string> Unrecovered { get; private set; } = [];

    /// <summary>
    /// Completes when every fault is undone. If cancelled, undoes only those that outlive the lab, which is about to be removed.
    /// </summary>
    public async Task RunAsync(IReadOnlyList<PlannedFault> plan, CancellationToken cancellation)
    {
        var running = new List<Task>();
        try
        {
            await StartEachAsync(plan, running, cancellation);
        }
        finally
        {
            await Task.WhenAll(running);
        }
    }

    private async Task StartEachAsync(IReadOnlyList<PlannedFault> plan, List<Task> running, CancellationToken cancellation)
    {
        var (start, end) = (history.Now, TimeSpan.Zero);
        foreach (var planned in plan)
        {
            if (running.Count == scenario.AtOnce || (running.Count > 0 && scenario.AtOnce is not null && planned.At > end))
            {
                await Task.WhenAll(running);
                running.Clear();
                Unrecovered = await stack!.RecoverAsync(scenario.Converge, cancellation);
                await Task.Delay(Calm, cluster.Time, cancellation);
            }

            if (Unrecovered.Count > 0)
            {
                _events.Enqueue(
                    Event(planned, Injection.Skip("the application has not recovered from the fault before"), history.Now, null)
                );
                continue;
            }

            await DelayUntilAsync(start + planned.At, cancellation);
            end = running.Count == 0 || planned.End > end ? planned.End : end;
            running.Add(InjectAsync(planned, cancellation));
        }

        await DelayUntilAsync(start + scenario.Duration, cancellation);
    }

    /// <summary>A fault of an application waits for its target, unless the scenario needs it at an exact time.</summary>
    private async Task InjectAsync(PlannedFault planned, CancellationToken cancellation)
    {
        var mayWait = stack is not null && (planned.Spec.At is null || scenario.AtOnce == 1);
        var deadline = history.Now + scenario.Converge;
        var happened = await TryAsync(planned, cancellation);
        while (happened.Skipped && mayWait && history.Now < deadline)
        {
            await Task.Delay(RetryInterval, cluster.Time, cancellation);
            happened = await TryAsync(planned, cancellation);
        }

        if (happened.Skipped)
        {
            Say($"skipped {happened.Kind}: {happened.What}");
        }

        _events.Enqueue(happened);
    }

    private async Task<FaultEvent> TryAsync(PlannedFault planned, CancellationToken cancellation)
    {
        if (planned.Spec.IsAimed)
        {
            try
            {
                planned = planned with { Spec = await AimAsync(planned.Spec, cancellation) };
            }
            catch (IOException e)
            {
                return Event(planned, Injection.Skip($"'which' failed: {e.Message}"), history.Now, null);
            }
        }

        var context = new FaultContext(cluster, _claims, planned.Spec, new SeededRandom((ulong)planned.Seed), stack?.Watch)
        {
            Shell = stack?.Shell,
        };
        var (started, injection) = (history.Now, new Injection("failed", null));
        try
        {
            injection = await FaultCatalog.Of(planned.Spec).InjectAsync(context, cancellation);
            if (injection.Skipped)
            {
                return Event(planned, injection, started, null);
            }

            Say($"{planned.Spec.Kind}: {injection.What}");
            string? failover = null;
            TimeSpan? due = null;
            if (injection.Undo is { } undo)
            {
                try
                {
                    // An application gets the whole fault, however long it took to begin.
                    await DelayUntilAsync((stack is null ? started : history.Now) + planned.For, cancellation);
                    if (planned.Spec.Failover is not null)
                    {
                        failover = await stack!.Writers.WaitFailoverAsync(planned.Spec, FaultReach.Hits(context, injection), cancellation);
                        injection = injection with { What = $"{injection.What}, and {failover ?? "no failover was seen"}" };
                    }
                }
                finally
                {
                    if (injection.OutlivesLab || !cancellation.IsCancellationRequested)
                    {
                        due = history.Now;
                        await undo(injection.OutlivesLab ? CancellationToken.None : cancellation);
                        Say($"ended: {injection.What}");
                    }
                }
            }

            var happened = FaultReach.Add(Event(planned, injection, started, injection.Problem), context, injection);
            return happened with
            {
                Undoing = (history.Now - due) ?? TimeSpan.Zero,
                LacksFailover = planned.Spec.Failover is not null && failover is null,
            };
        }
        catch (Exception e) when (e is LabException or IOException or TimeoutException || ClusterAccess.IsNoAnswer(e))
        {
            // An interrupted run must still say that it could not undo a command.
            if (!injection.OutlivesLab || e is OperationCanceledException)
            {
                cancellation.ThrowIfCancellationRequested();
            }

            Say($"{planned.Spec.Kind} failed: {e.Message}");
            return FaultReach.Add(Event(planned, injection, started, e.Message), context, injection);
        }
        finally
        {
            context.ReleaseAll();
        }
    }

    private Task<FaultSpec> AimAsync(FaultSpec spec, CancellationToken cancellation) =>
        spec.HitsWriter ? stack!.Writers.AimAsync(spec, cancellation) : NamedTarget.ResolveAsync(spec, stack!.Shell, cancellation);

    /// <summary>The scenarios for the cluster itself plan more faults than fit beside each other.</summary>
    private FaultEvent Event(PlannedFault planned, Injection injection, TimeSpan started, string? error) =>
        new(planned.Number, planned.Spec.Kind, injection.What, started, history.Now, injection.Skipped, error, injection.OutOfTouch)
        {
            IsOptional = stack is null && planned.Spec.At is null,
        };

    private void Say(string text) => say($"{history.Now.TotalSeconds, 7:0.00} s  {text}");

    private async Task DelayUntilAsync(TimeSpan moment, CancellationToken cancellation)
    {
        if (moment - history.Now is { Ticks: > 0 } wait)
        {
            await Task.Delay(wait, cluster.Time, cancellation);
        }
    }
}
