using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Swarm.Api;
using Swarm.Daemon.Managers;
using Swarm.Daemon.State;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Manager.Membership;
using Swarm.Manager.Operations.Backup;
using Swarm.Model;
using Swarm.Rpc.Dispatch;
using Swarm.Security.Certificates;
using Swarm.Store;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Daemon.Membership;

/// <summary>Recovering the cluster from this manager, after the loss of the others.</summary>
internal sealed partial class SwarmMembership
{
    private const string NotManager =
        "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. "
        + "Please run this command on a manager node or promote the current node to a manager.";

    /// <summary>Time to replay the log and make the first commit of the recovered cluster.</summary>
    private static readonly TimeSpan RecoveryTimeout = TimeSpan.FromSeconds(60);

    public async Task<Api.Wire.RecoveryReport> InquireAsync(CancellationToken cancellation)
    {
        RecoveryInquiry inquiry;
        using (await BeginChangeAsync(cancellation))
        {
            if (State.LocalState == LocalNodeState.Inactive)
            {
                // Without a record, the recovery would create an empty swarm. A user may have copied one in since the daemon's start.
                if (NodeRecord.Load(directory) is null)
                {
                    throw new EngineException(
                        503,
                        "this node is in no swarm, so it has nothing to recover: try a manager that has its data"
                    );
                }

                return new(IsRemoved: false, []);
            }

            inquiry = PrepareInquiry();
        }

        return (await inquiry.RunAsync(new() { SeeksLeader = true }, cancellation)).Report;
    }

    private RecoveryInquiry PrepareInquiry()
    {
        try
        {
            var credentials = OpenKeys().Credentials;
            if (credentials.Identity.Role != NodeRole.Manager)
            {
                throw new EngineException(503, NotManager);
            }

            return new RecoveryInquiry(credentials, _member?.Managers ?? KnownManagers.Read(directory), _member?.Manager, time);
        }
        catch (Exception failure) when (failure is InvalidDataException or CryptographicException)
        {
            throw new EngineException(500, $"could not recover the swarm: {WithWayBack(failure)}", failure);
        }
    }

