using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Membership;

/// <summary>
/// Restores a cluster from a single manager after a permanent loss of quorum. The cluster's identity, certificates,
/// services and workers are kept. All other managers become workers, and what they do as managers is ignored.
/// </summary>
public static class ClusterRecovery
{
    /// <summary>
    /// Commits the recovery. Call this once the survivor leads as the only member, and before it serves other managers.
    /// Its control loops are already running, so conflicts with their changes are retried.
    /// </summary>
    /// <exception cref="IOException">The recovery could not be committed.</exception>
    /// <inheritdoc cref="Transaction"/>
    public static Task CommitAsync(
        IObjectStore store,
        string survivor,
        string address,
        CancellationToken cancellation,
        TimeProvider? time = null
    ) => CommitAsync(store, view => Transaction(view, survivor, address, time?.GetUtcNow()), cancellation);

    /// <summary>Returns when a service, a task or what they use was last written. Records of nodes change without any request.</summary>
    public static DateTimeOffset? LastChange(StoreView view, DateTimeOffset before)
    {
        IEnumerable<IStoreObject> records =
        [
            .. view.Clusters,
            .. view.Services,
            .. view.Tasks,
            .. view.Secrets,
            .. view.Configs,
            .. view.Networks,
            .. view.Volumes,
            .. view.RegistryTags,
        ];
        return view.TimeOfDay(
            records.Select(record => (DateTimeOffset?)record.Meta.UpdatedAt).Where(at => view.TimeOfDay(at) < before).Max()
        );
    }

    /// <exception cref="IOException">The transaction could not be committed.</exception>
    public static async Task CommitAsync(IObjectStore store, Func<StoreView, StoreTransaction> decide, CancellationToken cancellation)
    {
        try
        {
            await store.CommitAsync(view => (decide(view), true), nameTaken: null, cancellation, readsOtherObjects: false);
        }
        catch (Exception e) when (e is ControlException or NoLeaderException)
        {
            throw new IOException($"could not save the recovery: {e.Message}", e);
        }
    }

    /// <summary>Returns the transaction that performs the recovery.</summary>
    /// <param name="address">The host:port at which the survivor is reachable from now on.</param>
    /// <param name="now">
    /// The time of the recovery. Nodes never return to an older recovery, so of two recoveries from different survivors
    /// the later one must have the higher number, whatever each replica knows. With <c>null</c>, the number is only
    /// higher than those known to this replica.
    /// </param>
    /// <exception cref="InvalidOperationException">
    /// The survivor's replica is empty, so there is nothing to recover from.
    /// </exception>
    public static StoreTransaction Transaction(StoreView view, string survivor, string address, DateTimeOffset? now = null) =>
        Transaction(view, survivor, address, now, heard: 0);

    /// <param name="now">A time before the survivor began to lead.</param>
    /// <param name="heard">
    /// The highest number of a recovery that a node has reported. This one wins against it whatever the clocks say.
    /// </param>
    public static StoreTransaction Transaction(StoreView view, string survivor, string address, DateTimeOffset? now, long heard)
    {
        var cluster = ClusterOf(view);
        var self = view.Nodes.Find(survivor)
            ?? throw new InvalidOperationException("this manager's replica does not contain this node, so it cannot be recovered from");
        var next = Math.Max(cluster.Recoveries, heard) + 1;
        var number = now is { } date ? OwnNumber(view, survivor, least: Math.Max(next, date.ToUnixTimeSeconds())) : next;
        Survivor[] survivors = [.. cluster.Survivors, new() { NodeId = survivor, Recoveries = number }];
        var transaction = new StoreTransaction()
            .Update(
                cluster with
                {
                    Recoveries = number,
                    Survivors = [.. survivors.TakeLast(Thresholds.Current.Survivors)],
                    RecoveredState = LastChange(view, now ?? DateTimeOffset.MaxValue),
                }
            )
            .Update(
                self with
                {
                    Role = NodeRole.Manager,
                    Spec = self.Spec with { Role = NodeRole.Manager },
                    Manager = new ManagerStatus { Address = address },
                }
            );
        foreach (
            var node in view.Nodes.Where(node =>
                node.Id != survivor && (node.Manager is not null || node.Role == NodeRole.Manager || node.Spec.Role == NodeRole.Manager)
            )
        )
        {
            transaction.Update(node with { Role = NodeRole.Worker, Spec = node.Spec with { Role = NodeRole.Worker }, Manager = null });
        }

        return transaction;
    }

    /// <summary>
    /// Returns whether a calling manager still belongs to the cluster as it was before the latest recovery. Its replica
    /// does not contain that recovery, and the recovered cluster does not list it as a manager. The first condition
    /// alone is not enough, because a listed manager may lag behind or have just joined. One that was promoted again while it was away
    /// is not listed yet.
    /// </summary>
    public static bool IsOutdated(StoreView view, string nodeId, long recoveries) =>
        view.Cluster is { } cluster
        && recoveries < cluster.Recoveries
        && view.Nodes.Find(nodeId) is null or { Spec.Role: NodeRole.Worker } or { Manager: null, Status.State: NodeState.Down };

    internal static Cluster ClusterOf(StoreView view) =>
        view.Cluster ?? throw new InvalidOperationException("this manager's replica contains no cluster to recover");

    /// <summary>
    /// Rounds up to a number that no other manager would choose. After two recoveries with one number, nodes would follow both.
    /// </summary>
    private static long OwnNumber(StoreView view, string survivor, long least)
    {
        var managers = view.Nodes.Where(node => node.Manager is not null).Select(node => node.Id).Union([survivor]);
        var ranks = managers.Order(StringComparer.Ordinal).ToList();
        return least + ((ranks.IndexOf(survivor) + ranks.Count - (least % ranks.Count)) % ranks.Count);
    }
}
