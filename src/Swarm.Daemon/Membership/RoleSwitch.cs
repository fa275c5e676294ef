using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Swarm.Daemon.Managers;
using Swarm.Daemon.State;
using Swarm.Model;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Hosting;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Daemon.Membership;

/// <summary>
/// Starts and stops the manager role, one change at a time. It follows the role in the node's certificate, and stops at
/// once if another manager permanently refuses this one.
/// </summary>
internal sealed partial class RoleSwitch(
    ClusterMember.Parts parts,
    RpcChannels channels,
    PeerAddressBook managers,
    MembershipClient membership,
    OwnAddress address,
    RpcServer server,
    ILogger logger
) : IDisposable
{
    // Only the latest role matters.
    private readonly Channel<NodeRole> _roles = Channel.CreateBounded<NodeRole>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest }
    );

    // Why this node must stop being a manager. Only the first is kept.
    private readonly Channel<Dismissal> _refusals = Channel.CreateBounded<Dismissal>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite }
    );
    private readonly SemaphoreSlim _change = new(1, 1);
    private readonly TaskCompletionSource _admitted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ManagerRole? _manager;
    private volatile Dismissal? _refusal;

    /// <summary>How often the manager role has been started.</summary>
    private volatile int _runs;

    /// <summary>The running manager role, or <c>null</c> on a worker.</summary>
    internal ManagerRole? Manager => _manager;

    /// <summary>Completes when the leader has first confirmed this node's vote, and its replica is current.</summary>
    internal Task Admitted => _admitted.Task;

    /// <summary>Why this node has stopped being a manager without a demotion. Empty if it has not.</summary>
    internal string Refusal => _refusal is { IsDivergence: true } ? $"{DivergedText(_refusal)}: {Remedy}" : _refusal?.Reason ?? "";

    internal bool HasDiverged => _refusal is { IsDivergence: true };

    private bool HasLog => Directory.Exists(LogIdentity.Folder(parts.Directory));

    private string Remedy => Divergence.RemedyFor(parts.Credentials.Identity.NodeId);

    /// <summary>Stops the manager role, and keeps its log.</summary>
    internal void Refuse(string reason) => _refusals.Writer.TryWrite(new(reason, IsDivergence: false, _runs));

    /// <summary>Requests the role of a new certificate.</summary>
    internal void Request(NodeRole role) => _roles.Writer.TryWrite(role);

    /// <summary>Forgets a refusal, because the leader wants this node as a manager: the one that refused it had older data.</summary>
    internal void Readmit()
    {
        if (_refusal is { IsDivergence: false })
        {
            SetRefusal(null);
            Request(parts.Credentials.Identity.Role);
        }
    }

    /// <param name="offer">Whether other managers may use the new manager at once.</param>
    internal async Task StartManagerAsync(RaftBootstrap bootstrap, bool offer, CancellationToken cancellation)
    {
        if (bootstrap != RaftBootstrap.Recover && Divergence.Load(parts.Directory) is { } proof)
        {
            SetRefusal(new(proof, IsDivergence: true));
            return;
        }

        managers.SetReported(parts.Credentials.Identity.NodeId, address.Current);
        var run = ++_runs;
        var manager = await ManagerRole.StartAsync(
            parts,
            channels,
            managers,
            address,
            reason => _refusals.Writer.TryWrite(new(reason, IsDivergence: false, run)),
            conflict => _refusals.Writer.TryWrite(new(conflict, IsDivergence: true, run)),
            bootstrap,
            cancellation
        );
        _manager = manager;
        if (offer)
        {
            Offer(manager.Services);
        }
    }

    /// <summary>Offers the manager's services to other nodes.</summary>
    internal void OfferManager() => Offer(_manager!.Services);

    /// <summary>Requests membership in the Raft group while this node is a manager.</summary>
    internal void MaintainMembership() => _manager?.MaintainMembership(membership, address, _admitted, parts.Time, logger);

    /// <summary>Applies the role in the node's certificate.</summary>
    internal async Task FollowCertificateAsync(CancellationToken cancellation)
    {
        // Retries a change that failed half-way.
        Request(parts.Credentials.Identity.Role);
        await foreach (var role in _roles.Reader.ReadAllAsync(cancellation))
        {
            await _change.WaitAsync(cancellation);
            try
            {
                await ApplyAsync(role, cancellation);
            }
            finally
            {
                _change.Release();
            }

            if (role == NodeRole.Worker)
            {
                // Only managers are locked. A worker must be able to restart on its own.
                parts.Keys.Follow(wanted: null);
            }
        }
    }

    /// <summary>
    /// Stops the manager role at once after a removal or a recovery without this node. Its log stays, because it may be the last
    /// copy of the cluster's state.
    /// </summary>
    internal async Task FollowRefusalsAsync(CancellationToken cancellation)
    {
        // Retries a proof that the disk has refused.
        if (_refusal is { IsDivergence: true } earlier)
        {
            _refusals.Writer.TryWrite(earlier);
        }

        await foreach (var refusal in _refusals.Reader.ReadAllAsync(cancellation))
        {
            await _change.WaitAsync(cancellation);
            try
            {
                if (_manager is not null && refusal.Run == _runs)
                {
                    LogOutdated(refusal.Reason);
                    SetRefusal(refusal);
                    await StopManagerAsync();
                }

                if (_refusal is { IsDivergence: true, Reason: var proof } && Divergence.Load(parts.Directory) is null)
                {
                    Divergence.Save(parts.Directory, proof);
                }
            }
            finally
            {
                _change.Release();
            }

            await YieldIfRemovedByRecoveryAsync(cancellation);
        }
    }

    /// <summary>Stops offering services to other nodes, and the manager role.</summary>
    internal async Task StopAsync()
    {
        server.Services = RpcServices.None;
        if (_manager is { } manager)
        {
            await manager.DisposeAsync();
        }
    }

    public void Dispose()
    {
        SetRefusal(null);
        _change.Dispose();
    }

    /// <summary>Adds the services that every node offers to those of its role.</summary>
    internal static RpcServices OnEveryNode(NodeTasks tasks, RpcServices services) =>
        services with
        {
            Work = tasks.Work,
            Images = tasks.Images,
            Volumes = tasks.Volumes,
        };

    private async Task ApplyAsync(NodeRole role, CancellationToken cancellation)
    {
        if (role == NodeRole.Manager && _manager is null && _refusal is null)
        {
            await StartManagerAsync(RaftBootstrap.Join, offer: true, cancellation);
            MaintainMembership();
            LogRole("manager");
        }
        else if (role == NodeRole.Manager && _manager is { } current)
        {
            // The node was demoted and promoted again before it stopped being a manager. Nothing else would start the join.
            current.JoinAgain();
        }
        else if (role == NodeRole.Worker && (HasLog || _refusal is not null))
        {
            await StopManagerAsync();
            LogIdentity.Discard(parts.Directory);
            SetRefusal(null);
            LogRole("worker");
        }
    }

    private void SetRefusal(Dismissal? refusal)
    {
        _refusal = refusal;
        var board = parts.Tasks.Conditions;
        board.Clear("role", "refused");
        board.Clear(StateWatch.Topic, "log");
        if (refusal is { IsDivergence: true })
        {
            board.Raise(Condition.Failure(StateWatch.Topic, "log", DivergedText(refusal), Remedy));
        }
        else if (refusal is not null)
        {
            const string remedy = "let it reach the current managers, or leave the cluster and join it again";
            board.Raise(Condition.Warning("role", "refused", $"this node is no longer a manager: {refusal.Reason}", remedy));
        }
    }

    private static string DivergedText(Dismissal refusal) => $"this manager has stopped: {Divergence.Describe(refusal.Reason)}";

    private async Task StopManagerAsync()
    {
        Offer(RpcServices.None);
        if (_manager is { } manager)
        {
            _manager = null;
            await manager.DisposeAsync();
        }
    }

    private void Offer(RpcServices services) => server.Services = OnEveryNode(parts.Tasks, services);

    [LoggerMessage(113, LogLevel.Error, "This node is no longer a manager: {Reason}")]
    private partial void LogOutdated(string reason);

    [LoggerMessage(111, LogLevel.Information, "This node is now a {Role}")]
    private partial void LogRole(string role);

    /// <param name="Run">The run of the role that was refused. The node may have been promoted again since, with a new log.</param>
    private sealed record Dismissal(string Reason, bool IsDivergence, int Run = 0);
}
