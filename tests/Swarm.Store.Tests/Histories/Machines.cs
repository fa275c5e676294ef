using Swarm.Store.Consensus.Raft;

namespace Swarm.Store.Tests.Histories;

/// <summary>
/// The nodes of a history, members or not. Each has a process with an open log at all times, which is down until it starts.
/// </summary>
internal sealed class Machines
{
    internal static readonly string[] Ids = ["a", "b", "c", "d", "e", "f"];

    private readonly World _world;
    private readonly string _root;
    private readonly SortedDictionary<string, Manager> _managers = new(StringComparer.Ordinal);
    private readonly int _snapshotEvery;
    private int _disks;

    internal Machines(World world, string root)
    {
        (_world, _root) = (world, root);
        _snapshotEvery = world.OneOf(2, 5, 15, 200);
        Network = new LossyNetwork(world, id => _managers[id]);
        foreach (var id in Ids)
        {
            _managers[id] = Open(id, new VolatileDisk(world, NewFolder()), id == Ids[0] ? RaftBootstrap.Found : RaftBootstrap.Join);
        }
    }

    internal event Action<Manager>? Starting;

    internal event Action<string>? Wiped;

    internal LossyNetwork Network { get; }

    internal IEnumerable<Manager> All => _managers.Values;

    /// <summary>The managers that take themselves for the leader.</summary>
    internal IReadOnlyList<Manager> Leaders => [.. All.Where(manager => manager is { IsUp: true, Raft.Leadership.IsLeader: true })];

    internal Manager this[string id] => _managers[id];

    internal void Start(string id)
    {
        if (_managers[id] is { HasStarted: false } manager)
        {
            Starting?.Invoke(manager);
            _world.Watch(manager.StartAsync());
        }
    }

    internal void Crash(string id, bool isPowerCut)
    {
        _world.Record(isPowerCut ? $"== {id} loses power" : $"== {id} is killed");
        _world.Count(isPowerCut ? "power cuts" : "kills");
        Replace(id, _managers[id].Disk.Copy(NewFolder(), isPowerCut));
    }

    /// <summary>Kills a node and damages its disk. If it refuses that disk, as it may, it gets the whole one back.</summary>
    internal void Damage(string id)
    {
        var disk = _managers[id].Disk.Copy(NewFolder(), isPowerCut: false);
        _world.Record($"== {id} is killed, and has {disk.Damage()}");
        try
        {
            Replace(id, disk);
        }
        catch (UntrustedLogException)
        {
            _world.Count("refused disks");
            Crash(id, isPowerCut: false);
        }
    }

    /// <summary>Deletes a node's log, as a manager does that has become a worker.</summary>
    internal void Wipe(string id)
    {
        _world.Record($"== {id} deletes its log");
        _world.Count("deleted logs");
        Replace(id, new VolatileDisk(_world, NewFolder()));
        Wiped?.Invoke(id);
    }

    private void Replace(string id, VolatileDisk disk)
    {
        var ended = _managers[id];
        _managers[id] = Open(id, disk, RaftBootstrap.Join);
        ended.End();
        _world.After(TimeSpan.Zero, () => _world.Watch(ended.Raft.DisposeAsync().AsTask()));
    }

    private Manager Open(string id, VolatileDisk disk, RaftBootstrap bootstrap)
    {
        var options = new RaftOptions
        {
            Directory = disk.Root,
            NodeId = id,
            Bootstrap = bootstrap,
            DataKeys = TestKeys.One,
            SnapshotEvery = _snapshotEvery * _world.OneOf(1, 2, 5),
            KeptBehindSnapshot = _world.OneOf(0, 0, 4, 100),
            SnapshotChunkTimeout = TimeSpan.FromSeconds(1),
            SnapshotInstallTimeout = TimeSpan.FromSeconds(1),
            MaxAppendBytes = Manager.MaxAppendBytes,
        };

        // Timeouts may differ between managers. With this one, a leader that is cut off notices it late, as after a pause of its process.
        options = _world.Chance(0.3) ? options with { AppendTimeout = TimeSpan.FromSeconds(3) } : options;
        return new Manager(_world, Network, options, disk);
    }

    private string NewFolder() => Path.Combine(_root, $"{++_disks}");
}
