using Swarm.Chaos.Histories;
using Swarm.Chaos.Stacks;

namespace Swarm.Chaos.Faults;

/// <summary>Records what a fault hit.</summary>
internal static class FaultReach
{
    public static IReadOnlyList<ServiceHit> Hits(FaultContext context, Injection injection)
    {
        // A fault of the network that names no node affects all of them.
        var isEverywhere = context.Claimed is [Claims.Network];
        return StackHits.Of(context.Stack?.Services ?? [], context.TasksBefore, task =>
            isEverywhere || context.Claimed.Contains(task.Node) || injection.Tasks.Any(hit => hit.Id == task.Id)
        );
    }

    public static FaultEvent Add(FaultEvent happened, FaultContext context, Injection injection)
    {
        var services = context.Stack?.Services ?? [];
        var nodes = context.Claimed.Intersect(context.Cluster.Nodes).ToList();
        var hits = Hits(context, injection);
        return happened with
        {
            Hits = hits,
            Nodes = nodes,
            SparesTasks = injection.SparesTasks,
            Error = happened.Error
                ?? injection.Lapse?.Invoke()
                ?? SparedClocks(context)
                ?? Spared(FaultCatalog.Of(context.Spec), hits, services),
            Unfelt = injection.Unfelt?.Invoke(),
            ChangesVersion = context.Spec.Version is not null,
            ReplacedServers = injection.ReplacedServers,
            Failure = injection.Failure,
            IsOnTasks = injection.Tasks.Count > 0,
            IsOpaque = FaultCatalog.Of(context.Spec) is CommandFault,
            Peers = Target.Names(context.Spec.To),
            Target = Exact(context.Spec.Target, injection.Tasks, nodes, context.TasksBefore, services),
        };
    }

    /// <summary>Says which data a fault of a disk has not reached, or returns <c>null</c>.</summary>
    internal static string? Spared(IFault fault, IReadOnlyList<ServiceHit> hits, IEnumerable<StackService> services) =>
        services
            .Where(service => fault.NeedsDisks && hits.Any(hit => hit.Service == service.Name))
            .SelectMany(service => service.BoundData, (service, path) => $"it spared the bind mount {path} of {service.Name}: use a volume")
            .FirstOrDefault();

    /// <summary>Returns a target that hits the same tasks wherever they run, such as "node of db.1" for "worker".</summary>
    internal static string? Exact(
        string? target,
        IReadOnlyList<StackTask> hit,
        IReadOnlyList<string> nodes,
        IReadOnlyList<StackTask> tasks,
        IReadOnlyCollection<StackService> services
    )
    {
        var asked = TaskTarget.Parse(target) ?? TaskTarget.ParseNodes(target);
        if (asked?.IsAll == true || target is Target.Nodes or Target.Managers)
        {
            return target;
        }

        if (nodes.Count == 0)
        {
            return hit is [{ Slot: > 0 }] ? TaskTarget.Of(hit, isAll: false, onNodes: false) : target;
        }

        var residents = tasks
            .Where(task => task is { IsRunning: true, Slot: > 0 } && nodes.Contains(task.Node) && asked?.Includes(task) != false)
            .OrderByDescending(task => services.Any(service => service.Name == task.Service && service.Data.Count > 0))
            .DistinctBy(task => task.Node)
            .ToList();
        return residents.Count == nodes.Count ? TaskTarget.Of(residents, nodes.Count > 1, onNodes: true) : target;
    }

    private static string? SparedClocks(FaultContext context) =>
        context.Stack is not null && FaultCatalog.Of(context.Spec).NeedsClocks
            ? "it spared the containers, which keep the clock of this machine"
            : null;
}
