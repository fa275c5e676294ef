using System.Collections.Concurrent;
using Swarm.Chaos.Access;
using Swarm.Chaos.Faults;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Timeline;
using Swarm.Lab;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Chaos.Running;

/// <summary>Injects and undoes faults, and records them.</summary>
/// <param name="stack">The application under test, if there is one.</param>
internal sealed class Injector(Scenario scenario, ClusterAccess cluster, HistoryRecorder history, StackTest? stack, Action<string> say)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    private readonly Claims _claims = new();
    private readonly ConcurrentQueue<FaultEvent> _events = new();
    private readonly ConcurrentQueue<TimeSpan> _recoveries = new();

    /// <summary>The faults that have ended, each with the first recovery after it.</summary>
    public IReadOnlyList<FaultEvent> Events =>
        [
            .. _events
                .OrderBy(fault => (fault.Number, fault.Start))
                .Select(fault => fault with { Recovered = _recoveries.Cast<TimeSpan?>().FirstOrDefault(at => at > fault.Start) }),
        ];

    /// <summary>The rollback that belongs to the latest update to another version.</summary>
    public IFault? Sequel { get; private set; }

    public void RecordRecovery(TimeSpan at) => _recoveries.Enqueue(at);

    /// <summary>Injects each fault at its time, and completes when all are undone.</summary>
    public Task RunAsync(IReadOnlyList<PlannedFault> plan, CancellationToken cancellation)
    {
        var start = history.Now;
        return Task.WhenAll([.. plan.Select(AtItsTimeAsync), DelayUntilAsync(start + scenario.Duration, cancellation)]);

        async Task AtItsTimeAsync(PlannedFault planned)
        {
            await DelayUntilAsync(start + planned.At, cancellation);
            await InjectAsync(planned, FaultCatalog.Of(planned.Spec), cancellation);
        }
    }

    /// <summary>
    /// Completes when the fault is undone. If cancelled, undoes it only if it outlives the lab, which is about to be removed. A fault of
    /// an application waits for its target, unless the scenario needs it at an exact time.
    /// </summary>
    public async Task<FaultEvent> InjectAsync(PlannedFault planned, IFault fault, CancellationToken cancellation)
    {
        var mayWait = stack is not null && (planned.Spec.At is null || scenario.AtOnce == 1 || scenario.HasCycles);
        var deadline = history.Now + scenario.Converge;
        var happened = await TryAsync(planned, fault, cancellation);
        while (happened.Skipped && mayWait && history.Now < deadline)
        {
            await Task.Delay(RetryInterval, cluster.Time, cancellation);
            happened = await TryAsync(planned, fault, cancellation);
        }

        if (happened.Skipped)
        {
            Say($"skipped {happened.Kind}: {happened.What}");
        }

        _events.Enqueue(happened);
        return happened;
    }

    public void Say(string text) => say($"{history.Now.TotalSeconds, 7:0.00} s  {text}");

    public async Task DelayUntilAsync(TimeSpan moment, CancellationToken cancellation)
    {
        if (moment - history.Now is { Ticks: > 0 } wait)
        {
            await Task.Delay(wait, cluster.Time, cancellation);
        }
    }

    private async Task<FaultEvent> TryAsync(PlannedFault planned, IFault fault, CancellationToken cancellation)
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
            Began = what => Say($"{planned.Spec.Kind}: {what}"),
        };
        var (started, injection) = (history.Now, new Injection("not completed", null));
        try
        {
            Sequel = null;
            injection = await fault.InjectAsync(context, cancellation);
            Sequel = injection.Sequel;
            if (injection.Skipped)
            {
                return Event(planned, injection, started, null);
            }

            Say($"{planned.Spec.Kind}: {injection.Failure ?? injection.What}");
            var (gaps, began) = (new List<string>(), cluster.Time.GetUtcNow());
            TimeSpan? due = null;
            if (injection.Undo is { } undo)
            {
                try
                {
                    if (planned.Spec.RestartsCallers is { } callers)
                    {
                        var late = await RestartAsync(callers, planned, cancellation);
                        gaps.AddRange(late.Select(service => $"a start of {service} in fault {planned.Number} (none was seen)"));
                    }

                    // An application gets the whole fault, however long it took to begin.
                    gaps.AddRange(await LastAsync(planned, injection, stack is null ? started : history.Now, cancellation));
                    if (planned.Spec.Outlasts is not null)
                    {
                        var slow = await HealthWatch.WaitAsync(stack!, Target.Names(planned.Spec.Outlasts), began, cancellation);
                        gaps.AddRange(slow.Select(service => $"the health check of {service} in fault {planned.Number} (it is too slow)"));
                    }

                    if (planned.Spec.Failover is not null)
                    {
                        var failover = await stack!.Writers.WaitFailoverAsync(
                            planned.Spec,
                            FaultReach.Hits(context, injection),
                            context.TasksBefore,
                            cancellation
                        );
                        injection = injection with { What = $"{injection.What}, and {failover ?? "no failover was seen"}" };
                        gaps.AddRange(failover is null ? [$"a failover in fault {planned.Number} (none was seen)"] : []);
                    }
                }
                finally
                {
                    if (injection.OutlivesLab || !cancellation.IsCancellationRequested)
                    {
                        due = history.Now;
                        await undo(injection.OutlivesLab ? CancellationToken.None : cancellation);
                        Say($"ended: {injection.What}");
                        gaps.AddRange(injection.Untouched?.Invoke() is { } other ? [$"a part of fault {planned.Number} ({other})"] : []);
                    }
                }
            }

            var happened = FaultReach.Add(Event(planned, injection, started, injection.Problem), context, injection);
            return happened with { Undoing = (history.Now - due) ?? TimeSpan.Zero, Gaps = gaps, Restarted = planned.Spec.RestartsCallers };
        }
        catch (Exception e) when (e is LabException or IOException or TimeoutException || ClusterAccess.IsNoAnswer(e))
        {
            // An interrupted run must still say that it could not undo a command.
            if (cancellation.IsCancellationRequested && (!injection.OutlivesLab || e is OperationCanceledException))
            {
                _events.Enqueue(FaultReach.Add(Event(planned, injection, started, null), context, injection));
                cancellation.ThrowIfCancellationRequested();
            }

            Say($"{planned.Spec.Kind} failed: {e.Message}");
            return FaultReach.Add(Event(planned, injection, started, e.Message), context, injection) with { IsUnended = true };
        }
        finally
        {
            context.ReleaseAll();
        }
    }

    /// <summary>Waits for the fault's own time. Returns the timeouts that a pause of containers has not outlasted.</summary>
    private async Task<IEnumerable<string>> LastAsync(
        PlannedFault planned,
        Injection injection,
        TimeSpan from,
        CancellationToken cancellation
    )
    {
        if (stack is null || FaultCatalog.Of(planned.Spec) is not TaskPauseFault)
        {
            await DelayUntilAsync(from + planned.For, cancellation);
            return [];
        }

        var watch = new TimeoutWatch(stack, injection.Tasks);
        var patient = await watch.WaitAsync(planned.For, planned.Spec.Timeouts ?? TimeSpan.Zero, cancellation);
        var reason = $"it closed no connection in {(history.Now - from).TotalSeconds:0} s";
        return patient.Select(caller => $"the timeouts of {caller} in fault {planned.Number} ({reason})");
    }

    /// <summary>Kills services, and waits until each has started again. Returns those that have not.</summary>
    private async Task<IReadOnlyList<string>> RestartAsync(string services, PlannedFault during, CancellationToken cancellation)
    {
        var kill = new FaultSpec
        {
            Kind = "kill",
            Target = "service " + services,
            At = during.Spec.At,
            Every = default,
            For = default,
        };
        var starts = await StartWatch.BeginAsync(stack!.Watch, cluster.Time, cancellation);
        await InjectAsync(during with { Spec = kill, For = TimeSpan.Zero, IsRestart = true }, FaultCatalog.Of(kill), cancellation);
        return await starts.WaitAsync(Target.Names(services), scenario.Converge, cancellation);
    }

    private Task<FaultSpec> AimAsync(FaultSpec spec, CancellationToken cancellation) =>
        spec.Which is null ? stack!.Writers.AimAsync(spec, cancellation) : NamedTarget.ResolveAsync(spec, stack!.Shell, cancellation);

    /// <summary>The scenarios for the cluster itself plan more faults than fit beside each other.</summary>
    private FaultEvent Event(PlannedFault planned, Injection injection, TimeSpan started, string? error) =>
        new(planned.Number, planned.Spec.Kind, injection.What, started, history.Now, injection.Skipped, error, injection.OutOfTouch)
        {
            IsOptional = stack is null && planned.Spec.At is null,
            IsRestart = planned.IsRestart,
        };
}
