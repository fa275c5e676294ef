using Microsoft.Extensions.Logging;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Membership;
using Swarm.Store;
using Swarm.Store.Consensus;

namespace Swarm.Manager.Membership;

/// <summary>Adds managers to the Raft group and removes them. Works only on the leader.</summary>
public sealed class MembershipService(
    IObjectStore store,
    IConsensus consensus,
    MembershipQueue changes,
    PeerAddressBook book,
    TimeProvider time,
    ILogger<MembershipService> log
) : IMembership
{
    /// <summary>
    /// Maximum commit attempts. Attempts fail if others change the node's record, such as the dispatcher.
    /// </summary>
    private const int MaxAttempts = 10;

    /// <summary>How long a request for a vote waits for the registration of its node, which begins at the same time.</summary>
    private static readonly TimeSpan RegistrationTime = TimeSpan.FromSeconds(5);

    /// <summary>Interval between calls to a node that is being added.</summary>
    private static readonly TimeSpan ReachPeriod = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Number of consecutive unanswered calls after which the addition is cancelled. A node that installs a large
    /// snapshot may miss one.
    /// </summary>
    private const int MaxUnanswered = 2;

    private readonly JoinTurns _turns = new();

    /// <summary>
    /// Calls the node with the given id at an address (host:port), and throws <see cref="RpcFault"/> if it does not
    /// respond. Unreachable nodes are rejected early, because adding one takes long and blocks all other membership
    /// changes.
    /// </summary>
    public Func<string, string, CancellationToken, Task> Reach { get; init; } = static (_, _, _) => Task.CompletedTask;

    public async Task<JoinManagerResponse> JoinManagerAsync(NodeIdentity caller, JoinManagerRequest request, CancellationToken cancellation)
    {
        var leader = EnsureLeader();
        if (!IsVoter(caller.NodeId) && store.View.Nodes.Find(caller.NodeId) is { } node && IsPromoted(node))
        {
            await EnsureReleaseFitsAsync(caller.NodeId, cancellation);
            try
            {
                await Reach(caller.NodeId, request.Address, cancellation);
            }
            catch (RpcFault fault)
            {
                throw new RpcFault(
                    RpcStatus.Unavailable,
                    $"leader {leader} cannot reach manager {caller.NodeId}: {fault.Message}; check its advertised address"
                );
            }
        }

        while (true)
        {
            if (await EnqueueAsync(stopping => JoinAsync(caller.NodeId, request, stopping), cancellation) is { } joined)
            {
                return joined;
            }
        }
    }

    public Task<LeaveManagerResponse> LeaveManagerAsync(NodeIdentity caller, LeaveManagerRequest request, CancellationToken cancellation)
    {
        EnsureLeader();
        return EnqueueAsync(stopping => LeaveAsync(caller.NodeId, request.Demote, stopping), cancellation);
    }

    public Task<TransferLeadershipResponse> TransferLeadershipAsync(
        NodeIdentity caller,
        TransferLeadershipRequest request,
        CancellationToken cancellation
    )
    {
        EnsureLeader();
        return EnqueueAsync(stopping => TransferAsync(request.Successor, stopping), cancellation);
    }

    /// <summary>A voter can become the leader without a session, and only its registration tells its release.</summary>
    private async Task EnsureReleaseFitsAsync(string nodeId, CancellationToken cancellation)
    {
        await store.WaitUntilAsync(view => Registered(view) is not null, RegistrationTime, time, cancellation);
        var node = Registered(store.View) ?? throw new RpcFault(RpcStatus.Unavailable, $"node {nodeId} has not registered yet");
        if (ClusterLevel.RefusalOf(node.Description) is { } reason)
        {
            throw new RpcFault(RpcStatus.InvalidArgument, reason);
        }

        Node? Registered(StoreView view) => view.Nodes.Find(nodeId) is { } found && ClusterLevel.HasRegistered(found) ? found : null;
    }

    private async Task<T> EnqueueAsync<T>(Func<CancellationToken, Task<T>> change, CancellationToken cancellation)
    {
        try
        {
            return await changes.EnqueueAsync(change, cancellation);
        }
        catch (NotLeadingException)
        {
            throw NotLeader();
        }
    }

    /// <summary>
    /// Adds the calling node. Returns <c>null</c> if other changes have to go first. The node keeps the part of the log
    /// that it has received, and the next attempt continues there.
    /// </summary>
    private async Task<JoinManagerResponse?> JoinAsync(string nodeId, JoinManagerRequest request, CancellationToken stopping)
    {
        var (leader, address) = (EnsureLeader(), request.Address);
        if (!IsVoter(nodeId) && request.IssuedAt > 0 && request.IssuedAt < store.View.Nodes.Find(nodeId)?.PromotedAt)
        {
            // The node may still act on its demotion, and delete its log.
            throw new RpcFault(RpcStatus.FailedPrecondition, $"node {nodeId} has not yet renewed its certificate since its promotion");
        }

        // Commit the address first, so that every manager that learns of the member from the log can dial it.
        await UpdateAsync(
            nodeId,
            node =>
                IsPromoted(node)
                    ? node with
                    {
                        Manager = new ManagerStatus { Address = address },
                    }
                    : throw new RpcFault(RpcStatus.FailedPrecondition, $"node {nodeId} is a worker: promote it first"),
            stopping
        );
        book.Set(nodeId, address);

        if (!IsVoter(nodeId))
        {
            var addition = await TryAddAsync(nodeId, address, stopping);
            if (addition != Addition.Done)
            {
                // The entry of a cancelled addition may still commit.
                await StoreFaults.ReadAsync(store, stopping);
                EnsureLeader();
                if (!consensus.Members.Any(member => member.NodeId == nodeId))
                {
                    await UpdateAsync(nodeId, node => node with { Manager = null }, stopping);
                }
            }

            if (addition == Addition.Postponed)
            {
                _turns.Postponed(nodeId);
                log.Postponed(nodeId, address);
                return null;
            }

            _turns.Reset(nodeId);
            if (addition == Addition.Failed)
            {
                log.NotAdded(nodeId, address);
                throw new RpcFault(
                    RpcStatus.Unavailable,
                    $"manager {nodeId} at {address} did not catch up with the log of leader {leader}; check "
                        + $"that the other managers can reach {address}"
                );
            }

            log.Added(nodeId, address);
        }

        return new JoinManagerResponse
        {
            Managers =
            [
                .. store
                    .View.Nodes.Where(node => node.Manager is not null)
                    .Select(node => new ManagerAddress { NodeId = node.Id, Address = node.Manager!.Address }),
            ],
        };
    }

    private static bool IsPromoted(Node node) => node is { Role: NodeRole.Manager, Spec.Role: NodeRole.Manager };

    private bool IsVoter(string nodeId) => consensus.Members.Any(member => member.NodeId == nodeId && member.Voter);

    private enum Addition
    {
        Done,
        Failed,
        Postponed,
    }

    /// <summary>
    /// Adds the member. Gives up if this takes too long or the node becomes unreachable, and postpones it if other
    /// changes have waited long enough.
    /// </summary>
    private async Task<Addition> TryAddAsync(string nodeId, string address, CancellationToken stopping)
    {
        using var timeoutSource = new CancellationTokenSource(RpcLimits.JoinManagerTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(stopping, timeoutSource.Token);
        var postponed = SuperviseAdditionAsync(nodeId, address, linked);
        try
        {
            return await consensus.AddMemberAsync(nodeId, linked.Token) ? Addition.Done : Addition.Failed;
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            return await postponed ? Addition.Postponed : Addition.Failed;
        }
        finally
        {
            await linked.CancelAsync();
            await postponed;
        }
    }

    /// <summary>
    /// Cancels the addition if the node becomes unreachable or its turn is over. Returns whether the turn was over.
    /// </summary>
    private async Task<bool> SuperviseAdditionAsync(string nodeId, string address, CancellationTokenSource adding)
    {
        var started = time.GetTimestamp();
        var unanswered = 0;
        var isOver = false;
        try
        {
            while (unanswered < MaxUnanswered && !isOver)
            {
                await Task.Delay(ReachPeriod, time, adding.Token);
                unanswered = await IsReachableAsync(nodeId, address, adding.Token) ? 0 : unanswered + 1;
                isOver = unanswered == 0 && changes.HasWaiting && time.GetElapsedTime(started) >= _turns.Of(nodeId);
            }

            await adding.CancelAsync();
        }
        catch (OperationCanceledException) when (adding.IsCancellationRequested)
        {
            // The node was added or given up.
        }

        return isOver;
    }

    private async Task<bool> IsReachableAsync(string nodeId, string address, CancellationToken cancellation)
    {
        try
        {
            await Reach(nodeId, address, cancellation);
            return true;
        }
        catch (RpcFault)
        {
            return false;
        }
    }

    private async Task<LeaveManagerResponse> LeaveAsync(string nodeId, bool demote, CancellationToken stopping)
    {
        // The caller deletes its log afterwards, so no addition of it may still be in flight.
        await StoreFaults.ReadAsync(store, stopping);
        var leader = EnsureLeader();
        if (consensus.Members.Any(member => member.NodeId == nodeId))
        {
            if (!await Quorum.SurvivesWithoutAsync(consensus, nodeId, leader, stopping))
            {
                throw new RpcFault(RpcStatus.FailedPrecondition, $"manager {nodeId} cannot leave: the cluster would lose its quorum");
            }

            if (nodeId == leader)
            {
                await consensus.TransferLeadershipAsync(stopping);
                throw new RpcFault(RpcStatus.NotLeader, "the leader has to transfer its leadership first", LeaderAddress());
            }

            if (!await consensus.RemoveMemberAsync(nodeId, stopping))
            {
                throw new RpcFault(RpcStatus.Unavailable, $"manager {nodeId} could not be removed from the Raft group, try again");
            }
        }

        await UpdateAsync(nodeId, node => (demote ? AsWorker(node) : node) with { Manager = null }, stopping);
        book.Remove(nodeId);
        log.Left(nodeId);
        return new LeaveManagerResponse { IsDemoted = demote };

        static Node AsWorker(Node node) => node with { Role = NodeRole.Worker, Spec = node.Spec with { Role = NodeRole.Worker } };
    }

    private async Task<TransferLeadershipResponse> TransferAsync(string successor, CancellationToken stopping)
    {
        var leader = EnsureLeader();
        if (successor == leader)
        {
            return new TransferLeadershipResponse { LeaderId = leader };
        }

        if (successor.Length > 0 && !IsVoter(successor))
        {
            throw new RpcFault(RpcStatus.NotFound, $"node {successor} is not a manager");
        }

        var members = await consensus.ConfirmMembersAsync(some => LeadershipTransfer.Obstacle(some, leader, successor) is null, stopping);
        if (LeadershipTransfer.Obstacle(members, leader, successor) is { } obstacle)
        {
            throw new RpcFault(RpcStatus.FailedPrecondition, obstacle);
        }

        log.Transferring(leader);
        var timeout = consensus.WithElection(LeadershipTransfer.Timeout);
        using var timeoutSource = new CancellationTokenSource(timeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(stopping, timeoutSource.Token);
        try
        {
            return new TransferLeadershipResponse
            {
                LeaderId = await LeadershipTransfer.ToAnotherAsync(store, consensus, leader, linked.Token),
            };
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            throw new RpcFault(RpcStatus.FailedPrecondition, $"no other manager was elected within {timeout.TotalSeconds:0} s");
        }
    }

    private async Task UpdateAsync(string nodeId, Func<Node, Node> change, CancellationToken stopping)
    {
        for (var attempt = 1; ; attempt++)
        {
            var node = store.View.Nodes.Find(nodeId)
                ?? throw new RpcFault(RpcStatus.PermissionDenied, $"node {nodeId} is not part of this cluster");
            var changed = change(node);
            if (Codec.AreEqual(node, changed))
            {
                return;
            }

            var commit = await store.CommitAsync(new StoreTransaction().Update(changed), stopping);
            if (commit.IsCommitted)
            {
                return;
            }

            if (commit.Status != CommitStatus.Conflict || attempt == MaxAttempts)
            {
                throw StoreFaults.Of(commit, $"could not save the record of manager {nodeId}");
            }
        }
    }

    /// <summary>Returns this node's id if it is the leader.</summary>
    private string EnsureLeader() => store.Leadership is { IsLeader: true, LeaderId: { } self } ? self : throw NotLeader();

    private RpcFault NotLeader() => new(RpcStatus.NotLeader, "this manager is not the leader", LeaderAddress());

    private string? LeaderAddress() =>
        store.Leadership is { LeaderId: { } leader, IsLeader: false }
            // Prefer the address book: a leader with a new address calls this manager before it can update its record.
            ? book.Find(leader) ?? store.View.Nodes.Find(leader)?.Manager?.Address
            : null;
}
