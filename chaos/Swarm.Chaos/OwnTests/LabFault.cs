using Swarm.Api.Wire;
using Swarm.Chaos.Access;
using Swarm.Chaos.Faults;
using Swarm.Chaos.Stacks;
using Swarm.Compose.Conversion;
using Swarm.Lab.Nodes;
using Swarm.Lab.Processes;
using LabApi = Swarm.Lab.Lab;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Chaos.OwnTests;

/// <summary>A fault of a service in a running lab. It lasts until it is disposed.</summary>
public sealed class LabFault : IAsyncDisposable
{
    /// <summary>EWOULDBLOCK, the error of flock(2).</summary>
    private const int Locked = 11;

    private static readonly TimeSpan RequestLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly ClusterAccess _cluster;
    private readonly FaultRequest _request;
    private readonly TaskCompletionSource<string> _began = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _end = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private LabFault(ClusterAccess cluster, FaultRequest request)
    {
        (_cluster, _request) = (cluster, request);
        Held = HoldAsync();
    }

    /// <summary>What was done, such as "shop_db.1 on m1 paused".</summary>
    public string Description { get; private set; } = "";

    /// <summary>Why the fault had no effect, such as "it matched no packet", or <c>null</c>. That is known once it has ended.</summary>
    public string? Unfelt { get; private set; }

    /// <summary>Which traffic a fault of HTTP could not change, or <c>null</c>. That is known once it has ended.</summary>
    public string? Untouched { get; private set; }

    /// <summary>Whether the kind has no effect once it has ended, unlike a kill or an update.</summary>
    public bool Lasts { get; private set; }

    /// <summary>Completes when the fault has ended, and the tasks run again.</summary>
    public Task Held { get; }

    /// <summary>Applies a fault as `swarm chaos fault` does, and returns when it is in effect.</summary>
    /// <param name="target">A service, or a target such as "task of db" or "node of db".</param>
    /// <param name="keys">Further keys, such as "delay=200ms" or "for=10s".</param>
    /// <exception cref="RunException">The fault is invalid, or did not happen.</exception>
    public static Task<LabFault> StartAsync(LabApi lab, string kind, string target, params string[] keys) =>
        StartAsync(lab, FaultRequest.Parse(kind, target, keys));

    /// <summary>Ends the fault, and waits until the tasks that it hit run again.</summary>
    /// <exception cref="RunException">The fault has lapsed, or the tasks do not run afterwards.</exception>
    public async ValueTask DisposeAsync()
    {
        _end.TrySetResult();
        await Held;
    }

    public static async Task<LabFault> StartAsync(LabApi lab, FaultRequest request)
    {
        var fault = new LabFault(await ClusterAccess.OfSurveyAsync(lab, CancellationToken.None), request);
        await await Task.WhenAny(fault._began.Task, fault.Held);
        fault.Description = await fault._began.Task;
        return fault;
    }

    /// <summary>None of this is cancelled, because it would leave the fault half done.</summary>
    private async Task HoldAsync()
    {
        using var cluster = _cluster;
        var never = CancellationToken.None;
        var services = await cluster.AskAsync((client, token) => client.ServicesAsync(token), RequestLimit, never);
        var spec = _request.Read(cluster, services);
        var fault = FaultCatalog.Of(spec);
        var note = new AskedFaults(cluster.Lab);
        RequireSupport(fault, note.AreExpected);
        var stack = new StackWatch(cluster, Described(services));
        stack.ReadAddresses(services);
        await stack.LookAsync(never);
        await using var watching = new BackgroundWork(stack.RunAsync, never);

        var incomplete = stack.Incomplete.Select(service => service.Value.Name).ToList();
        await using var turn = ClaimAcrossProcesses(fault, spec);
        var context = new FaultContext(cluster, new Claims(), spec, new SeededRandom(1), stack)
        {
            Began = what => _began.TrySetResult(what),
        };
        Lasts = fault.Lasts;
        var start = cluster.Time.GetUtcNow();
        var injection = await fault.InjectAsync(context, never);
        var hits = FaultReach.Hits(context, injection);
        var hit = hits.Select(one => one.Service).ToList();
        note.Begin(
            spec.Kind,
            hits.SelectMany(one => one.IsWhole && injection.Tasks.Count > 0 ? [one.Service] : one.Names),
            context.Claimed.Intersect(cluster.Nodes),
            start
        );
        string? lapse = null;
        try
        {
            if (injection.Skipped || injection.Problem is not null)
            {
                throw new RunException($"{spec.Kind} did not happen: {injection.Problem ?? injection.What}");
            }

            lapse = await LastAsync(injection.What, watchesNodes: fault is { Lasts: true, Kind: not NetworkFault.Flap }, context.Claimed);
        }
        finally
        {
            await (injection.Undo?.Invoke(never) ?? Task.CompletedTask);
            note.End();
        }

        var now = await cluster.AskAsync((client, token) => client.ServicesAsync(token), StartLimit, never);
        lapse ??= Escaped(spec, injection, stack, hit.Concat(Target.Names(spec.To)), now);

        // An incomplete service may stay so. But the fault may have waited for one of its tasks, and what ran then must run again.
        var enough = incomplete.ToDictionary(service => service, service => StackWatch.Running(service, context.TasksBefore));
        var affected = Described(now.IntersectBy(hit.Select(stack.IdOf), service => service.ID));
        await WaitCompleteAsync(new StackWatch(cluster, affected) { Enough = enough });
        note.End();
        if ((lapse ?? injection.Lapse?.Invoke()) is { } reason)
        {
            throw new RunException($"{spec.Kind} has lapsed: {reason}");
        }

        (Unfelt, Untouched) = (injection.Unfelt?.Invoke(), injection.Untouched?.Invoke());
    }

