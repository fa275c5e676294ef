using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Loops;
using Swarm.Manager.Membership;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>
/// The dispatcher of one leadership term. Sessions do not outlive the term: agents register again with the next leader.
/// </summary>
internal sealed class DispatcherTerm
{
    /// <summary>Commit attempts per registration. After the last one, the agent must retry.</summary>
    private const int MaxAttempts = 16;

    private readonly IObjectStore _store;
    private readonly Random _random;
    private readonly CancellationToken _leading;
    private readonly SessionTable _sessions;
    private readonly StatusWriter _writer;
    private readonly ControlLoopRunner _runner;
    private readonly LivenessLoop _liveness;
    private readonly NetworkTables _tables;
    private readonly DrainTracker _drains;
    private readonly ProxyFeed _proxy;
    private readonly ImageFeed _images;
    private readonly VolumeFeed _volumes;
    private readonly CloneGuard _clones;
    private readonly RecoveryGuard _recoveries;
    private readonly ReleaseGuard _releases;
    private readonly ContainerAttachments _attachments;
    private readonly LeaseGrants _leases;
    private readonly TimeProvider _time;

    internal DispatcherTerm(
        IObjectStore store,
        TimeProvider time,
        Random random,
        ILoggerFactory loggers,
        LoopSupervisor supervisor,
        bool isColdStart,
        CancellationToken leading
    )
    {
        (_store, _random, _time, _leading) = (store, random, time, leading);
        _sessions = new SessionTable(time);
        _writer = new StatusWriter(store, loggers.CreateLogger<StatusWriter>());
        _runner = new ControlLoopRunner(store, supervisor, time, loggers.CreateLogger<ControlLoopRunner>());
        _liveness = new LivenessLoop(_sessions, time, isColdStart);
        _tables = new NetworkTables(store);
        _drains = new DrainTracker(_sessions, time);
        _proxy = new ProxyFeed(store.View);
        _images = new ImageFeed(store.View);
        _volumes = new VolumeFeed(store.View);
        _clones = new CloneGuard(supervisor.Conditions, time);
        _recoveries = new RecoveryGuard(supervisor.Conditions);
        _releases = new ReleaseGuard(supervisor.Conditions);
        _leases = new LeaseGrants(store, time);
        _attachments = new ContainerAttachments(store, random, time, loggers.CreateLogger<ContainerAttachments>());
    }

    /// <summary>Runs until the first of its loops ends. None should end before the term.</summary>
    internal async Task RunAsync(CancellationTokenSource stop)
    {
        Task[] loops =
        [
            _writer.RunAsync(_leading),
            new ChangeNotifier(_store, _sessions, _tables, _proxy, _images, _volumes, _time).RunAsync(_leading),
            _runner.RunAsync(_liveness, _leading),
            _runner.RunAsync(new OrphanLoop(), _leading),
            _runner.RunAsync(new LossLoop(), _leading),
            _runner.RunAsync(new LeaseExpiryLoop(_leases), _leading),
        ];
        await Task.WhenAny(loops);
        stop.Cancel();
        await Task.WhenAll(loops);
    }

    internal void End()
    {
        _sessions.EndAll();
        _tables.Dispose();
    }

