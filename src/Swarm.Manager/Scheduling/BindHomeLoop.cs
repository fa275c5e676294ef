using System.Collections.Immutable;
using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>
/// Records the <see cref="BindHome"/> of running tasks in their nodes, and the paths that replicas share. There an entry outlives the task,
/// and also the service, so that a stack which is removed and deployed again finds its data.
/// </summary>
internal sealed class BindHomeLoop : ControlLoop
{
    /// <summary>Beyond it, a node forgets the oldest entries of services that no longer exist.</summary>
    internal const int MaxPerNode = 256;

    private static readonly TableIndex<Service> WithBinds = TableIndex<Service>.Where(service => BindHome.MayBeIn(service.Spec.Task));

    internal override string Name => "bind mounts";

    internal override void Observe(StoreCommit commit)
    {
        if (commit.Changes.Any(Concerns))
        {
            Mark(Name);
        }
    }

    protected override void Begin(StoreView view) => Mark(Name);

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        var homes = Claims(view, BindHome.MountsOf).DistinctBy(claim => claim.Key).ToList();
        var shared = Claims(view, BindHome.SharedMountsOf).ToLookup(claim => claim.NodeId, claim => claim.Key);
        foreach (var node in view.Nodes)
        {
            var isHere = homes.ToLookup(home => home.NodeId == node.Id, home => home.Key);
            var own = node.BindData.Except(isHere[false]).Union(isHere[true]).ToList();
            var common = node.SharedBinds.Union(shared[node.Id]).ToList();
            if (!(own.SequenceEqual(node.BindData) && common.SequenceEqual(node.SharedBinds)) && batch.HasRoom(1))
            {
                batch.Update(node with { BindData = Bounded(view, own), SharedBinds = Bounded(view, common) });
            }
        }
    }

    private static ImmutableArray<string> Bounded(StoreView view, List<string> entries)
    {
        var unused = entries.Where(entry => view.Services.FindByName(BindHome.Parse(entry).Service) is null);
        return [.. entries.Except(unused.Take(entries.Count - MaxPerNode))];
    }

    private static bool Concerns(StoreChange change) =>
        change.New switch
        {
            SwarmTask task => task.Status.Container?.LocalBinds.Length > 0 && BindHome.MayBeIn(task.Spec),
            Service service => BindHome.MayBeIn(service.Spec.Task),
            _ => false,
        };

    private static IEnumerable<(string Key, string NodeId)> Claims(
        StoreView view,
        Func<ServiceSpec, SwarmTask, IEnumerable<Mount>> mountsOf
    ) =>
        from service in view.Services.In(WithBinds)
        from task in view.TasksOfService(service.Id).OrderByDescending(task => task.Meta.CreatedAt)
        where task is { DesiredState: TaskState.Running, Status: { State: <= TaskState.Running, Container: not null } }
        from mount in mountsOf(view.Services.Find(task.Run?.ServiceId ?? "")?.Spec ?? service.Spec, task)
        where task.Status.Container!.LocalBinds.Split('\n').Contains(mount.Target)
        select (BindHome.KeyOf(task, mount), task.NodeId);
}
