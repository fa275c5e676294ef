using System.Collections.Immutable;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>
/// Records in the nodes where tasks have data that cannot move: their <see cref="BindHome"/>, and the data that no task owns. There an
/// entry outlives the task, and also the service, so that a stack which is removed and deployed again finds its data.
/// </summary>
internal sealed class BindHomeLoop : ControlLoop
{
    /// <summary>Beyond it, a node forgets the oldest entries of services that no longer exist.</summary>
    internal const int MaxPerNode = 256;

    /// <summary>A task that has not reported yet counts from the moment at which it may start.</summary>
    private static readonly TableIndex<SwarmTask> Writers = TableIndex<SwarmTask>.Where(task =>
        task.Status.Container is { Storage.Length: > 0 } or { LocalBinds.Length: > 0 }
            ? task.DesiredState is TaskState.Running or TaskState.Shutdown && !task.IsWithdrawn
            : task is { ExpectedStorage.Length: > 0, DesiredState: TaskState.Running, Status.State: <= TaskState.Running }
    );

    internal override string Name => "bind mounts";

    internal override void Observe(StoreCommit commit)
    {
        if (commit.Changes.Any(change => Concerns(commit.View, change)))
        {
            Mark(Name);
        }
    }

    protected override void Begin(StoreView view) => Mark(Name);

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        var all = ClaimsOf(view).ToList();

        // The newest task says whose the data is. A task on a silent node may have been replaced long ago.
        var newest = all.DistinctBy(claim => claim.Key).ToList();
        var homes = newest.FindAll(claim => claim.Data.IsOwned && Responds(view.Nodes.Find(claim.Task.NodeId)));
        var released = newest.Where(claim => claim.Data.IsDisposable).Select(claim => claim.Key).ToList();
        var common = all.Where(claim => claim.Data is { HoldsData: true, IsOwned: false } && VolumeMap.IsActive(claim.Task));
        var byNode = homes.Concat(common).ToLookup(claim => claim.Task.NodeId);
        foreach (var node in view.Nodes)
        {
            var servers = Bounded(view, Next(node.ServerData, claim => claim.Data.Place == MountPlace.Server));
            var writes = node.ServerWrites.Where(entry => MayBeWritten(view, node, entry));
            var next = node with
            {
                BindData = Bounded(view, Next(node.BindData, claim => claim.Data is { IsOwned: true, Place: not MountPlace.Server })),
                SharedBinds = Bounded(
                    view,
                    [
                        .. node
                            .SharedBinds.Except(released)
                            .Union(Here(claim => claim.Data is { IsOwned: false, Place: not MountPlace.Server })),
                    ]
                ),
                ServerData = servers,
                ServerWrites = [.. writes.Union(Here(claim => claim.Task.Status.State <= TaskState.Running)).Intersect(servers)],
            };
            if (!ListsOf(node).Zip(ListsOf(next)).All(pair => pair.First.SequenceEqual(pair.Second)) && batch.HasRoom(1))
            {
                batch.Update(next);
            }

            IEnumerable<string> Here(Func<Claim, bool> belongs) => byNode[node.Id].Where(belongs).Select(claim => claim.Key);

            List<string> Next(ImmutableArray<string> entries, Func<Claim, bool> belongs)
            {
                var moved = homes.Where(home => home.Task.NodeId != node.Id || !belongs(home)).Select(home => home.Key);
                return [.. entries.Except(moved).Except(released).Union(Here(belongs))];
            }
        }
    }

    private static bool Responds(Node? node) => node?.Status.State is NodeState.Ready or NodeState.Suspect;

    private static ImmutableArray<string>[] ListsOf(Node node) => [node.BindData, node.SharedBinds, node.ServerData, node.ServerWrites];

    /// <summary>The managers give up the tasks of a silent node, so only a node that responds can show that none is left.</summary>
    private static bool MayBeWritten(StoreView view, Node node, string entry) =>
        !Responds(node)
        || view.TasksOnNode(node.Id)
            .Where(task => task.Status.State <= TaskState.Running)
            .Any(task =>
                task.Spec.Container.Mounts.Any(mount => BindHome.KeyOf(task, mount) == entry || BindHome.KeyOf(task, mount.Source) == entry)
            );

    private static ImmutableArray<string> Bounded(StoreView view, List<string> entries)
    {
        var unused = entries.Where(entry => view.Services.FindByName(BindHome.Parse(entry).Service) is null);
        return [.. entries.Except(unused.Take(entries.Count - MaxPerNode))];
    }

    private static bool Concerns(StoreView view, StoreChange change) =>
        change.Object switch
        {
            SwarmTask task when view.Nodes.Find(task.NodeId)?.ServerWrites.IsEmpty == false => true,
            SwarmTask task => Writers.Includes(task) && FixedData.Of(view, task).Any(),
            Service service => !service.Spec.Task.Container.Mounts.IsEmpty,
            Node node => node.Status.State != (change.Old as Node)?.Status.State,
            var other => other is ServiceVolume { IsUnbound: true },
        };

    /// <summary>Returns the newest first. A command of `service run` goes to the data of its service, and takes none along.</summary>
    private static IEnumerable<Claim> ClaimsOf(StoreView view) =>
        from task in view.Tasks.In(Writers)
        from data in FixedData.Of(view, task)
        where task.Run is null || VolumeMap.IsActive(task)
        orderby VolumeMap.IsActive(task) descending, task.Run is null descending, task.Meta.CreatedAt descending
        select new Claim(BindHome.KeyOf(task, data.Source), task, data);

    private sealed record Claim(string Key, SwarmTask Task, MountClass Data);
}
