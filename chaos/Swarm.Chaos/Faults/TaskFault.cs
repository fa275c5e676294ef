using Swarm.Api.Client;
using Swarm.Chaos.Access;
using Swarm.Chaos.Stacks;
using Swarm.Lab;
using Swarm.Lab.Processes;

namespace Swarm.Chaos.Faults;

/// <summary>A fault of containers of the stack. Derived classes change one container and restore it.</summary>
public abstract class TaskFault : IFault
{
    private protected const string NoPacket = "it matched no packet";

    /// <summary>The time limit for a request about one container. A stopping container may take its grace period.</summary>
    private protected static readonly TimeSpan RequestLimit = TimeSpan.FromSeconds(20);

    public abstract string Kind { get; }

    public IReadOnlyList<string> Targets => [];

    public virtual bool Lasts => true;

    public virtual FaultOptions Options => FaultOptions.None;

    /// <summary>Whether a container can have this kind several times at once. Different kinds always add up.</summary>
    internal virtual bool AddsUp => false;

    /// <exception cref="MissingSupportException">This machine cannot do what the fault needs.</exception>
    public virtual void RequireSupport() { }

    public async Task<Injection> InjectAsync(FaultContext context, CancellationToken cancellation)
    {
        if (await context.WaitTasksAsync(cancellation) is not { } tasks)
        {
            return Injection.Skip($"no running {context.Spec.Target} that is free of another {Kind}");
        }

        var containers = tasks.ToDictionary(task => task, task => new ContainerAccess(context.Cluster, context.Stack!, task));
        var changes = await Task.WhenAll(tasks.Select(task => ChangeAsync(task, containers[task], context, cancellation)));
        var done = tasks.Zip(changes).Where(pair => pair.Second.Error is null).ToList();
        if (done.Count == 0)
        {
            return Injection.Skip(changes[0].Error!);
        }

        return new Injection(
            $"{string.Join(", ", done.Select(pair => pair.First))} {Describe(context.Spec)}",
            Lasts ? token => Task.WhenAll(done.Select(pair => pair.Second.Undo!(token))) : null
        )
        {
            Tasks = [.. done.Select(pair => pair.First)],
            OutOfTouch = [],
            Unfelt = () => containers.Values.All(container => container.Unfelt is not null) ? containers[tasks[0]].Unfelt : null,
            Problem = changes.Select(change => change.Error).FirstOrDefault(error => error is not null),
        };
    }

    /// <summary>What happened to the tasks, such as "killed".</summary>
    protected abstract string Describe(FaultSpec spec);

    /// <summary>Changes one container. Returns how it is restored.</summary>
    protected abstract Task<Func<CancellationToken, Task>> ChangeAsync(
        ContainerAccess container,
        FaultSpec spec,
        CancellationToken cancellation
    );

    private async Task<(Func<CancellationToken, Task>? Undo, string? Error)> ChangeAsync(
        StackTask task,
        ContainerAccess container,
        FaultContext context,
        CancellationToken cancellation
    )
    {
        using var limit = new CancellationTokenSource(RequestLimit, context.Cluster.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            var process = ProcFs.Find(await container.ProcessAsync(both.Token))?.Identity;
            var undo = await ChangeAsync(container, context.Spec, both.Token);
            return (token => RestoreAsync(undo, process, token), null);
        }
        catch (Exception e) when (IsGone(e) && !cancellation.IsCancellationRequested)
        {
            return (null, $"{task}: {e.Message}");
        }
    }

    /// <summary>A container that ended meanwhile needs no repair. Neither does one whose node lost its power.</summary>
    private static async Task RestoreAsync(Func<CancellationToken, Task> undo, ProcessIdentity? process, CancellationToken cancellation)
    {
        try
        {
            await undo(cancellation);
        }
        catch (EngineUnreachableException e) when (process is not null && ProcFs.Find(process) is { Dead: false })
        {
            throw new LabException($"the container still runs, but its node cannot end the fault: {e.Message}", e);
        }
        catch (Exception e) when (IsGone(e) && !cancellation.IsCancellationRequested)
        {
            // The container has ended, or is being stopped.
        }
    }

    private static bool IsGone(Exception e) => e is IOException || ClusterAccess.IsNoAnswer(e);
}
