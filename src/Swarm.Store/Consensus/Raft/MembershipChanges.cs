using System.Threading.Channels;
using DotNext.Net.Cluster.Consensus.Raft;
using Microsoft.Extensions.Logging;
using Swarm.Model;

namespace Swarm.Store.Consensus.Raft;

/// <summary>
/// Adds and removes members, one change at a time, and applies each committed membership to the running core. A change
/// is complete once it is applied here.
/// </summary>
/// <param name="settle">Completes when all entries of this leader are applied.</param>
internal sealed partial class MembershipChanges(
    GuardedCluster cluster,
    string ownId,
    LeadershipTracker tracker,
    Func<CancellationToken, ValueTask> settle,
    ILogger logger
) : IDisposable
{
    private readonly SemaphoreSlim _gate = new(1, 1);
    private readonly Channel<MemberSet> _committed = Channel.CreateBounded<MemberSet>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest }
    );
    private TaskCompletionSource _applied = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile RaftPeer? _joining;

    /// <summary>The node being added, or <c>null</c>.</summary>
    internal RaftPeer? Joining => _joining;

    /// <summary>Hands over a committed membership, which <see cref="RunAsync"/> applies.</summary>
    internal ValueTask OnCommittedAsync(MemberSet members, CancellationToken cancellation) =>
        _committed.Writer.WriteAsync(members, cancellation);

    internal async Task<bool> AddAsync(string nodeId, CancellationToken cancellation)
    {
        await _gate.WaitAsync(cancellation);
        using var peer = cluster.CreatePeer(nodeId);
        _joining = peer;
        try
        {
            await SettleAsync(cancellation);
            return await cluster.AddAsync(peer, cancellation) && await WaitAsync(members => members.Contains(nodeId), cancellation);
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
            return await cluster.RemoveAsync(nodeId, cancellation) && await WaitAsync(members => !members.Contains(nodeId), cancellation);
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

    /// <summary>Applies committed memberships until cancelled.</summary>
    internal async Task RunAsync(CancellationToken cancellation)
    {
        await foreach (var members in _committed.Reader.ReadAllAsync(cancellation))
        {
            await cluster.ApplyMembersAsync(members, cancellation);
            LogMembers(string.Join(", ", members.NodeIds));
            Interlocked.Exchange(ref _applied, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
            tracker.Refresh();
        }
    }

    public void Dispose() => _gate.Dispose();

    /// <summary>The entry of a cancelled change may still commit, and the core would start the next from the set before it (H12).</summary>
    private async Task SettleAsync(CancellationToken cancellation)
    {
        await settle(cancellation);
        await WaitAsync(members => !tracker.Current.IsLeader || members.ToHashSet().SetEquals(cluster.Committed.NodeIds), cancellation);
    }

    /// <summary>Waits until the running membership matches the committed one, which the core applies asynchronously.</summary>
    private async Task<bool> WaitAsync(Func<IReadOnlyCollection<string>, bool> condition, CancellationToken cancellation)
    {
        while (true)
        {
            var applied = Volatile.Read(ref _applied);
            if (condition([.. cluster.Members.Select(peer => peer.NodeId)]))
            {
                return true;
            }

            await applied.Task.WaitAsync(cancellation);
        }
    }

    [LoggerMessage(2013, LogLevel.Information, "applied new membership: {Members}")]
    private partial void LogMembers(string members);
}
