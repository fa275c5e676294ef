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
    /// Completes when every fault is undone. If cancelled, leaves the faults in place, because the lab is about to be
    /// removed.
    /// </summary>
    public async Task RunAsync(IReadOnlyList<PlannedFault> plan, CancellationToken cancellation)
    {
        var (start, end) = (history.Now, TimeSpan.Zero);
        var running = new List<Task>();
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
        await Task.WhenAll(running);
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
        if (planned.Spec.Which is not null)
        {
            try
            {
                planned = planned with { Spec = await NamedTarget.ResolveAsync(planned.Spec, stack!.Shell, cancellation) };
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
            if (injection.Undo is { } undo)
            {
                // An application gets the whole fault, however long it took to begin.
                await DelayUntilAsync((stack is null ? started : history.Now) + planned.For, cancellation);
                await undo(cancellation);
                Say($"ended: {injection.What}");
            }

            return FaultReach.Add(Event(planned, injection, started, injection.Problem), context, injection);
        }
        catch (Exception e) when (e is LabException or IOException or TimeoutException || ClusterAccess.IsNoAnswer(e))
        {
            cancellation.ThrowIfCancellationRequested();
            Say($"{planned.Spec.Kind} failed: {e.Message}");
            return FaultReach.Add(Event(planned, injection, started, e.Message), context, injection);
        }
        finally
        {
            context.ReleaseAll();
        }
    }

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
