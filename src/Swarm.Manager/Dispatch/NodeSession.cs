using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Manager.Dispatch;

/// <summary>
/// An agent's session with this leader. The agent's calls write to it while the liveness loop reads; each field is
/// thread-safe on its own.
/// </summary>
internal sealed class NodeSession(string id, string nodeId, long now)
{
    private readonly CancellationTokenSource _ended = new();
    private long _lastSeen = now;
    private long _periodTicks;
    private long _acknowledged;
    private long _contested;
    private volatile bool _registered;
    private volatile bool _streamBroken;
    private volatile bool _drains;
    private volatile HashSet<string> _busyTasks = [];

    internal string Id { get; } = id;

    internal string NodeId { get; } = nodeId;

    /// <summary>Raised when the store has changed in a way that may affect this node.</summary>
    internal WakeUp Changed { get; } = new();

    internal VolumeQuestions Volumes { get; } = new();

    /// <summary>Cancelled when the session has been replaced or has timed out. The agent must register again.</summary>
    internal CancellationToken Ended => _ended.Token;

    /// <summary>Timestamp of the last call, on the injected clock.</summary>
    internal long LastSeen
    {
        get => Interlocked.Read(ref _lastSeen);
        set => Interlocked.Exchange(ref _lastSeen, value);
    }

    /// <summary>The heartbeat period in the last response. The node keeps to it until its next heartbeat.</summary>
    internal TimeSpan Period
    {
        get => TimeSpan.FromTicks(Interlocked.Read(ref _periodTicks));
        set => Interlocked.Exchange(ref _periodTicks, value.Ticks);
    }

    /// <summary>Whether this session has registered the node as ready.</summary>
    internal bool Registered
    {
        get => _registered;
        set => _registered = value;
    }

    internal bool StreamBroken
    {
        get => _streamBroken;
        set => _streamBroken = value;
    }

    /// <summary>The store index up to which the node has applied its network tables.</summary>
    internal long Acknowledged
    {
        get => Interlocked.Read(ref _acknowledged);
        set => Interlocked.Exchange(ref _acknowledged, value);
    }

    /// <summary>
    /// Whether a task of the node waits until other nodes have acknowledged that it no longer serves.
    /// </summary>
    internal bool Drains
    {
        get => _drains;
        set => _drains = value;
    }

    /// <inheritdoc cref="Rpc.Dispatch.HeartbeatRequest.BusyTasks"/>
    internal IReadOnlySet<string> BusyTasks => _busyTasks;

    /// <inheritdoc cref="Rpc.Dispatch.SessionRequest.Instance"/>
    internal string Instance { get; init; } = "";

    /// <summary>Records that another daemon asks for this node's session, and returns when one first did.</summary>
    internal long ContestedSince(long timestamp) =>
        Interlocked.CompareExchange(ref _contested, timestamp, 0) is not 0 and var first ? first : timestamp;

    /// <returns>Whether the tasks have changed.</returns>
    internal bool SetBusyTasks(ImmutableArray<string> reported)
    {
        var tasks = reported.IsDefault ? [] : reported;
        if (_busyTasks.SetEquals(tasks))
        {
            return false;
        }

        _busyTasks = [.. tasks];
        return true;
    }

    internal void End() => _ended.Cancel();
}
