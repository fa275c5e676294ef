using System.Collections.Concurrent;
using Swarm.Api.Client;
using Swarm.Chaos.Access;
using Swarm.Chaos.Stacks;
using Swarm.Lab;
using Swarm.Lab.Nodes;
using Swarm.Lab.Processes;
using Swarm.Linux;

namespace Swarm.Chaos.Faults;

/// <summary>Changes one container, and returns how it is restored.</summary>
internal delegate Task<Func<CancellationToken, Task>> ChangeContainer(ContainerAccess container, FaultSpec spec, CancellationToken token);

/// <summary>Keeps a fault on every container that its target has, and its rules current for the addresses of its peers.</summary>
/// <param name="chosen">The tasks of the target when the fault begins.</param>
/// <param name="stage">Where later tasks wait for the fault. <c>null</c> if it spares them.</param>
internal sealed class FaultCover(FaultContext context, ChangeContainer change, IReadOnlyList<StackTask> chosen, HoldStage? stage)
{
    /// <summary>A container that is ending refuses a change, too, but not this often.</summary>
    private const int MaxRefusals = 25;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    private readonly StackWatch _stack = context.Stack!;
    private readonly TaskTarget _target = TaskTarget.Parse(context.Spec.Target)!;
    private readonly ConcurrentDictionary<string, Change> _changes = new();
    private readonly ConcurrentDictionary<string, int> _refusals = new();
    private readonly ConcurrentQueue<ContainerAccess> _changed = new();

    /// <summary>Each hold with a task that it stands for. The hold of a peer has none.</summary>
    private readonly List<(TaskHold Hold, StackTask? Task)> _holds = [];
    private BackgroundWork? _following;

    /// <summary>Why a container of the target ran without the fault, or <c>null</c>.</summary>
    public string? Lapse { get; private set; }

    private string Peers => string.Join(' ', Target.Names(context.Spec.To).SelectMany(_stack.AddressesOf));

    /// <summary>Returns the error of each chosen task, or <c>null</c> for one that has the fault.</summary>
    public async Task<string?[]> BeginAsync(CancellationToken cancellation)
    {
        if (stage is { } own)
        {
            var folder = context.Lab.Host.Holds;
            _holds.AddRange(chosen.DistinctBy(KeyOf).Select(task => (new TaskHold(folder, KeyOf(task), own), (StackTask?)task)));
            _holds.AddRange(
                Target.Names(context.Spec.To).Select(peer => (new TaskHold(folder, _stack.IdOf(peer), HoldStage.Start), (StackTask?)null))
            );
        }

        var errors = await Task.WhenAll(chosen.Select(task => ApplyAsync(task, cancellation)));

        // Stopping does not cancel a change in progress, because its undo would be lost.
        _following = stage is null
            ? null
            : BackgroundWork.Repeat(_ => CatchUpAsync(cancellation), Interval, context.Cluster.Time, cancellation);
        return errors;
    }

    public async Task EndAsync(CancellationToken cancellation)
    {
        try
        {
            await (_following?.DisposeAsync() ?? default);
        }
        finally
        {
            _holds.ForEach(one => one.Hold.Dispose());
            await Task.WhenAll(_changes.Values.Select(one => RestoreAsync(one, cancellation)));
        }
    }

    /// <inheritdoc cref="Injection.Unfelt"/>
    public string? Unfelt() => _changed.All(container => container.Unfelt is not null) ? _changed.First().Unfelt : null;

    /// <inheritdoc cref="Injection.Untouched"/>
    public string? Untouched()
    {
        var ports = string.Join(" and ", _changed.SelectMany(container => container.UntouchedPorts).Distinct());
        return ports.Length > 0 ? $"the traffic to port {ports} is not plain HTTP, and was untouched" : null;
    }

    private static bool IsGone(Exception e) => e is IOException || ClusterAccess.IsNoAnswer(e);

    private static bool IsAlive(ProcessIdentity? process) => process is not null && ProcFs.Find(process) is { Dead: false };

