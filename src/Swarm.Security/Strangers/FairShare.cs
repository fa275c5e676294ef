using Swarm.Linux;

namespace Swarm.Security.Strangers;

/// <summary>
/// Divides the connections and the memory of a listener among its clients. One client, such as a load balancer, may use all spare
/// capacity. At a limit, idle connections are evicted first. The victim is the least recently used connection of the client with the
/// highest usage, so a new client is always served. Thread-safe.
/// </summary>
public sealed class FairShare(int maxConnections, long maxBytes)
{
    /// <summary>
    /// Clients with up to this many bytes count as equal. Otherwise a flood of idle connections from many addresses would evict each
    /// visitor who makes a request.
    /// </summary>
    private const long ModestBytes = 512 << 10;

    /// <summary>Up to this many idle connections, or an eighth of all, may be newcomers between their handshake and a request.</summary>
    private const int MinNewcomers = 64;

    private static readonly TimeSpan NewcomerTime = TimeSpan.FromSeconds(3);

    /// <summary>Bytes in transit count as a use only this often, because a use takes the lock.</summary>
    private static readonly TimeSpan TouchInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Client> _clients = new(StringComparer.Ordinal);
    private int _connections,
        _idle;
    private long _uses;

    /// <summary>The bytes charged to connections that can be evicted, and to all that are open.</summary>
    private long _evictable,
        _open;

    private long _buffered;
    private int _isTrimQueued;

    /// <summary>Is told of each eviction, and whether the connection had a request. Called on any thread.</summary>
    public event Action<bool>? Evicting;

    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Buffers do not tell whose they are, so each connection answers for a part in proportion to its charge.</summary>
    private bool IsOverfull =>
        _connections > maxConnections || (_evictable > 0 && _evictable + ((double)_buffered * _evictable / _open) > maxBytes);

    /// <summary>Returns a share of the node's memory and of this process's file descriptors.</summary>
    /// <param name="parts">4 for a quarter.</param>
    public static FairShare OfNode(int maxConnections, int parts)
    {
        // That of the machine, or three quarters of the limit that the cgroup had when this process started.
        var memory = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        var descriptors = ResourceLimits.Hard("nofile") / (ulong)parts;
        return new FairShare((int)Math.Min((ulong)maxConnections, descriptors), memory / parts);
    }

    /// <summary>Adds a connection. Dispose the result when its memory is free.</summary>
    /// <param name="bytes">The memory that it needs without its buffers.</param>
    /// <param name="evict">Closes the connection. It may be called on any thread, also after the connection has ended.</param>
    public Place Enter(string client, long bytes, Action evict)
    {
        Place place;
        lock (_gate)
        {
            if (!_clients.TryGetValue(client, out var owner))
            {
                _clients.Add(client, owner = new Client(client));
            }

            place = new Place(this, owner, evict);
            place.Join(owner);
            place.Use(bytes);
        }

        Trim();
        return place;
    }

