using System.Collections.Immutable;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>Wakes the sessions of nodes affected by a commit.</summary>
internal sealed class ChangeNotifier(
    IObjectStore store,
    SessionTable sessions,
    NetworkTables tables,
    ProxyFeed proxy,
    ImageFeed images,
    VolumeFeed volumes,
    TimeProvider time
)
{
    /// <summary>
    /// Each node hears of each join, so many joins would cost with their square. While a network has no endpoints, the news waits this long
    /// for each of its nodes, and joins share a message.
    /// </summary>
    private static readonly TimeSpan JoinDelayPerNode = TimeSpan.FromMilliseconds(20),
        MaxJoinDelay = TimeSpan.FromSeconds(1);

    private ImmutableDictionary<string, NetworkTable> _networks = ImmutableDictionary<string, NetworkTable>.Empty;
    private volatile bool _areJoinsWaiting;

    internal async Task RunAsync(CancellationToken cancellation)
    {
        using var joins = time.CreateTimer(_ => NotifyOfJoins(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        using var feed = new StoreFeed(store);
        bool affectsProxy,
            affectsImages,
            affectsVolumes;
        Begin(feed.View);
        while (true)
        {
            await feed.WaitAsync(cancellation);
            (affectsProxy, affectsImages, affectsVolumes) = (false, false, false);
            feed.Read(Observe, gap => Begin(gap.View));
            if (affectsProxy && proxy.Update(feed.View))
            {
                NotifyAll();
            }

            if (affectsImages && images.Update(feed.View))
            {
                NotifyAll();
            }

            if (affectsVolumes && volumes.Update(feed.View))
            {
                NotifyAll();
            }

            NotifyNetworks(joins);
        }

        void Observe(StoreCommit commit)
        {
            Notify(commit);
            affectsProxy = affectsProxy || proxy.IsAffectedBy(commit);
            affectsImages |= commit.Changes.Any(change => change.Table == TableKind.Service);
            affectsVolumes |= commit.Changes.Any(change => change.Table != TableKind.Task);
        }
    }

    /// <summary>Wakes all sessions, and each compares its state with the newest view.</summary>
    private void Begin(StoreView view)
    {
        _networks = tables.Take().ByNetwork;
        proxy.Update(view);
        images.Update(view);
        volumes.Update(view);
        NotifyAll();
    }

    private void Notify(StoreCommit commit)
    {
        foreach (var change in commit.Changes)
        {
            switch (change.Object)
            {
                case SwarmTask task:
                    Notify(task.NodeId);
                    if (change.Old is SwarmTask old && old.NodeId != task.NodeId)
                    {
                        Notify(old.NodeId);
                    }

                    break;
                case Node node:
                    if ((change.Old as Node)?.Manager != (change.New as Node)?.Manager)
                    {
                        NotifyAll();
                    }

                    Notify(node.Id);
                    break;
                case Cluster:
                case Secret or Config when change.New is null:
                    NotifyAll();
                    break;
            }
        }
    }

    /// <summary>
    /// Wakes all nodes that take part in a network whose table has changed, or did before the change.
    /// </summary>
    private void NotifyNetworks(ITimer joins)
    {
        var now = tables.Take().ByNetwork;
        if (now == _networks)
        {
            return;
        }

        var nodes = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var (id, table) in now)
        {
            var before = _networks.GetValueOrDefault(id);
            if (HasOnlyGainedPeers(before, table))
            {
                Postpone(joins, table.Peers.Count * JoinDelayPerNode);
            }
            else if (!ReferenceEquals(before, table))
            {
                nodes.UnionWith(table.Peers.Keys);
                nodes.UnionWith(before?.Peers.Keys ?? []);
            }
        }

        nodes.UnionWith(_networks.Where(one => !now.ContainsKey(one.Key)).SelectMany(one => one.Value.Peers.Keys));
        _networks = now;
        foreach (var node in nodes)
        {
            Notify(node);
        }
    }

    /// <summary>The new nodes themselves are woken by the changes of their records.</summary>
    private static bool HasOnlyGainedPeers(NetworkTable? before, NetworkTable now) =>
        now.Peers.Count > before?.Peers.Count
        && now.Endpoints.IsEmpty
        && before.Endpoints.IsEmpty
        && now.Services == before.Services
        && ReferenceEquals(now.Keys, before.Keys)
        && before.Peers.All(now.Peers.Contains);

    private void Postpone(ITimer joins, TimeSpan delay)
    {
        if (!_areJoinsWaiting)
        {
            _areJoinsWaiting = true;
            joins.Change(delay < MaxJoinDelay ? delay : MaxJoinDelay, Timeout.InfiniteTimeSpan);
        }
    }

    private void NotifyOfJoins()
    {
        _areJoinsWaiting = false;
        NotifyAll();
    }

    private void Notify(string nodeId) => sessions.Find(nodeId)?.Changed.Set();

    private void NotifyAll()
    {
        foreach (var session in sessions.All)
        {
            session.Changed.Set();
        }
    }
}
