using System.Collections.Concurrent;
using Swarm.Model;
using Swarm.Rpc;

namespace Swarm.Manager.Dispatch;

/// <summary>The sessions of one leadership term, one per node.</summary>
internal sealed class SessionTable(TimeProvider time)
{
    private readonly ConcurrentDictionary<string, NodeSession> _sessions = new(StringComparer.Ordinal);

    /// <summary>Raised when a session opens, breaks or recovers, to wake the liveness loop.</summary>
    internal WakeUp Liveness { get; } = new();

    internal Lateness Lateness { get; } = new(time);

    /// <summary>All sessions ordered by node id, so that simulations are deterministic.</summary>
    internal IEnumerable<NodeSession> All => _sessions.Values.OrderBy(session => session.NodeId, StringComparer.Ordinal);

    internal int Count => _sessions.Count;

    internal NodeSession? Find(string nodeId) => _sessions.GetValueOrDefault(nodeId);

    /// <summary>Opens a session for the node and ends the previous one.</summary>
    internal NodeSession Open(string sessionId, string nodeId, string instance = "")
    {
        var session = new NodeSession(sessionId, nodeId, time.GetTimestamp()) { Instance = instance };
        NodeSession? former = null;
        _sessions.AddOrUpdate(nodeId, session, (_, current) =>
        {
            former = current;
            return session;
        });
        former?.End();
        return session;
    }

    internal void Break(NodeSession session)
    {
        session.StreamBroken = true;
        Liveness.Set();
    }

    /// <summary>Returns the caller's session after marking it as alive.</summary>
    /// <exception cref="RpcFault"><see cref="RpcStatus.SessionInvalid"/>: the session has ended.</exception>
    internal NodeSession Touch(string nodeId, string sessionId)
    {
        var session = Find(nodeId);
        if (session is null || session.Id != sessionId || session.Ended.IsCancellationRequested || session.StreamBroken)
        {
            throw new RpcFault(RpcStatus.SessionInvalid, $"the session of node {nodeId} has ended: register again");
        }

        if (session.Period > TimeSpan.Zero)
        {
            Lateness.RecordNode(nodeId, time.GetElapsedTime(session.LastSeen) - session.Period);
        }

        session.LastSeen = time.GetTimestamp();
        return session;
    }

    /// <summary>Wakes the sessions that withhold the order to stop a task.</summary>
    internal void WakeDraining()
    {
        foreach (var waiting in All.Where(one => one.Drains))
        {
            waiting.Changed.Set();
        }
    }

    internal void EndAll()
    {
        foreach (var session in All)
        {
            session.End();
        }
    }
}
