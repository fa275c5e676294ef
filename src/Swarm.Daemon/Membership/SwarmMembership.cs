using System.Net;
using Microsoft.Extensions.Logging;
using Swarm.Api;
using Swarm.Daemon.Managers;
using Swarm.Daemon.Networks;
using Swarm.Daemon.State;
using Swarm.Images;
using Swarm.Manager.Features.Updates;
using Swarm.Manager.Forecasts;
using Swarm.Manager.Membership.Certificates;
using Swarm.Manager.Operations.Logs;
using Swarm.Model;
using Swarm.Security;
using Swarm.Security.Certificates;
using Swarm.Security.Keys;
using Swarm.Store;
using Swarm.Store.Consensus.Raft;
using Swarm.Store.Inspection;

namespace Swarm.Daemon.Membership;

/// <summary>
/// Tracks this node's cluster membership, and handles joining and leaving, one change at a time. Cluster data on disk without a
/// <see cref="NodeRecord"/> belongs to an incomplete join or a former cluster, and is removed.
/// </summary>
/// <param name="directory">The node's cluster directory, under the data root.</param>
/// <param name="ownBridge">Name of the container bridge, whose address is never advertised.</param>
/// <param name="hints">Cluster addresses from the daemon's flags.</param>
/// <param name="fatal">Stops the daemon.</param>
internal sealed partial class SwarmMembership(
    string directory,
    string ownBridge,
    RestartHints hints,
    NodeTasks tasks,
    Action<Exception> fatal,
    Random random,
    TimeProvider time,
    ILoggerFactory loggers
) : INodeLifecycle, IAsyncDisposable
{
    private const string AlreadyInSwarm =
        "This node is already part of a swarm. Use \"docker swarm leave\" to leave this swarm and join another one.";

    private const string NotInSwarm = "This node is not part of a swarm";

    /// <summary>Time for the first node of a cluster to become ready, and for a leaving manager to notify the others.</summary>
    private static readonly TimeSpan ClusterTimeout = TimeSpan.FromSeconds(10);

    private readonly ILogger _logger = loggers.CreateLogger<SwarmMembership>();
    private readonly NodeRecords _records = new(ownBridge, hints);
    private readonly SemaphoreSlim _change = new(1, 1);
    private volatile ClusterMember? _member;
    private volatile string _error = "";
    private volatile bool _joining;
    private volatile LockedSwarm? _locked;

    // Kept because a locked file cannot be opened again without its key.
    private NodeKeyRing? _keys;

    /// <summary>Client certificate for connections to external CAs.</summary>
    internal NodeCertificate Certificate => _member?.Certificate ?? throw new EngineException(503, NotInSwarm);

    internal Agent.NodeAgent? Agent => _member?.Agent;

    public IObjectStore? Store => _member?.Manager?.Store;

    public ImageFollower? Follower => _member?.Manager?.Follower;

    public PlanQueue? Plans => _member?.Manager?.Plans;

    public ReplicaInspection? Inspection => _member?.Manager?.Inspection;

    public ServedPort? RegistryPort => _member?.Manager?.RegistryPort;

    public ServedPort? UiPort => _member?.Manager?.UiPort;

    public NodeTaskAccess? Tasks =>
        _member is { Manager: { } manager } member
            ? new NodeTaskAccess(manager.Store, member.Work, time, manager.Tags)
            {
                VolumeDialer = member.Volumes,
                Handover = manager.Handover,
                KeepImage = manager.KeepImageAsync,
            }
            : null;

    public NodeSwarmState State
    {
        get
        {
            if (_member is not { } member)
            {
                if (_locked is { } locked)
                {
                    return locked.State;
                }

                var state =
                    _error.Length > 0 ? LocalNodeState.Error
                    : _joining ? LocalNodeState.Pending
                    : LocalNodeState.Inactive;
                return new NodeSwarmState(state, "", "", "", false, _error, []);
            }

            var address = IPEndPoint.Parse(member.Record.AdvertiseAddress).Address.ToString();
            return new NodeSwarmState(
                LocalNodeState.Active,
                member.Identity.NodeId,
                member.Identity.ClusterId,
                address,
                member.Manager is not null,
                member.Problem,
                [.. member.Managers.Addresses.Select(peer => (peer.Key, peer.Value))]
            );
        }
    }

    /// <summary>Resumes membership in the cluster that this node was in before it stopped.</summary>
    internal async Task ResumeAsync(CancellationToken cancellation)
    {
        try
        {
            if (NodeRecord.Load(directory) is not { } record)
            {
                await CleanUpAfterLeaveAsync(cancellation);
                return;
            }

            var nodeLock = NodeLock.LoadOrCreate(CertificatesFolder());
            if (nodeLock.IsLocked)
            {
                LogLocked();
                _locked = new LockedSwarm(record, nodeLock);
                AnnounceIfLocked();
                return;
            }

            await ResumeMembershipAsync(record, OpenKeys(nodeLock), cancellation);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            // The engine must keep running, and `swarm leave --force` must work. `info` shows the error.
            ReportNotResumed(failure);
        }
    }

    public async Task<string> InitAsync(SwarmInit request, CancellationToken cancellation)
    {
        using var changeLock = await BeginChangeAsync(cancellation);
        if (request.ForceNewCluster && NodeRecord.Load(directory) is { } survivor)
        {
            return await RecoverAsync(survivor, request, cancellation);
        }

        EnsureNotInSwarm();
        if (request.Root is { Certificate: [_, ..], Key: "" })
        {
            throw EngineException.BadRequest(
                "a new swarm needs the key of its root CA: to leave the key with an external CA, run `docker swarm ca --rotate` afterwards"
            );
        }

        if (request.Root.Certificate.Length == 0 && request.Spec.ExternalCas.Any(authority => authority.Certificate.Length == 0))
        {
            throw EngineException.BadRequest(
                "an external CA cannot sign for the root that a new swarm creates: add it afterwards with `docker swarm ca --rotate`"
            );
        }

        NodeAddresses.CheckDataPath(request.DataPathAddress);
        var addresses = _records.Choose(request.ListenAddress, request.AdvertiseAddress);
        Directory.CreateDirectory(directory);
        var founding = new FoundingOptions(
            addresses.Advertise.ToString(),
            request.Spec,
            request.Availability,
            [.. request.DefaultAddressPool],
            request.SubnetSize,
            request.DataPathPort > 0 ? request.DataPathPort : new Cluster().DataPathPort
        )
        {
            Root = request.Root,
        };
        var folder = CertificatesFolder();
        var nodeLock = NodeLock.LoadOrCreate(folder);
        var founded = ClusterFounding.Found(founding, folder, random, time, nodeLock) with { NodeSubnets = NodeSubnets.Read() };
        var record = NodeRecords.Create(founded.Credentials, addresses, request.DataPathAddress);
        var keys = _keys = NodeKeyRing.Open(folder, nodeLock, founded.Credentials);
        _member = await EnterAsync(
            PartsOf(record, keys),
            RaftBootstrap.Found,
            async member =>
            {
                var commit = await member.Manager!.Store.CommitAsync(founded.Write(random), cancellation);
                if (!commit.IsCommitted)
                {
                    throw new EngineException(500, $"could not commit the new cluster: {commit.Status}");
                }

                // Locks the manager before the response, as the caller requested.
                LockLoop.Follow(member.Manager.Store.View, keys);
            },
            cancellation
        );
        await WaitUntilReadyAsync(_member, ClusterTimeout, cancellation);
        return founded.Credentials.Identity.NodeId;
    }

    /// <inheritdoc cref="ManagerRole.HandOverAsync"/>
    public async Task HandOverAsync()
    {
        await _change.WaitAsync();
        try
        {
            await (_member?.HandOverAsync() ?? Task.CompletedTask);
        }
        finally
        {
            _change.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _change.WaitAsync();
        await EndLockNoticeAsync();
        if (_member is { } member)
        {
            await member.DisposeAsync();
        }

        _change.Dispose();
    }

    /// <summary>Starts a new member, and makes its identity durable. Until then it asks for nothing, so a failure can delete it.</summary>
    private async Task<ClusterMember> EnterAsync(
        ClusterMember.Parts parts,
        RaftBootstrap bootstrap,
        Func<ClusterMember, Task> onStarted,
        CancellationToken cancellation
    )
    {
        ClusterMember? member = null;
        try
        {
            member = await ClusterMember.StartAsync(parts, bootstrap, cancellation);
            await onStarted(member);
            parts.Record.Save(directory);
            member.StartWorking();
            return member;
        }
        catch (Exception failure)
        {
            if (member is not null)
            {
                await member.DisposeAsync();
            }

            NodeRecord.Delete(directory);
            DeleteClusterData();
            if (failure is IOException)
            {
                throw new EngineException(500, failure.Message, failure);
            }

            throw;
        }
    }

    /// <summary>Waits until the managers consider the node ready. It has joined even if that takes longer.</summary>
    private async Task WaitUntilReadyAsync(ClusterMember member, TimeSpan timeout, CancellationToken cancellation) =>
        await member.Registered.WaitAsync(timeout, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private void EnsureNotInSwarm()
    {
        if (_member is not null || _locked is not null || _error.Length > 0)
        {
            throw new EngineException(503, AlreadyInSwarm);
        }
    }

    private NodeDirectory CertificatesFolder() => new(Path.Combine(directory, "certificates"));

    private ClusterMember.Parts PartsOf(NodeRecord record, NodeKeyRing keys) =>
        new(directory, ownBridge, record, keys, tasks, fatal, random, time, loggers) { Ticks = hints.Ticks };

    private async Task<ChangeLock> BeginChangeAsync(CancellationToken cancellation)
    {
        await _change.WaitAsync(cancellation);
        return new ChangeLock(_change);
    }

    private readonly struct ChangeLock(SemaphoreSlim change) : IDisposable
    {
        public void Dispose() => change.Release();
    }

    [LoggerMessage(120, LogLevel.Error, "Could not resume membership in the swarm: {Reason}")]
    private partial void LogNotResumed(string reason, Exception? unexpected);

    [LoggerMessage(123, LogLevel.Warning, "This node's address changed from {Old} to {New}")]
    private partial void LogMoved(string old, string @new);
}
