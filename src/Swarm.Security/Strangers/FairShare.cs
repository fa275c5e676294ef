using Swarm.Linux;

namespace Swarm.Security.Strangers;

/// <summary>
/// Divides the connections and the memory of a listener among its clients. One client, such as a load balancer, may use all spare
/// capacity. At a limit, the least recently used connection of the client with the highest usage is evicted, so a new client is always
/// served. Thread-safe.
/// </summary>
public sealed class FairShare(int maxConnections, long maxBytes)
{
    /// <summary>
    /// Clients with up to this many bytes count as equal. Otherwise a flood of idle connections from many addresses would evict each
    /// visitor who makes a request.
    /// </summary>
    private const long ModestBytes = 512 << 10;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Client> _clients = new(StringComparer.Ordinal);
    private int _connections;
    private long _uses;

    /// <summary>The bytes charged to connections that can be evicted, and to all that are open.</summary>
    private long _evictable,
        _open;

    private long _buffered;
    private int _isTrimQueued;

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
            owner.Places.AddLast(place.Node);
            _connections++;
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

            var greediest = _clients.Values.MaxBy(client => (Math.Max(client.Bytes, ModestBytes), -client.Stalest.LastUse))!;
            var victim = greediest.Stalest;
            victim.Exempt();
            return victim;
        }
    }

    /// <summary>The share of one connection.</summary>
    public sealed class Place : IDisposable
    {
        private readonly FairShare _share;

        /// <summary><c>null</c> once the connection cannot be evicted.</summary>
        private Client? _client;
        private long _bytes;

        internal Place(FairShare share, Client client, Action evict) => (_share, _client, Evict, Node) = (share, client, evict, new(this));

        internal Action Evict { get; }

        internal LinkedListNode<Place> Node { get; }

        internal long LastUse { get; private set; }

        /// <summary>Adds memory, or takes it back if negative. Both count as a use of the connection.</summary>
        public void Charge(long bytes)
        {
            lock (_share._gate)
            {
                Use(bytes);
            }

            _share.Trim();
        }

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
                client.Places.Remove(Node);
                client.Bytes -= _bytes;
                _share._evictable -= _bytes;
                _share._connections--;
                if (client.Places.Count == 0)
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

        /// <summary>The caller holds the share's lock.</summary>
        internal void Use(long bytes)
        {
            // A request of HTTP/2 may outlive its connection, whose whole charge was taken back.
            bytes = Math.Max(bytes, -_bytes);
            (_bytes, LastUse) = (_bytes + bytes, ++_share._uses);
            _share._open += bytes;
            if (_client is { } client)
            {
                client.Bytes += bytes;
                _share._evictable += bytes;
                client.Places.Remove(Node);
                client.Places.AddLast(Node);
            }
        }
    }

    internal sealed class Client(string name)
    {
        public string Name => name;

        /// <summary>In the order of their last use.</summary>
        public LinkedList<Place> Places { get; } = [];

        public Place Stalest => Places.First!.Value;

        public long Bytes { get; set; }
    }
}