    internal async Task<HeartbeatResponse> HeartbeatAsync(NodeIdentity caller, HeartbeatRequest request, CancellationToken cancellation)
    {
        var session = _sessions.Touch(caller.NodeId, request.SessionId);
        if (session.SetBusyTasks(request.BusyTasks))
        {
            _sessions.WakeDraining();
        }

        if (_store.View.Nodes.Find(caller.NodeId)?.Status.HasLeftFront == !request.HasLeftFront)
        {
            await UpdateAsync(
                caller,
                node => node with { Status = node.Status with { HasLeftFront = request.HasLeftFront } },
                cancellation
            );
        }

        if (request.Tls is { } tls)
        {
            await UpdateAsync(caller, node => node with { Description = tls.In(node.Description) }, cancellation);
        }

        if (request.Conditions is { } conditions)
        {
            await UpdateAsync(
                caller,
                node => node with { Status = node.Status with { Conditions = Registration.Checked(conditions) } },
                cancellation
            );
        }

        if (
            request.LocalVolumes is { } names
            && !names.SequenceEqual(_store.View.Nodes.Find(caller.NodeId)?.LocalVolumes.Select(volume => volume.Name) ?? [])
        )
        {
            await UpdateAsync(caller, node => WithVolumes(node, names), cancellation);
        }

        if (!request.Writes.IsDefaultOrEmpty)
        {
            await RecordWritesAsync(caller.NodeId, request.Writes, cancellation);
        }

        if (UnknownBinds.NewKeys(_store.View, caller.NodeId, request.UnknownBinds) is [_, ..] keys)
        {
            await UpdateAsync(caller, node => node with { BindData = [.. node.BindData.Union(keys)] }, cancellation);
        }

        if (
            request.UncertifiedHosts is { IsDefaultOrEmpty: false } hosts
            && EarlyOrders.After(_store.View, hosts, _time.GetUtcNow()) is { } cluster
        )
        {
            // A conflict is not worth a retry, because the next visitor repeats the report.
            await _store.CommitAsync(new StoreTransaction().Update(cluster), cancellation);
        }

        var leases = await _leases.GrantAsync(session, request.Leases.IsDefault ? [] : request.Leases, cancellation);
        var view = _store.View;
        var period = LivenessLoop.PeriodOf(view);
        period = leases.IsEmpty || period < LeaseGrants.Renewal ? period : LeaseGrants.Renewal;
        var isShorter = period < session.Period;
        session.Period = period;
        if (isShorter || view.Nodes.Find(caller.NodeId)?.Status.State != NodeState.Ready)
        {
            _sessions.Liveness.Set();
        }

        return new HeartbeatResponse
        {
            Period = period,
            VolumeQuestion = session.Volumes.Exchange(request),
            Leases = leases,
        };
    }

    /// <summary>The question and the answer take a heartbeat each, and a third may be late.</summary>
    internal Task<CopyList?>? ListVolumesAsync(string nodeId, CancellationToken cancellation) =>
        _sessions.Find(nodeId)?.Volumes.AskAsync(3 * LivenessLoop.PeriodOf(_store.View), _time, cancellation);

    internal Task UpdateTaskStatusAsync(NodeIdentity caller, UpdateTaskStatusRequest request, CancellationToken cancellation)
    {
        _sessions.Touch(caller.NodeId, request.SessionId);
        return _writer.WriteAsync(caller.NodeId, request.Updates, cancellation);
    }

    internal void AcknowledgeNetworks(NodeIdentity caller, AcknowledgeNetworksRequest request)
    {
        var session = _sessions.Touch(caller.NodeId, request.SessionId);
        session.SetBusyTasks(request.BusyTasks);
        session.Acknowledged = Math.Max(session.Acknowledged, request.Index);
        _sessions.WakeDraining();
    }

    internal async Task<FindNetworkResponse> FindNetworkAsync(FindNetworkRequest request, CancellationToken cancellation) =>
        new()
        {
            Network = await _attachments.FindAsync(request.Network, cancellation) is { } network ? network with { Keys = null } : null,
        };

    internal Task<AttachNetworkResponse> AttachNetworkAsync(
        NodeIdentity caller,
        AttachNetworkRequest request,
        CancellationToken cancellation
    ) => _attachments.AttachAsync(caller.NodeId, request, cancellation);

    internal Task DetachNetworkAsync(NodeIdentity caller, DetachNetworkRequest request, CancellationToken cancellation) =>
        _attachments.DetachAsync(caller.NodeId, request, cancellation);