    /// <summary>Counts buffers of any connection. Negative for those that were returned.</summary>
    internal void Buffer(long bytes)
    {
        Interlocked.Add(ref _buffered, bytes);

        // The caller holds the lock of a pipe, which closing a connection needs too.
        if (bytes > 0 && IsOverfull && Interlocked.Exchange(ref _isTrimQueued, 1) == 0)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static share => share.TrimAsQueued(), this, preferLocal: false);
        }
    }

    private void TrimAsQueued()
    {
        Volatile.Write(ref _isTrimQueued, 0);
        Trim();
    }

    private void Trim()
    {
        while (IsOverfull && TakeVictim() is { } victim)
        {
            Evicting?.Invoke(!victim.IsIdle);
            victim.Evict();
        }
    }

    private Place? TakeVictim()
    {
        lock (_gate)
        {
            if (!IsOverfull)
            {
                return null;
            }

            var victim = IdleVictim() ?? Greediest().Stalest;
            victim.Exempt();
            return victim;
        }
    }

    /// <summary>Spares the last few if they are fresh, or if another client floods the listener and would keep everybody out.</summary>
    private Place? IdleVictim()
    {
        var greediest = _clients
            .Values.Where(client => client.Idle.Count > 0)
            .MaxBy(client => Rank(client.IdleBytes, client.Idle.First!.Value));
        if (greediest?.Idle.First?.Value is not { } stalest)
        {
            return null;
        }

        if (_idle > Math.Max(MinNewcomers, _connections / 8))
        {
            return stalest;
        }

        var isFlooded = Greediest() is var other && other != greediest && other.Bytes > Math.Max(ModestBytes, _evictable / 2);
        return !isFlooded && Time.GetElapsedTime(stalest.UsedAt) > NewcomerTime ? stalest : null;
    }

    private Client Greediest() => _clients.Values.MaxBy(client => Rank(client.Bytes, client.Stalest))!;

    private static (long, long) Rank(long bytes, Place stalest) => (Math.Max(bytes, ModestBytes), -stalest.LastUse);

    /// <summary>The share of one connection.</summary>
    public sealed class Place : IDisposable
    {
        private readonly FairShare _share;

        /// <summary><c>null</c> once the connection cannot be evicted.</summary>
        private Client? _client;
        private long _bytes;
        private int _requests;

        internal Place(FairShare share, Client client, Action evict) => (_share, _client, Evict, Node) = (share, client, evict, new(this));

        internal Action Evict { get; }

        internal LinkedListNode<Place> Node { get; }

        internal long LastUse { get; private set; }

        /// <summary>The timestamp of the last use.</summary>
        internal long UsedAt { get; private set; }

        internal bool IsIdle => _requests == 0;

        /// <summary>Adds memory, or takes it back if negative. Both count as a use of the connection.</summary>
        public void Charge(long bytes) => Charge(bytes, requests: 0);

        /// <summary>Takes the connection out of the competition. Idempotent.</summary>
        public void Exempt()
        {
            lock (_share._gate)
            {
                if (_client is not { } client)
                {
                    return;
                }

                _client = null;
                Leave(client);
                if (client.Idle.Count + client.Busy.Count == 0)
                {
                    _share._clients.Remove(client.Name);
                }
            }
        }

        public void Dispose()
        {
            Exempt();
            Charge(long.MinValue);
        }

        /// <param name="requests">1 at the beginning of a request, and -1 at its end.</param>
        internal void Charge(long bytes, int requests)
        {
            lock (_share._gate)
            {
                Use(bytes, requests);
            }

            _share.Trim();
        }

        /// <summary>Notes that a request has carried bytes. It evicts nothing, so the caller may be inside a pipe.</summary>
        internal void Touch()
        {
            if (!IsIdle && _share.Time.GetElapsedTime(UsedAt) > TouchInterval)
            {
                lock (_share._gate)
                {
                    Use(0);
                }
            }
        }

        /// <summary>The caller holds the share's lock, as for the methods below.</summary>
        internal void Use(long bytes, int requests = 0)
        {
            if (_client is not null)
            {
                Leave(_client);
            }

            // A request of HTTP/2 may outlive its connection, whose whole charge was taken back.
            bytes = Math.Max(bytes, -_bytes);
            (_bytes, _requests, LastUse, UsedAt) = (_bytes + bytes, _requests + requests, ++_share._uses, _share.Time.GetTimestamp());
            _share._open += bytes;
            if (_client is not null)
            {
                Join(_client);
            }
        }

        internal void Join(Client client)
        {
            (IsIdle ? client.Idle : client.Busy).AddLast(Node);
            Count(client, 1);
        }

        private void Leave(Client client)
        {
            Node.List!.Remove(Node);
            Count(client, -1);
        }

        private void Count(Client client, int sign)
        {
            _share._connections += sign;
            _share._evictable += sign * _bytes;
            client.Bytes += sign * _bytes;
            if (IsIdle)
            {
                _share._idle += sign;
                client.IdleBytes += sign * _bytes;
            }
        }
    }

    internal sealed class Client(string name)
    {
        public string Name => name;

        /// <summary>The connections without a request, in the order of their last use.</summary>
        public LinkedList<Place> Idle { get; } = [];

        /// <summary>The others, in the same order.</summary>
        public LinkedList<Place> Busy { get; } = [];

        public Place Stalest => (Busy.First is null || Idle.First?.Value.LastUse < Busy.First.Value.LastUse ? Idle : Busy).First!.Value;

        public long Bytes { get; set; }

        public long IdleBytes { get; set; }
    }
}