    /// <param name="isOfRun">Whether a run applies its own faults to the lab.</param>
    private void RequireSupport(IFault fault, bool isOfRun)
    {
        (fault as TaskFault)?.RequireSupport();
        if (isOfRun && fault is NetworkFault && _cluster.Lab.Record.Cuts.Length > 0)
        {
            throw new RunException($"{fault.Kind} did not happen: the run holds the network between the nodes");
        }

        // A node that is started from a run's tests would have mounts that no other process sees. The command leaves their namespaces.
        if (fault is NodeFault && Environment.GetEnvironmentVariable(LabNamespaces.Variable) is not null)
        {
            throw new RunException($"the tests of a chaos run must ask for '{fault.Kind}' of a node with the command 'swarm chaos fault'");
        }
    }

    /// <summary>Waits for the end. Returns why a fault of nodes or of their network has lapsed, or <c>null</c>.</summary>
    private async Task<string?> LastAsync(string what, bool watchesNodes, IReadOnlyList<string> claimed)
    {
        // A node that runs may fail because of the fault, or by another one.
        var away = claimed.Intersect(_cluster.Nodes).Where(node => _cluster.Lab.Condition(node) != NodeCondition.Running).ToList();
        var (start, first, hasChanged) = (_cluster.Time.GetTimestamp(), StateOf(claimed, away), false);
        _began.TrySetResult(what);
        while (!_end.Task.IsCompleted && _cluster.Time.GetElapsedTime(start) < (_request.Length ?? TimeSpan.MaxValue))
        {
            await Task.WhenAny(_end.Task, Task.Delay(PollInterval, _cluster.Time));
            hasChanged |= watchesNodes && StateOf(claimed, away) != first;
        }

        return hasChanged ? $"another command has changed the lab after {what}" : null;
    }

    private string StateOf(IReadOnlyList<string> claimed, List<string> away)
    {
        var lab = _cluster.Lab;
        if (!claimed.Contains(Claims.Network))
        {
            return $"{string.Join(' ', away.Select(lab.Condition))} {string.Join(' ', claimed.Intersect(_cluster.Nodes).Select(lab.Disk))}";
        }

        var record = lab.Record;
        return $"{string.Join(' ', record.Cuts)} {record.Delay} {string.Join(' ', record.Nodes.Select(node => node.Loss))}";
    }

    /// <summary>Locks a file for a fault that another command's would replace or undo. Otherwise returns <c>null</c>.</summary>
    private FileStream? ClaimAcrossProcesses(IFault fault, FaultSpec spec)
    {
        var subject = fault switch
        {
            NetworkFault => "the network between the nodes",
            TaskFault { AddsUp: false, Lasts: true } => $"the {spec.Kind} of {TaskTarget.Parse(spec.Target)!.Service}",
            _ => null,
        };
        try
        {
            var folder = _cluster.Lab.Host.LabData(_cluster.Lab.Name);
            return subject is null
                ? null
                : File.Open(Path.Combine(folder, "." + subject), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException e) when (e.HResult == Locked)
        {
            throw new RunException($"{spec.Kind} did not happen: another command holds {subject}", e);
        }
    }

    private static Dictionary<string, Histories.StackService> Described(IEnumerable<Service> services) =>
        services.ToDictionary(service => service.ID, service => ServiceDescription.Of(new StackService(service.Spec!.Name!, service.Spec)));

    /// <summary>Returns what has replaced a target that the fault cannot follow, or <c>null</c>.</summary>
    private static string? Escaped(
        FaultSpec spec,
        Injection injection,
        StackWatch stack,
        IEnumerable<string> names,
        IReadOnlyList<Service> now
    )
    {
        if (
            spec.Undo is not null
            && injection.Tasks.ExceptBy(stack.Tasks.Select(task => task.Id), task => task.Id).FirstOrDefault() is { } gone
        )
        {
            return $"{gone} was replaced";
        }

        var again = now.FirstOrDefault(service => names.Contains(service.Spec!.Name) && !stack.Expected.ContainsKey(service.ID));
        return again is null ? null : $"{again.Spec!.Name} was removed and created again";
    }

    private async Task WaitCompleteAsync(StackWatch stack)
    {
        var start = _cluster.Time.GetTimestamp();
        while (await stack.MissingAsync([], CancellationToken.None) is [var problem, ..])
        {
            if (_cluster.Time.GetElapsedTime(start) > StartLimit)
            {
                throw new RunException($"{_request.Kind} has ended, but after {StartLimit.TotalSeconds} s {problem}");
            }

            await Task.Delay(PollInterval, _cluster.Time);
        }
    }
}