    /// <summary>Handles `init --force-new-cluster`. The caller holds <see cref="BeginChangeAsync"/>.</summary>
    private async Task<string> RecoverAsync(NodeRecord record, SwarmInit request, CancellationToken cancellation)
    {
        var inquiry = PrepareInquiry();
        var renewed = _records.ForRecovery(record, request);
        var (report, heard) = await inquiry.RunAsync(new(), cancellation);
        EnsureRecoverable(request, report);
        var members = ReadRaftMembers();
        if (_member is { } member)
        {
            _member = null;
            await member.DisposeAsync();
        }

        var intent = new RecoveryIntent(renewed.AdvertiseAddress, time.GetUtcNow(), heard);
        var wasBegun = RecoveryIntent.Find(directory) is not null;
        var amendment = Task.CompletedTask;
        try
        {
            SyncCopiedFiles();
            if (report.IsRemoved && !wasBegun)
            {
                DisplacedLogs.AddCopy(directory);
            }

            // The agent may have heard of a removal since the inquiry, but the caller has not agreed to that.
            KnownManagers.Read(directory).RecordOwnRemoval(report.IsRemoved);
            renewed.Save(directory);
            intent.Save(directory);
            await RecoverAsync(renewed, OpenKeys(), intent, AmendAsync, cancellation);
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
        await amendment;

        // Locks the manager before the response, if the caller has requested that.
        LockLoop.Follow(Store?.View ?? StoreView.Empty, OpenKeys());
        return record.NodeId;

        // The recovery stands even if its settings are refused.
        async Task AmendAsync()
        {
            amendment = request.Amend(cancellation);
            await amendment.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void EnsureRecoverable(SwarmInit request, Api.Wire.RecoveryReport report)
    {
        if (!DisplacedLogs.HasEntries(directory) && DisplacedLogs.Findings(directory).Any())
        {
            throw new EngineException(503, "this node has no log to recover from, because it was set aside: `swarm doctor` names the copy");
        }

        if (report.IsRemoved && !request.MaySeparate)
        {
            throw EngineException.Conflict("nothing was changed, because this node has just learned that it was removed from its swarm");
        }
    }

    /// <param name="beforeWork">Runs when the cluster is recovered, and this node has not started any task of it yet.</param>
    private async Task RecoverAsync(
        NodeRecord record,
        NodeKeyRing keys,
        RecoveryIntent intent,
        Func<Task> beforeWork,
        CancellationToken cancellation
    )
    {
        LogRecovering(intent.AdvertiseAddress);
        using var deadline = new CancellationTokenSource(RecoveryTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        if (KnownManagers.Read(directory).WasRemoved)
        {
            record = await SeparateAsync(record, keys, linked.Token);
        }

        var member = await ClusterMember.StartAsync(PartsOf(record, keys), RaftBootstrap.Recover, linked.Token);
        try
        {
            var store = await LeadAsync(member, linked.Token);
            var heard = Math.Max(intent.Heard, member.Managers.Recoveries);
            await ClusterRecovery.CommitAsync(
                store,
                view => ClusterRecovery.Transaction(view, record.NodeId, intent.AdvertiseAddress, intent.Began, heard),
                linked.Token
            );
            var survivor = new ManagerAddress { NodeId = record.NodeId, Address = intent.AdvertiseAddress };
            member.Managers.TryFollow(store.View.Cluster!.Recoveries, [survivor]);
            RecoveryIntent.Delete(directory);
            _member = member;
            await beforeWork();
            member.OfferManager();
            member.StartWorking();
            LogRecovered(record.ClusterId);
        }
        catch
        {
            _member = null;
            await member.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Gives a removed node's cluster another identity. The removal is forgotten last, so an interruption repeats all steps.
    /// </summary>
    private async Task<NodeRecord> SeparateAsync(NodeRecord record, NodeKeyRing keys, CancellationToken cancellation)
    {
        using var root = RootCertificate.Create(time);
        using var key = new NodeKey();
        var identity = keys.Credentials.Identity with { ClusterId = Ids.New(random) };
        await using (var member = await ClusterMember.StartAsync(PartsOf(record, keys), RaftBootstrap.Recover, cancellation))
        {
            var store = await LeadAsync(member, cancellation);
            await ClusterRecovery.CommitAsync(store, view => ClusterSeparation.Transaction(view, identity, root), cancellation);
            var certificate = root.IssueNodeCertificate(
                key.CreateRequest(),
                identity,
                store.View.Cluster!.Spec.NodeCertExpiry,
                time,
                store.View.Index
            );
            keys.Credentials.Replace(key, certificate, root.Pem, identity.ClusterId);
        }

        record = record with { ClusterId = identity.ClusterId };
        record.Save(directory);
        KnownManagers.Read(directory).Begin([new() { NodeId = record.NodeId, Address = record.AdvertiseAddress }]);
        LogSeparated(record.ClusterId);
        return record;
    }

    /// <summary>Returns the survivor's store once it leads.</summary>
    private static async Task<IObjectStore> LeadAsync(ClusterMember member, CancellationToken cancellation)
    {
        var store = member.Manager!.Store;
        await store.WatchLeadershipAsync(cancellation).FirstAsync(leadership => leadership.IsLeader, cancellation);
        return store;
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

    [LoggerMessage(134, LogLevel.Warning, "This node was removed from its swarm, so its state becomes the separate swarm {ClusterId}")]
    private partial void LogSeparated(string clusterId);

    [LoggerMessage(125, LogLevel.Warning, "Recovered swarm {ClusterId} from this manager; the former managers are now workers")]
    private partial void LogRecovered(string clusterId);
}
