using DotNext.Net.Cluster.Consensus.Raft;
using Microsoft.Extensions.Logging;
using Swarm.Model;

namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// Adds and removes members, one change at a time, and keeps the running core at the log's membership. A change
/// is complete once it is committed, and the core has it.
/// </summary>
/// <param name="settle">Completes when all entries of this leader are applied.</param>
/// <param name="replicate">Starts a round of replication, if this node leads.</param>
internal sealed partial class MembershipChanges(
    GuardedCluster cluster,
    LoggedMembers members,
    string ownId,
    LeadershipTracker tracker,
    Func<CancellationToken, ValueTask> settle,
    Action replicate,
    ILogger logger
)
{
    // Never disposed: a change that waits for it would then ignore its cancellation.
    private readonly SemaphoreSlim _gate = new(1, 1);
    private readonly WakeUp _changed = new();
    private TaskCompletionSource _applied = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile RaftPeer? _joining;

    /// <summary>The node being added, or <c>null</c>.</summary>
    internal RaftPeer? Joining => _joining;

    /// <summary>Lets <see cref="RunAsync"/> look at the log's membership again.</summary>
    internal void Refresh() => _changed.Set();

    internal async Task<bool> AddAsync(string nodeId, CancellationToken cancellation)
    {
        await _gate.WaitAsync(cancellation);
        using var peer = cluster.CreatePeer(nodeId);
        _joining = peer;
        try
        {
            var term = await SettleAsync(cancellation);
            var isAdded = await cluster.AddAsync(peer, term, cancellation);
            await WaitForCoreAsync(cancellation);
            return isAdded;
        }
        catch (Exception e) when (e is NotLeaderException or NoLeaderException)
        {
            throw new NotLeadingException();
        }
        finally
        {
            _joining = null;
            _gate.Release();
        }
    }

    internal async Task<bool> RemoveAsync(string nodeId, CancellationToken cancellation)
    {
        await _gate.WaitAsync(cancellation);
        try
        {
            if (nodeId == ownId)
            {
                throw new InvalidOperationException("the leader cannot remove itself: transfer the leadership first");
            }

            await SettleAsync(cancellation);
            var isRemoved = await cluster.RemoveAsync(nodeId, cancellation);
            await WaitForCoreAsync(cancellation);
            return isRemoved;
        }
        catch (Exception e) when (e is NotLeaderException or NoLeaderException)
        {
            throw new NotLeadingException();
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Gives the log's memberships to the core until cancelled.</summary>
    internal async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await _changed.WaitAndResetAsync(cancellation);
            var current = members.Current;
            if (!cluster.Uses(current))
            {
                await cluster.ApplyMembersAsync(current, cancellation);
                LogMembers(string.Join(", ", current.NodeIds));
            }

            replicate();
            Interlocked.Exchange(ref _applied, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
            tracker.Refresh();
        }
    }

    /// <summary>The entry of a cancelled change may still commit, and the core would start the next from the set before it (H12).</summary>
    /// <returns>The term in which this node leads.</returns>
    private async Task<long> SettleAsync(CancellationToken cancellation)
    {
        await settle(cancellation);
        await WaitForCoreAsync(cancellation);
        if (tracker.Current is not { IsLeader: true } leadership)
        {
            throw new NotLeadingException();
        }

        return leadership.Term;
    }

    private async Task WaitForCoreAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var applied = Volatile.Read(ref _applied);
            if (cluster.Uses(members.Current))
            {
                return;
            }

            await applied.Task.WaitAsync(cancellation);
        }
    }

    [LoggerMessage(2013, LogLevel.Information, "applied new membership: {Members}")]
    private partial void LogMembers(string members);
}
