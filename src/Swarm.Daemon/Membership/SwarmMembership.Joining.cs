using Swarm.Api;
using Swarm.Daemon.State;
using Swarm.Images;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Clients;
using Swarm.Security;
using Swarm.Security.Certificates;
using Swarm.Security.Keys;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Daemon.Membership;

/// <summary>Joining a cluster. A new manager gets its vote as a promoted worker does, and the join only waits for that.</summary>
internal sealed partial class SwarmMembership
{
    private const string JoinTimedOut = "Timeout was reached before node joined.";

    /// <summary>Time for a joining manager to get its vote, and for any node to become ready.</summary>
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(60);

    public async Task JoinAsync(SwarmJoin request, CancellationToken cancellation)
    {
        if (request.RemoteAddresses.Count == 0)
        {
            throw EngineException.BadRequest("at least 1 RemoteAddr is required to join");
        }

        using var changeLock = await BeginChangeAsync(cancellation);
        if (JoinIntent.Matches(directory, request))
        {
            if (_locked is not null)
            {
                throw new EngineException(503, SwarmLocked.Text);
            }

            if (_member is { } unfinished)
            {
                await ResumeJoinAsync(unfinished, request, cancellation);
                return;
            }
        }

        EnsureNotInSwarm();
        ClusterMember? member = null;
        _joining = true;
        try
        {
            member = await BeginJoinAsync(request, cancellation);
            if (await TryFinishJoinAsync(member, request, cancellation))
            {
                return;
            }

            await WithdrawAsync(member, cancellation);
        }
        finally
        {
            (_member, _joining) = (member, false);
        }

        await ForgetClusterAsync(member);
        throw new EngineException(
            500,
            $"{JoinTimedOut} The join was aborted: check that the managers can reach this node's advertised address."
        );
    }

    private async Task<ClusterMember> BeginJoinAsync(SwarmJoin request, CancellationToken cancellation)
    {
        if (request.JoinToken.Length == 0)
        {
            throw EngineException.BadRequest("A valid join token is necessary to join this cluster");
        }

        NodeAddresses.CheckDataPath(request.DataPathAddress);
        var remotes = request.RemoteAddresses.Select(NodeAddresses.Remote).ToList();
        var addresses = _records.Choose(request.ListenAddress, request.AdvertiseAddress, remotes);
        Directory.CreateDirectory(directory);
        var folder = CertificatesFolder();
        var nodeLock = NodeLock.LoadOrCreate(folder);
        JoinedNode joined;
        try
        {
            joined = await new JoinClient(time).JoinAsync(remotes, request.JoinToken, request.Availability, folder, cancellation, nodeLock);
        }
        catch (RpcFault fault)
        {
            DeleteClusterData();
            throw new EngineException(fault.Status is RpcStatus.InvalidArgument ? 400 : 503, fault.Message, fault);
        }

        new PeerAddressBook(new NodeDirectory(directory)).Begin(joined.Managers);
        if (joined.Credentials.Identity.Role == NodeRole.Worker)
        {
            addresses = NodeRecords.WithFreePort(addresses);
        }
        else
        {
            JoinIntent.Save(directory, request);
        }

        var record = NodeRecords.Create(joined.Credentials, addresses, request.DataPathAddress);
        var keys = _keys = NodeKeyRing.Open(folder, nodeLock, joined.Credentials);
        return await EnterAsync(PartsOf(record, keys), RaftBootstrap.Join, static _ => Task.CompletedTask, cancellation);
    }

    private async Task ResumeJoinAsync(ClusterMember member, SwarmJoin request, CancellationToken cancellation)
    {
        var isFinished = await TryFinishJoinAsync(member, request, cancellation);
        if (member.Identity is { Role: NodeRole.Worker, NodeId: var id })
        {
            throw new EngineException(
                503,
                $"This node is already part of the swarm as a worker. Run on a manager: swarm node promote {id}"
            );
        }

        if (member.Manager is null)
        {
            throw new EngineException(503, $"This node is part of the swarm, but no manager: {member.Problem}");
        }

        if (!isFinished)
        {
            throw StillJoining("it has no vote yet");
        }
    }

    /// <summary>Returns false if a manager has not got its vote in time.</summary>
    private async Task<bool> TryFinishJoinAsync(ClusterMember member, SwarmJoin request, CancellationToken cancellation)
    {
        // The role does not tell: a new leader demotes a manager that was being added, and promotes it again.
        if (JoinIntent.Matches(directory, request))
        {
            await member.Admitted.WaitAsync(JoinTimeout, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            if (!member.Admitted.IsCompleted)
            {
                return false;
            }
        }

        await WaitUntilReadyAsync(member, JoinTimeout, cancellation);
        cancellation.ThrowIfCancellationRequested();
        JoinIntent.Delete(directory);
        return true;
    }

    /// <summary>Returns once the leader has made this node a worker. Only that proves that no quorum will need its log.</summary>
    private async Task WithdrawAsync(ClusterMember member, CancellationToken cancellation)
    {
        if (member.Manager?.Store.Consensus.Members.Count > 0)
        {
            throw StillJoining("a leader has begun to send it the state");
        }

        try
        {
            if (!await member.WithdrawAsync(cancellation))
            {
                throw StillJoining("the leader's version cannot abort a join");
            }
        }
        catch (RpcFault fault)
        {
            throw StillJoining(fault.Message);
        }
    }

    private static EngineException StillJoining(string reason) =>
        new(
            500,
            $"{JoinTimedOut} The attempt continues in the background ({reason}). Check that the managers have a leader that reaches "
                + "this node's advertised address, and run the same command again."
        );
}
