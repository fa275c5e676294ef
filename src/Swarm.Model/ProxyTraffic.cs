using System.Collections.Concurrent;

namespace Swarm.Model;

/// <summary>The requests that this node's HTTP proxy has answered since the daemon started, by service. Thread-safe.</summary>
public sealed class ProxyTraffic
{
    private readonly ConcurrentDictionary<string, ServiceTraffic> _services = new(StringComparer.Ordinal);
    private long _evictedIdle,
        _evictedBusy;

    /// <summary>The services that have had a request.</summary>
    public IEnumerable<ServiceTraffic> Services => _services.Select(pair => pair.Value);

    /// <summary>The connections that the proxy has closed at its limit, without a request and with one.</summary>
    public (long Idle, long Busy) Evictions => (Interlocked.Read(ref _evictedIdle), Interlocked.Read(ref _evictedBusy));

    public void RecordEviction(bool isBusy) => Interlocked.Increment(ref isBusy ? ref _evictedBusy : ref _evictedIdle);

    /// <summary>Counts a request. Only the first one of a service allocates.</summary>
    /// <param name="status">The HTTP status. Values outside of 100 to 599 are counted as 0.</param>
    public void Record(string serviceId, string serviceName, int status, TimeSpan duration) =>
        _services.GetOrAdd(serviceId, static (id, name) => new ServiceTraffic(id, name), serviceName).Record(status, duration);

    /// <summary>Forgets all other services.</summary>
    public void Retain(IReadOnlySet<string> serviceIds)
    {
        foreach (var (id, _) in _services)
        {
            if (!serviceIds.Contains(id))
            {
                _services.TryRemove(id, out _);
            }
        }
    }
}

/// <summary>The requests of one service on one node. Thread-safe.</summary>
public sealed class ServiceTraffic(string id, string name)
{
    /// <summary>The range of status codes (RFC 9110, section 15).</summary>
    private const int FirstStatus = 100,
        LastStatus = 599;

    private readonly long[] _byStatus = new long[LastStatus + 1];

    public string Id { get; } = id;

    public string Name { get; } = name;

    public DurationHistogram Durations { get; } = new();

    public long Requests => Durations.Cumulative()[^1];

    /// <summary>The status codes that have occurred, in ascending order.</summary>
    public IEnumerable<(int Status, long Requests)> ByStatus =>
        Enumerable
            .Range(0, _byStatus.Length)
            .Select(status => (Status: status, Requests: Interlocked.Read(ref _byStatus[status])))
            .Where(one => one.Requests > 0);

    internal void Record(int status, TimeSpan duration)
    {
        Interlocked.Increment(ref _byStatus[status is >= FirstStatus and <= LastStatus ? status : 0]);
        Durations.Record(duration);
    }
}
