using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Swarm.Api;
using Swarm.Api.Membership;
using Swarm.Daemon.State;
using Swarm.Images;
using Swarm.Rpc;
using Swarm.Security.Certificates;
using Swarm.Security.Keys;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Daemon.Membership;

/// <summary>Resuming cluster membership with the node's keys, which an operator may have to unlock first.</summary>
internal sealed partial class SwarmMembership
{
    private LockNotice? _lockNotice;

    public async Task UnlockAsync(string key, CancellationToken cancellation)
    {
        using var changeLock = await BeginChangeAsync(cancellation);
        if (_locked is not { } locked)
        {
            throw _member?.Manager is not null
                ? EngineException.Conflict("swarm is not locked")
                : new EngineException(503, ManagerAccess.NoManagerText(State));
        }

        locked.Open(key);
        await EndLockNoticeAsync();
        try
        {
            await ResumeMembershipAsync(locked.Record, OpenKeys(locked.Lock), cancellation);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            ReportNotResumed(failure);
            throw new EngineException(500, "swarm component could not be started: " + _error, failure);
        }
        finally
        {
            // After a cancellation, the node still counts as locked although the key was accepted, so that a retry works.
            _locked = _member is not null || _error.Length > 0 ? null : locked;
            AnnounceIfLocked();
        }
    }

    private void AnnounceIfLocked()
    {
        if (_locked is not { Record: var record })
        {
            return;
        }

        try
        {
            _lockNotice = new LockNotice(NodeAddresses.OfBothFamilies(IPEndPoint.Parse(record.ListenAddress)), record.NodeId, time);
        }
        catch (SocketException failure)
        {
            // The machine may have a new address, which unlocking finds.
            LogLockNotAnnounced(failure.Message);
        }
    }

    private async Task EndLockNoticeAsync()
    {
        if (_lockNotice is { } notice)
        {
            _lockNotice = null;
            await notice.DisposeAsync();
        }
    }

    private async Task ResumeMembershipAsync(NodeRecord record, NodeKeyRing keys, CancellationToken cancellation)
    {
        if (RecoveryIntent.Find(directory) is { } intent)
        {
            await RecoverAsync(record, keys, intent, beforeWork: () => Task.CompletedTask, cancellation);
            return;
        }

        var updated = _records.AfterRestart(record);
        if (updated != record)
        {
            LogMoved(record.AdvertiseAddress, updated.AdvertiseAddress);
        }

        try
        {
            updated.Save(directory);
        }
        catch (IOException failure)
        {
            // The next start determines the address again, and also restores a record or its spare.
            LogNotSaved(failure.Message);
        }

        var member = await ClusterMember.StartAsync(PartsOf(updated, keys), RaftBootstrap.Join, cancellation);
        member.StartWorking();
        member.SearchManagers(hints.Peers);
        _member = member;
    }

    private void ReportNotResumed(Exception failure)
    {
        var isExpected =
            failure is UntrustedLogException or InvalidDataException or CryptographicException or IOException or EngineException;
        LogNotResumed(failure.Message, isExpected ? null : failure);
        _error = WithWayBack(failure);
    }

    /// <summary>A damaged log has its own advice, because putting back a copy of it could lose acknowledged writes.</summary>
    private string WithWayBack(Exception failure)
    {
        if (failure is not (InvalidDataException or CryptographicException))
        {
            return failure.Message;
        }

        return $"{failure.Message}. Put back a sound copy in {directory} and restart the daemon. Without one, remove this node on another "
            + "manager (swarm node demote, swarm node rm --force), run `swarm leave --force` here and join again. "
            + "On the only manager that deletes the cluster's state, so you need a backup.";
    }

    /// <exception cref="EngineException">503: the keys are locked.</exception>
    /// <exception cref="InvalidDataException">The node has no certificate.</exception>
    private NodeKeyRing OpenKeys(NodeLock? unlocked = null)
    {
        if (_keys is { } known)
        {
            return known;
        }

        var folder = CertificatesFolder();
        var nodeLock = unlocked ?? NodeLock.LoadOrCreate(folder);
        if (nodeLock.IsLocked)
        {
            throw new EngineException(503, SwarmLocked.Text);
        }

        var credentials = NodeCredentials.Load(folder, nodeLock)
            ?? throw new InvalidDataException($"{NodeCredentials.CertificateFile} is missing");
        return _keys = NodeKeyRing.Open(folder, nodeLock, credentials);
    }

    [LoggerMessage(132, LogLevel.Warning, "Could not save this node's record: {Reason}")]
    private partial void LogNotSaved(string reason);

    [LoggerMessage(133, LogLevel.Warning, "Other nodes cannot see that this manager is locked: {Reason}")]
    private partial void LogLockNotAnnounced(string reason);

    [LoggerMessage(126, LogLevel.Warning, "This manager is locked; run `swarm unlock` to let it rejoin its swarm")]
    private partial void LogLocked();
}
