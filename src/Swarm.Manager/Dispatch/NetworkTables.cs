using System.Collections.Immutable;
using Swarm.Model;
using Swarm.Rpc.Dispatch;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>A view of the store with the network tables derived from it.</summary>
/// <param name="ByNetwork">Network tables by network id. An unchanged table keeps its instance and its index.</param>
internal sealed record NetworkSnapshot(StoreView View, ImmutableDictionary<string, NetworkTable> ByNetwork);

/// <summary>
/// Maintains the tables of all networks for all sessions of a term, updating only what a commit affects. Snapshots
/// reflect everything committed before the call. Thread-safe.
/// </summary>
internal sealed class NetworkTables(IObjectStore store) : IDisposable
{
    /// <summary>Maximum number of cached changes.</summary>
    private static readonly int MaxChanges = Thresholds.Current.CachedTableChanges;

    private readonly Lock _lock = new();
    private readonly Dictionary<(long From, long To, string NetworkId), NetworkChange> _changes = [];
    private StoreFeed? _feed;
    private bool _ended;
    private NetworkTablesBuilder? _builder;
    private NetworkSnapshot _snapshot = new(StoreView.Empty, ImmutableDictionary<string, NetworkTable>.Empty);

    /// <summary>Returns the newest snapshot, or the last one after disposal.</summary>
    internal NetworkSnapshot Take()
    {
        lock (_lock)
        {
            if (!_ended)
            {
                CatchUp();
            }

            return _snapshot;
        }
    }

    /// <summary>
    /// Returns the change between two versions of a table. It is shared by all sessions that have the same old version.
    /// </summary>
    internal NetworkChange Between(NetworkTable? old, NetworkTable now)
    {
        if (old is null)
        {
            return NetworkChange.Between(null, now);
        }

        lock (_lock)
        {
            var key = (old.Index, now.Index, now.Network.Id);
            if (!_changes.TryGetValue(key, out var change))
            {
                // Changes from older versions only help sessions that lag behind, so they are not worth the memory.
                if (_changes.Count >= MaxChanges)
                {
                    _changes.Clear();
                }

                _changes.Add(key, change = NetworkChange.Between(old, now));
            }

            return change;
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _ended = true;
            _feed?.Dispose();
        }
    }

    private void CatchUp()
    {
        _feed ??= new StoreFeed(store);
        _feed.AwaitDeliveries();
        _feed.Read(commit => _builder?.Observe(commit), onGap: _ => _builder = null);
        if (_builder is null || !ReferenceEquals(_feed.View, _snapshot.View))
        {
            _builder ??= new NetworkTablesBuilder(_feed.View);
            _snapshot = _builder.Take(_feed.View, _snapshot);
        }
    }
}
