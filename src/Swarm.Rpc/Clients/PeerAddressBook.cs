using System.Collections.Immutable;
using MessagePack;
using Swarm.Model;
using Swarm.Rpc.Dispatch;
using Swarm.Security;

namespace Swarm.Rpc.Clients;

/// <summary>
/// A durable address book of the managers by node id, so that a node knows them after a restart. Only the leader
/// decides who is a manager: <see cref="TryFollow"/>, <see cref="Set"/>, <see cref="Remove"/>.
/// Information from other nodes only corrects addresses and adds candidates to contact, because a demoted node may
/// still have its old certificate.
/// </summary>
public sealed class PeerAddressBook
{
    /// <summary>Maximum number of managers, and of other candidates to contact.</summary>
    public const int MaxPeers = 256;

    public const string FileName = "managers";

    private static readonly ImmutableSortedDictionary<string, string> Empty = ImmutableSortedDictionary.Create<string, string>(
        StringComparer.Ordinal
    );

    private readonly Lock _writing = new();
    private readonly NodeDirectory _folder;

    // Changed under the lock: the last addresses from the store, and the peers that have called since the start.
    private readonly Dictionary<string, string> _stored = new(StringComparer.Ordinal);
    private volatile ImmutableHashSet<string> _heard = ImmutableHashSet.Create<string>(StringComparer.Ordinal);
    private volatile ImmutableSortedDictionary<string, string> _unconfirmed = Empty;
    private volatile ImmutableSortedDictionary<string, string> _addresses = Empty;

    // What the file has besides the addresses.
    private volatile PeerAddresses _history = new();

    /// <exception cref="IOException">The folder cannot be read.</exception>
    /// <exception cref="MessagePackSerializationException">The file is corrupted.</exception>
    public PeerAddressBook(NodeDirectory folder)
    {
        _folder = folder;
        if (folder.Read(FileName) is { } saved)
        {
            var known = Codec.Deserialize<PeerAddresses>(saved);
            _addresses = Empty.SetItems(known.Peers.Select(peer => KeyValuePair.Create(peer.NodeId, peer.Address)));
            _history = known with { Peers = [] };
        }
    }

    /// <summary>
    /// Handles write errors in place of the caller, so that they do not affect the caller's own work. If <c>null</c>,
    /// the caller gets the exception. Must not call back. <see cref="Save"/> writes the changes later.
    /// </summary>
    public Action<IOException>? WriteFailed { private get; set; }

    /// <summary>The host:port of the managers by node id.</summary>
    public ImmutableSortedDictionary<string, string> Addresses => _addresses;

    /// <summary>
    /// The host:port by node id of nodes that are only said to be managers, by themselves or by others. They may know
    /// the leader.
    /// </summary>
    public ImmutableSortedDictionary<string, string> Unconfirmed => _unconfirmed;

    /// <summary>The highest <see cref="Cluster.Recoveries"/> that this node has followed.</summary>
    public long Recoveries => _history.Recoveries;

    /// <inheritdoc cref="PeerAddresses.RemovedNodes"/>
    internal ImmutableArray<string> RemovedNodes => _history.RemovedNodes;

    /// <inheritdoc cref="PeerAddresses.WasRemoved"/>
    public bool WasRemoved => _history.WasRemoved;

    /// <inheritdoc cref="PeerAddresses.Survivors"/>
    public ImmutableArray<Survivor> Survivors => _history.Survivors;

    /// <summary>Returns whether a cluster with these survivors was recovered on a node of whose removal this one was told.</summary>
    public bool Refuses(ImmutableArray<Survivor> survivors) => survivors.Any(one => one.IsRemovedFor(Recoveries, RemovedNodes));

    public bool IsRemoved(string nodeId) => RemovedNodes.Contains(nodeId);

    /// <summary>Returns whether that number belongs to a recovery that has happened since this node last followed a leader.</summary>
    public bool HasMissed(long? recoveries) => !_history.IsNew && recoveries > Recoveries;

    /// <summary>Forgets everything, and records the managers of a cluster that this node has just entered.</summary>
    public void Begin(ImmutableArray<ManagerAddress> managers) => Replace(managers, _ => new PeerAddresses { IsNew = true });

    /// <summary>Records what a message of the followed leader says.</summary>
    internal void Apply(SessionMessage message)
    {
        Replace(message.Managers, history =>
            history with
            {
                RemovedNodes = Newer(history.RemovedNodes, message.RemovedNodes),
                Survivors = Newer(history.Survivors, message.Survivors),
            }
        );

        // Equal content keeps the array, so that the file is not written again.
        static ImmutableArray<T> Newer<T>(ImmutableArray<T> known, ImmutableArray<T>? sent) =>
            sent is { } items && !items.SequenceEqual(known) ? items : known;
    }

    public void RecordOwnRemoval(bool isRemoved) => Replace([], history => history with { WasRemoved = isRemoved });

    /// <summary>Returns the address of a node, whether or not it is a confirmed manager.</summary>
    public string? Find(string nodeId) => _addresses.GetValueOrDefault(nodeId) ?? _unconfirmed.GetValueOrDefault(nodeId);

    /// <summary>Adds a manager or updates its address. Returns once the change is durable.</summary>
    /// <exception cref="IOException">The change could not be stored and only lasts until the next restart.</exception>
    public void Set(string nodeId, string address)
    {
        if (_addresses.GetValueOrDefault(nodeId) != address)
        {
            Change(book => book.Count < MaxPeers || book.ContainsKey(nodeId) ? book.SetItem(nodeId, address) : book);
        }
    }