    private bool IsWhole(StackTask task) => _target.IsAll && Target.Names(_target.Service).Contains(task.Service);

    private bool Covers(StackTask task) => IsWhole(task) || chosen.Any(first => first.Name == task.Name);

    private string KeyOf(StackTask task) =>
        IsWhole(task) ? _stack.IdOf(task.Service) : TaskHold.KeyOf(_stack.IdOf(task.Service), task.Slot, task.Node);

    private async Task CatchUpAsync(CancellationToken cancellation)
    {
        var waiting = (
            from one in _holds
            where one.Task is null || stage == HoldStage.Report
            from waiter in one.Hold.Waiting
            select (
                one.Hold,
                Waiter: waiter,
                Task: one.Task is { } like ? like with { Node = waiter.Node, Container = waiter.Container } : null
            )
        ).ToList();
        if (waiting.Exists(one => one.Task is null))
        {
            await _stack.LookAsync(cancellation); // for the address of the new peer
        }

        // A task that was starting when the fault began does not wait.
        var peers = Peers;
        var due = _stack
            .Tasks.Where(Covers)
            .Concat(waiting.Select(one => one.Task).OfType<StackTask>())
            .Where(task => task.Container.Length > 0 && _changes.GetValueOrDefault(task.Container)?.Peers != peers)
            .Where(task => _refusals.GetValueOrDefault(task.Container) < MaxRefusals)
            .Where(task => context.Lab.Condition(task.Node) == NodeCondition.Running);
        await Task.WhenAll(due.DistinctBy(task => task.Container).Select(task => ApplyAsync(task, cancellation)));
        foreach (var (hold, waiter, task) in waiting)
        {
            if (task is null || _changes.ContainsKey(task.Container) || Lapse is not null)
            {
                hold.Release(waiter);
            }
        }
    }

    /// <summary>Rules for other peers are removed only when the new ones are in effect.</summary>
    private async Task<string?> ApplyAsync(StackTask task, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(TaskFault.RequestLimit, context.Cluster.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        var (container, peers, earlier) = (
            new ContainerAccess(context.Cluster, _stack, task),
            Peers,
            _changes.GetValueOrDefault(task.Container)
        );
        ProcessIdentity? process = null;
        try
        {
            process = ProcFs.Find(await container.ProcessAsync(both.Token))?.Identity;
            _changes[task.Container] = new Change(task, process, peers, await change(container, context.Spec, both.Token));
            _changed.Enqueue(container);
        }
        catch (Exception e) when (IsGone(e) && !cancellation.IsCancellationRequested)
        {
            if (IsAlive(process) && _refusals.AddOrUpdate(task.Container, 1, (_, count) => count + 1) == MaxRefusals)
            {
                Lapse ??= $"a container of {task.Service} on {task.Node} did not get it: {e.Message}";
            }

            return $"{task}: {e.Message}";
        }

        if (earlier is not null)
        {
            await RestoreAsync(earlier, cancellation);
        }

        return null;
    }

    /// <summary>A container that has ended, or is being stopped, needs no repair. Neither does one whose node lost its power.</summary>
    private async Task RestoreAsync(Change one, CancellationToken cancellation)
    {
        try
        {
            await one.Undo(cancellation);
        }
        catch (EngineUnreachableException e) when (IsAlive(one.Process))
        {
            throw new LabException($"the container still runs, but its node cannot end the fault: {e.Message}", e);
        }
        catch (Exception e) when (IsGone(e) && !cancellation.IsCancellationRequested)
        {
            await _stack.LookAsync(cancellation);
            if (IsAlive(one.Process) && _stack.Tasks.Any(task => task.IsRunning && task.Container == one.Task.Container))
            {
                Lapse ??= $"something else has ended it for {one.Task.Service} on {one.Task.Node}: {e.Message}";
            }
        }
    }

    private sealed record Change(StackTask Task, ProcessIdentity? Process, string Peers, Func<CancellationToken, Task> Undo);
}
