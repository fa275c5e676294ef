using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>
/// Derives node states from heartbeats. A node is Suspect when its stream broke or its heartbeats stopped, and Down
/// after <see cref="GracePeriods"/> silent periods. After a change of leader, all nodes are Suspect until they register
/// or the grace period ends. While fewer than half of the nodes have registered, the leader itself is probably
/// disconnected, so the grace period is doubled: a network partition must not restart the whole cluster. Recent
/// <see cref="Lateness"/> extends it too.
/// </summary>
/// <param name="isColdStart">Whether this manager has seen no leader since its start, so that other nodes may still be booting.</param>
internal sealed class LivenessLoop(SessionTable sessions, TimeProvider time, bool isColdStart = false) : ControlLoop
{
    /// <summary>Number of silent heartbeat periods after which a node is Suspect or Down.</summary>
    internal const int SuspectPeriods = 2;
    internal const int GracePeriods = 3;

    /// <summary>A node that goes Down within this time of its return will probably do so again.</summary>
    private static readonly TimeSpan FlapTime = TimeSpan.FromMinutes(1);

    private readonly long _termStart = time.GetTimestamp();

    internal override string Name => "node liveness";

    internal override WakeUp WakeUp => sessions.Liveness;

    internal static TimeSpan PeriodOf(StoreView view) =>
        view.Cluster?.Spec.HeartbeatPeriod is { } period && period > TimeSpan.Zero ? period : new ClusterSpec().HeartbeatPeriod;

    /// <summary>Called before a node's session opens. A suspected node that returns only now was slow, not dead.</summary>
    internal void NoteReturn(StoreView view, string nodeId)
    {
        if (view.Nodes.Find(nodeId)?.Status.State == NodeState.Suspect)
        {
            sessions.Lateness.RecordNode(nodeId, SilenceOf(sessions.Find(nodeId)) - (PeriodOf(view) * SuspectPeriods));
        }
    }

    protected override void Begin(StoreView view)
    {
        foreach (var node in view.Nodes)
        {
            Mark(node.Id);
        }
    }

    internal override void Observe(StoreCommit commit)
    {
        foreach (var change in commit.Changes)
        {
            if (change.New is Node node)
            {
                Mark(node.Id);
            }
            else if (change.New is Cluster)
            {
                Begin(commit.View);
            }
        }
    }

    internal override void WokenUp(StoreView view)
    {
        foreach (var session in sessions.All)
        {
            Mark(session.NodeId);
        }
    }

    protected override void Overslept(TimeSpan delay) => sessions.Lateness.RecordLeader(delay);

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        if (view.Nodes.Find(key) is not { } node)
        {
            return;
        }

        var session = sessions.Find(key);
        if (session is null && node.Status.State is not (NodeState.Ready or NodeState.Suspect or NodeState.Disconnected))
        {
            return;
        }

        // After the period was lowered, a node still waits for the longer one once.
        var period = session?.Period > PeriodOf(view) ? session.Period : PeriodOf(view);
        var silence = SilenceOf(session);
        var grace = period * (session is null && sessions.Count * 2 < view.Nodes.Count ? 2 * GracePeriods : GracePeriods);
        if (silence >= grace)
        {
            grace += sessions.Lateness.AllowanceFor(key);
        }

        if (silence >= grace)
        {
            session?.End();
            if (node.Status.State != NodeState.Down)
            {
                var isAwaited = (isColdStart && session is null) || AreMostSilent(view, now);
                var isFlapping = !node.Status.WasAwaited && now - node.Status.Since < FlapTime;
                var status = node.Status with { Conditions = [], Since = now, IsAwaited = isAwaited, IsFlapping = isFlapping };
                Write(node with { Status = status }, NodeState.Down, "heartbeat failure", batch);
            }
        }
        else if (session is null || session.StreamBroken || silence >= period * SuspectPeriods)
        {
            // Check again soon: the grace period gets shorter as more nodes register, and as delays are forgotten.
            var left = (silence < period * GracePeriods ? period * GracePeriods : grace) - silence;
            MarkWithin(key, left < period ? left : period);
            if (node.Status.State == NodeState.Ready)
            {
                Write(
                    node,
                    NodeState.Suspect,
                    session is null ? "no heartbeat since the leader changed" : "the connection to the node was lost",
                    batch
                );
            }
        }
        else
        {
            MarkWithin(key, period * SuspectPeriods - silence);
            if (session.Registered && !session.Ended.IsCancellationRequested)
            {
                Write(node, NodeState.Ready, "", batch);
            }
        }
    }

    /// <summary>
    /// Returns whether most nodes or all workers are silent. Machines seldom die together, so the network is the likelier cause.
    /// Heartbeats are up to a period apart: when the first node is found Down, the others have only just become suspect. Nodes that went
    /// down earlier do not count at all.
    /// </summary>
    private bool AreMostSilent(StoreView view, DateTimeOffset now)
    {
        var period = PeriodOf(view);
        var nodes = view
            .Nodes.Where(node =>
                node.Status.State switch
                {
                    NodeState.Down => now - node.Status.Since < (node.Status.IsAwaited ? NodeHealth.Patience : period),
                    var state => state != NodeState.Unknown,
                }
            )
            .ToList();
        var workers = nodes.FindAll(node => node.Role == NodeRole.Worker);
        var silent = nodes.Count(IsSilent);
        return (silent > 1 && silent * 2 > nodes.Count) || (workers.Count > 1 && workers.TrueForAll(IsSilent));

        bool IsSilent(Node node) => SilenceOf(sessions.Find(node.Id)) >= period * (SuspectPeriods - 0.5);
    }

    private TimeSpan SilenceOf(NodeSession? session) => time.GetElapsedTime(session?.LastSeen ?? _termStart);

    private static void Write(Node node, NodeState state, string message, ChangeBatch batch)
    {
        if (node.Status.State != state)
        {
            batch.Update(node with { Status = node.Status with { State = state, Message = message } });
        }
    }
}
