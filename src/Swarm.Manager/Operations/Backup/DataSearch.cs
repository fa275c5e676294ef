using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Inventory;
using Swarm.Manager.Loops;
using Swarm.Manager.Operations.Images;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Operations.Backup;

/// <summary>Finds <see cref="AwaitedData"/>, and the paths of machines that have joined again. Runs on the leader.</summary>
internal sealed class DataSearch(IObjectStore store, ClusterPaths paths, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    internal async Task RunAsync(CancellationToken leading)
    {
        while (true)
        {
            await time.NextPollAsync(Interval, leading);
            await SearchAsync(store.View, leading);
            await FollowPathsAsync(store.View, leading);
        }
    }

    /// <summary>A new machine may have the old host name, so an entry passes to it only if it has files at that path.</summary>
    private async Task FollowPathsAsync(StoreView view, CancellationToken cancellation)
    {
        var pairs =
            from old in view.Nodes
            where !old.BindData.IsEmpty && VolumeTexts.AbsenceOf(old) is not null
            from node in view.Nodes.Where(node =>
                node.Description.Hostname == old.Description.Hostname && node.Status.State == NodeState.Ready
            )

            // A machine that has been a member beside the old one is another. A departure may be noticed a little late.
            where node.Meta.CreatedAt > old.Meta.CreatedAt && node.Meta.CreatedAt > old.Status.Since - NodeHealth.Patience
            select (old, node);
        foreach (var (old, node) in pairs)
        {
            List<string> found = [];
            foreach (var key in old.BindData)
            {
                var (service, slot, source) = BindHome.Parse(key);
                if (view.Services.FindByName(service) is { } user && await HasAsync(ServiceNeeds.Expand(user, source, slot, node)))
                {
                    found.Add(key);
                }
            }

            if (found.Count > 0)
            {
                var transaction = new StoreTransaction()
                    .Update(old with { BindData = old.BindData.RemoveRange(found) })
                    .Update(node with { BindData = [.. node.BindData.Union(found)] });
                await store.TryCommitAsync(transaction, time, cancellation);
            }

            async Task<bool> HasAsync(string path) =>
                await paths.HasAsync(node, new AwaitedData { Source = path, Name = path }, cancellation) == true;
        }
    }

    private async Task SearchAsync(StoreView view, CancellationToken cancellation)
    {
        if (view.Cluster is not { AwaitedData.IsEmpty: false } cluster)
        {
            return;
        }

        List<AwaitedData> next = [];
        var mounts = cluster.AwaitedData.GroupBy(data => (data.Service, data.Source, data.Slot));
        foreach (var data in mounts.Where(copies => !IsInUse(view, [.. copies])).SelectMany(copies => copies))
        {
            next.Add(await AskAsync(view, data, cancellation));
        }

        if (!next.SequenceEqual(cluster.AwaitedData))
        {
            var changed = cluster with { AwaitedData = AwaitedData.Remaining(next) };
            await store.TryCommitAsync(new StoreTransaction().Update(changed), time, cancellation);
        }
    }

    /// <summary>Once a task runs on the data, the cluster records it as it does any other.</summary>
    private static bool IsInUse(StoreView view, List<AwaitedData> copies) =>
        copies.TrueForAll(data => data.NodeId.Length > 0)
        && copies.Exists(data =>
            view.TasksOnNode(data.NodeId).Any(task => data.IsFor(task) && task.Status.State is TaskState.Running or TaskState.Complete)
        );

    /// <summary>A new machine may have the old host name, so the name alone proves nothing.</summary>
    private async Task<AwaitedData> AskAsync(StoreView view, AwaitedData data, CancellationToken cancellation)
    {
        var mayBeHalfCopied = view.Cluster!.AwaitedData.Any(other => other.IsSharedWith(data) && other.EmptyNodeId.Length > 0);
        if (view.Nodes.Find(data.NodeId) is not null || mayBeHalfCopied)
        {
            return data;
        }

        var named = view.Nodes.Where(node => node.Description.Hostname == data.Hostname && node.Status.State == NodeState.Ready).ToList();
        if (named is not [var host] || host.Id == data.EmptyNodeId || await paths.HasAsync(host, data, cancellation) is not { } isFound)
        {
            return data with { NodeId = "" };
        }

        return isFound ? data with { NodeId = host.Id } : data with { NodeId = "", EmptyNodeId = host.Id };
    }
}