    internal async IAsyncEnumerable<SessionMessage> SessionAsync(
        NodeIdentity caller,
        SessionRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        string id;
        lock (_random)
        {
            id = Ids.New(_random);
        }

        _recoveries.Check(_store.View.Cluster ?? new(), caller.NodeId, request);
        if (_store.View.Nodes.Find(caller.NodeId) is { } known)
        {
            _clones.Check(known, _sessions.Find(caller.NodeId), request, LivenessLoop.PeriodOf(_store.View));
        }

        if (_releases.RefusalOf(caller.NodeId, request.Description) is { } refusal)
        {
            // Users need its name and version, and a request for a vote is checked against them.
            await UpdateAsync(caller, node => Registration.Described(node, request), cancellation);
            throw refusal;
        }

        _liveness.NoteReturn(_store.View, caller.NodeId);
        var session = _sessions.Open(id, caller.NodeId, request.Instance);
        using var alive = CancellationTokenSource.CreateLinkedTokenSource(cancellation, session.Ended, _leading);
        try
        {
            await UpdateAsync(caller, node => Registration.Accepted(_store.View, node, request), alive.Token);
            await _attachments.ReplaceAsync(caller.NodeId, request.Attachments, alive.Token);

            // Only a registered session makes its node ready again.
            session.Registered = !request.IsShuttingDown;
            _sessions.Liveness.Set();
            var assignments = new AssignmentSet(caller.NodeId, _tables, _drains);
            var updates = new SessionUpdates(session.Id, assignments);
            while (true)
            {
                session.Changed.TryReset();

                // Set this before taking the snapshot. Otherwise, an acknowledgement that arrives meanwhile would not
                // wake the session.
                session.Drains = true;
                var snapshot = _tables.Take();
                var node = snapshot.View.Nodes.Find(caller.NodeId) ?? throw NotAMember(caller);
                var message = updates.Next(snapshot, node, _proxy.Current, _images.Current, _volumes.Current);
                session.Drains = assignments.Withheld.Count > 0;
                if (message is not null)
                {
                    yield return message;
                }

                using var timeout = _drains.TimeUntilForcedStop(assignments.Withheld) is { } wait
                    ? _time.CreateTimer(_ => session.Changed.Set(), null, wait, Timeout.InfiniteTimeSpan)
                    : null;
                if (!await ChangedAsync(session, alive.Token))
                {
                    cancellation.ThrowIfCancellationRequested();
                    throw _leading.IsCancellationRequested
                        ? new RpcFault(RpcStatus.NotLeader, "this node is no longer the leader of the swarm")
                        : new RpcFault(RpcStatus.SessionInvalid, $"the session of node {caller.NodeId} has ended: register again");
                }
            }
        }
        finally
        {
            _sessions.Break(session);
        }
    }

    private static async Task<bool> ChangedAsync(NodeSession session, CancellationToken alive)
    {
        try
        {
            await session.Changed.WaitAsync(alive);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    /// <summary>A worker chooses the names, so only those count that the leader has asked for.</summary>
    private Node WithVolumes(Node node, ImmutableArray<string> names)
    {
        var known = node.LocalVolumes.ToDictionary(volume => volume.Name);
        var asked = names.Intersect(_volumes.Current.Select(volume => volume.Name)).Take(LocalVolume.MaxPerNode);
        return node with { LocalVolumes = [.. asked.Select(name => known.GetValueOrDefault(name) ?? new() { Name = name })] };
    }

    /// <summary>The node repeats its report only in a new session, which the fault makes it begin.</summary>
    private async Task RecordWritesAsync(string nodeId, ImmutableArray<VolumeWrite> reports, CancellationToken cancellation)
    {
        var failures = 0;
        while (UnwrittenVolumes.Reported(new VolumeMap(_store.View), nodeId, reports).FirstOrDefault() is { } volume)
        {
            if (!(await _store.CommitAsync(new StoreTransaction().Update(volume), cancellation)).IsCommitted && ++failures == MaxAttempts)
            {
                throw new RpcFault(RpcStatus.Unavailable, $"the writes to volume {volume.Name} could not be recorded, try again");
            }
        }
    }

    private async Task UpdateAsync(NodeIdentity caller, Func<Node, Node> change, CancellationToken cancellation)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var node = _store.View.Nodes.Find(caller.NodeId) ?? throw NotAMember(caller);
            var registered = change(node);
            if (Codec.AreEqual(node, registered))
            {
                // A commit would have confirmed the leadership.
                await LeaderRead.ConfirmAsync(_store, cancellation);
                return;
            }

            var result = await _store.CommitAsync(new StoreTransaction().Update(registered), cancellation);
            if (result.IsCommitted)
            {
                return;
            }

            if (result.Status != CommitStatus.Conflict)
            {
                break;
            }
        }

        throw new RpcFault(RpcStatus.Unavailable, $"the description of node {caller.NodeId} could not be saved, try again");
    }

    private RpcFault NotAMember(NodeIdentity caller) =>
        new(RpcStatus.NotFound, $"node {caller.NodeId} is not part of the swarm: it was removed, or never joined")
        {
            IsCallerRemoved = RemovedNodes.Contains(_store.View, caller.NodeId),
        };
}
