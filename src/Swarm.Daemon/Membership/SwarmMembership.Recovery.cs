using Microsoft.Extensions.Logging;
using Swarm.Api;
using Swarm.Engine;
using Swarm.Engine.Archives;
using Swarm.Manager.Membership;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Security;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Daemon;

/// <summary>
/// Operations after the loss of managers: recovery from a single one, leadership transfer, and finding managers that
/// moved.
/// </summary>
internal sealed partial class SwarmMembership
{
    private const string NotManager =
        "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. "
        + "Please run this command on a manager node or promote the current node to a manager.";

    /// <summary>Time to replay the log and make the first commit of the recovered cluster.</summary>
    private static readonly TimeSpan RecoveryTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Maximum number of attempts. A leader can resign but not choose its successor.</summary>
    private const int MaxTransfers = 30;

    public async Task<string> TransferLeadershipAsync(string successor, CancellationToken cancellation)
    {
        var member = _member is { Manager: not null } manager
            ? manager
            : throw new EngineException(503, _member is null ? NotInSwarm : NotManager);
        try
        {
            for (var transfers = 1; ; transfers++)
            {
                var leader = await member.TransferLeadershipAsync(successor, cancellation);
                if (successor.Length == 0 || leader == successor)
                {
                    return leader;
                }

                if (transfers == MaxTransfers)
                {
                    throw new EngineException(
                        500,
                        $"leadership transfer to {successor} failed after {MaxTransfers} elections; {leader} is the leader"
                    );
                }
            }
        }
        catch (RpcFault fault)
        {
            throw new EngineException(
                fault.Status switch
                {
                    RpcStatus.NotFound => 404,
                    RpcStatus.FailedPrecondition => 409,
                    _ => 503,
                },
                fault.Message,
                fault
            );
        }
    }

    public async Task MeetAsync(string address, CancellationToken cancellation)
    {
        var member = _member ?? throw new EngineException(503, NotInSwarm);
        try
        {
            await member.ConnectManagerAsync(NodeAddresses.Remote(address), cancellation);
        }
        catch (RpcFault fault)
        {
            throw new EngineException(503, $"no manager of this swarm responds at {address}: {fault.Message}", fault);
        }
    }

    /// <summary>Handles `init --force-new-cluster`. The caller holds <see cref="BeginChangeAsync"/>.</summary>
    private async Task<string> RecoverAsync(NodeRecord record, SwarmInit request, CancellationToken cancellation)
    {
        var keys = OpenKeys();
        var credentials = keys.Credentials;
        if (credentials.Identity.Role != NodeRole.Manager)
        {
            throw new EngineException(503, NotManager);
        }

        var renewed = _records.ForRecovery(record, request);
        var members = ReadRaftMembers();
        if (_member is { } member)
        {
            _member = null;
            await member.DisposeAsync();
        }

        var (intent, wasBegun) = (new RecoveryIntent(renewed.AdvertiseAddress), RecoveryIntent.Find(directory) is not null);
        try
        {
            SyncCopiedFiles();
            renewed.Save(directory);
            intent.Save(directory);
            await RecoverAsync(renewed, keys, intent, cancellation);
        }
        catch (Exception failure) when (failure is not EngineException)
        {
            // The node cannot serve the cluster. `info` shows the error, and both a retry and `leave --force` work.
            _error = WithWayBack(failure);

            // A recovery begins by replacing Raft's members. If it has failed before that, no later start may carry it out unasked.
            if (!wasBegun && members.SequenceEqual(ReadRaftMembers()))
            {
                RecoveryIntent.Delete(directory);
                record.Save(directory);
            }

            throw new EngineException(500, $"could not recover the swarm: {_error}", failure);
        }

        _error = "";
        return credentials.Identity.NodeId;
    }

    private async Task RecoverAsync(NodeRecord record, NodeKeyRing keys, RecoveryIntent intent, CancellationToken cancellation)
    {
        LogRecovering(intent.AdvertiseAddress);
        using var deadline = new CancellationTokenSource(RecoveryTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        var began = time.GetUtcNow();
        var member = await ClusterMember.StartAsync(PartsOf(record, keys), RaftBootstrap.Recover, linked.Token);
        try
        {
            var store = member.Manager!.Store;
            await foreach (var leadership in store.WatchLeadershipAsync(linked.Token))
            {
                if (leadership.IsLeader)
                {
                    break;
                }
            }

            await ClusterRecovery.CommitAsync(store, record.NodeId, intent.AdvertiseAddress, began, linked.Token);
            var survivor = new Rpc.Dispatch.ManagerAddress { NodeId = record.NodeId, Address = intent.AdvertiseAddress };
            member.Managers.TryFollow(store.View.Cluster!.Recoveries, [survivor], survivor.Address);
            RecoveryIntent.Delete(directory);
            member.OfferManager();
            member.StartWorking();
            _member = member;
            LogRecovered(record.ClusterId);
        }
        catch
        {
            await member.DisposeAsync();
            throw;
        }
    }

    /// <summary>A recovery may begin with files that were just copied. New entries would be durable, and those before them not.</summary>
    private void SyncCopiedFiles()
    {
        using var folder = DirectoryCalls.OpenRoot(directory);
        DirectoryCalls.SyncFileSystem(folder);
    }

    private byte[] ReadRaftMembers()
    {
        var path = RaftFiles.MembersPath(LogIdentity.Folder(directory));
        return File.Exists(path) ? File.ReadAllBytes(path) : [];
    }

    [LoggerMessage(124, LogLevel.Warning, "Recovering the swarm with this node as the only manager, at {Address}")]
    private partial void LogRecovering(string address);

    [LoggerMessage(125, LogLevel.Warning, "Recovered swarm {ClusterId} from this manager; the former managers are now workers")]
    private partial void LogRecovered(string clusterId);
}