    /// <summary>
    /// Records the address that a peer advertises. It takes precedence until the store has a new one. While the
    /// managers are looking for each other, the store cannot be updated and would bring back the old address.
    /// </summary>
    /// <exception cref="IOException">The change could not be stored and only lasts until the next restart.</exception>
    public void SetReported(string nodeId, string address)
    {
        // This runs for every consensus call, so it must not wait for disk writes of others.
        if (!_heard.Contains(nodeId) || Find(nodeId) != address)
        {
            Learn(nodeId, address, isFromPeer: true);
        }
    }

    /// <summary>
    /// Records the address of a peer as reported by another node. Ignored if the peer itself has called.
    /// </summary>
    /// <exception cref="IOException">The change could not be stored and only lasts until the next restart.</exception>
    public void Hint(string nodeId, string address) => Learn(nodeId, address, isFromPeer: false);

    /// <summary>Writes the current state, after an earlier write has failed.</summary>
    /// <exception cref="IOException">The write failed again.</exception>
    public void Save()
    {
        lock (_writing)
        {
            Write(_addresses, _history);
        }
    }

    public void Remove(string nodeId)
    {
        lock (_writing)
        {
            _unconfirmed = _unconfirmed.Remove(nodeId);
            Change(book => book.Remove(nodeId));
        }
    }

    /// <summary>
    /// Replaces the managers by the list of the leader with which a session begins.
    /// Returns false, without changes, if it leads the cluster in its state before a recovery that this node has
    /// followed.
    /// </summary>
    /// <param name="recoveries">The leader's <see cref="Cluster.Recoveries"/>.</param>
    /// <exception cref="IOException">The change could not be stored and only lasts until the next restart.</exception>
    public bool TryFollow(long recoveries, ImmutableArray<ManagerAddress> managers)
    {
        lock (_writing)
        {
            if (recoveries < Recoveries)
            {
                return false;
            }

            // A recovery can undo removals.
            var removed = recoveries > Recoveries ? [] : RemovedNodes;
            Replace(managers, history =>
                history with
                {
                    Recoveries = recoveries,
                    RemovedNodes = removed,
                    WasRemoved = false,
                    IsNew = false,
                }
            );
            return true;
        }
    }

    /// <summary>An empty list keeps the managers, since the last known ones are better than none.</summary>
    private void Replace(ImmutableArray<ManagerAddress> managers, Func<PeerAddresses, PeerAddresses> change)
    {
        lock (_writing)
        {
            if (managers.IsDefaultOrEmpty)
            {
                Change(book => book, change(_history));
                return;
            }

            var known = Empty.SetItems(managers.Take(MaxPeers).Select(peer => KeyValuePair.Create(peer.NodeId, Newest(peer))));
            _unconfirmed = Empty;
            Change(_ => known, change(_history));
        }
    }

    /// <summary>Requires the lock.</summary>
    private string Newest(ManagerAddress peer)
    {
        var isNew = !_stored.TryGetValue(peer.NodeId, out var before) ? !_heard.Contains(peer.NodeId) : before != peer.Address;
        _stored[peer.NodeId] = peer.Address;
        return isNew ? peer.Address : Find(peer.NodeId) ?? peer.Address;
    }

    private void Learn(string nodeId, string address, bool isFromPeer)
    {
        lock (_writing)
        {
            if (isFromPeer)
            {
                _heard = _heard.Count < 2 * MaxPeers ? _heard.Add(nodeId) : _heard;
            }
            else if (_heard.Contains(nodeId))
            {
                return;
            }

            if (_addresses.ContainsKey(nodeId))
            {
                Set(nodeId, address);
            }
            else if (_unconfirmed.Count < MaxPeers || _unconfirmed.ContainsKey(nodeId))
            {
                _unconfirmed = _unconfirmed.SetItem(nodeId, address);
            }
        }
    }

    private void Change(
        Func<ImmutableSortedDictionary<string, string>, ImmutableSortedDictionary<string, string>> change,
        PeerAddresses? history = null
    )
    {
        lock (_writing)
        {
            var changed = change(_addresses);
            history ??= _history;
            if (history == _history && changed.SequenceEqual(_addresses))
            {
                return;
            }

            try
            {
                Write(changed, history);
            }
            catch (IOException refusal) when (WriteFailed is not null)
            {
                WriteFailed(refusal);
            }
            finally
            {
                // Use the new addresses even if the disk is full.
                _addresses = changed;
                _history = history;
            }
        }
    }

    private void Write(ImmutableSortedDictionary<string, string> book, PeerAddresses history)
    {
        var peers = book.Select(peer => new ManagerAddress { NodeId = peer.Key, Address = peer.Value });
        _folder.Write(FileName, Codec.Serialize(history with { Peers = [.. peers] }));
    }
}

[MessagePackObject]
public sealed record PeerAddresses
{
    [Key(0)]
    public ImmutableArray<ManagerAddress> Peers { get; init; } = [];

    /// <inheritdoc cref="PeerAddressBook.Recoveries"/>
    [Key(1)]
    public long Recoveries { get; init; }

    /// <summary>The ids of the nodes that were removed, as the followed leader last listed them.</summary>
    [Key(2)]
    public ImmutableArray<string> RemovedNodes { get; init; } = [];

    /// <summary>Whether this node was told of its own removal, and no leader has accepted it since.</summary>
    [Key(3)]
    public bool WasRemoved { get; init; }

    /// <summary>Whether this node has followed no leader yet, so that it does not know the number of the last recovery.</summary>
    [Key(4)]
    public bool IsNew { get; init; }

    /// <summary>The <see cref="Cluster.Survivors"/> of the followed leader.</summary>
    [Key(5)]
    public ImmutableArray<Survivor> Survivors { get; init; } = [];
}
