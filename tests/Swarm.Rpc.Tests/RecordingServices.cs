using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Swarm.Model;
using Swarm.Rpc.Certificates;
using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Hosting;
using Swarm.Rpc.Images;
using Swarm.Rpc.Membership;
using Swarm.Rpc.Volumes;
using Swarm.Rpc.Work;
using Swarm.Security;

namespace Swarm.Rpc.Tests;

/// <summary>A manager that records all calls. The test writes the messages of its sessions.</summary>
internal sealed class RecordingServices : IDispatcher, INodeCa, IMembership, INodeWork, IImageDirectory, IUpdateHooks, IRegistryStorage
{
    internal ConcurrentQueue<(string Method, string NodeId)> Calls { get; } = [];

    internal Channel<SessionMessage> Messages { get; } = Channel.CreateUnbounded<SessionMessage>();

    /// <summary>
    /// The first message of every session, if set. Also sent to sessions that are opened again after a timeout.
    /// </summary>
    internal SessionMessage? FirstMessage { get; set; }

    /// <summary>Thrown by all dispatcher calls, if set.</summary>
    internal volatile RpcFault? Refusal;

    internal Func<IssueCertificateRequest, IssuedCertificate> Issue { get; init; } = _ => new IssuedCertificate();

    internal ImmutableArray<ImageHolder> Holders { get; set; } = [];

    internal string RootPem { get; init; } = "";

    internal string JoinedAddress { get; private set; } = "";

    internal RpcServices Offered =>
        new()
        {
            Dispatcher = this,
            NodeCa = this,
            Membership = this,
            Work = this,
            ImageDirectory = this,
            CheckDeparture = (nodeId, _) =>
            {
                Calls.Enqueue(("CheckDeparture", nodeId));
                return Task.FromResult(new DepartureResponse());
            },
            UpdateHooks = this,
            RegistryStorage = this,
            Consensus = (caller, request, _) =>
            {
                Calls.Enqueue(("Consensus", caller));
                return Task.FromResult<ReadOnlyMemory<byte>>(request.ToArray().Reverse().ToArray());
            },
        };

    public async IAsyncEnumerable<SessionMessage> SessionAsync(
        NodeIdentity caller,
        SessionRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        Calls.Enqueue(("Session", caller.NodeId));
        Refuse();
        if (FirstMessage is { } first)
        {
            yield return first;
        }

        await foreach (var message in Messages.Reader.ReadAllAsync(cancellation))
        {
            yield return message;
        }
    }

    public Task<TransferLeadershipResponse> TransferLeadershipAsync(
        NodeIdentity caller,
        TransferLeadershipRequest request,
        CancellationToken cancellation
    )
    {
        Calls.Enqueue(("TransferLeadership", caller.NodeId));
        return Task.FromResult(new TransferLeadershipResponse { LeaderId = request.Successor });
    }

    public Task<HeartbeatResponse> HeartbeatAsync(NodeIdentity caller, HeartbeatRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("Heartbeat", caller.NodeId));
        Refuse();
        return Task.FromResult(new HeartbeatResponse { Period = TimeSpan.FromSeconds(7) });
    }

    public Task UpdateTaskStatusAsync(NodeIdentity caller, UpdateTaskStatusRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("UpdateTaskStatus", caller.NodeId));
        return Task.CompletedTask;
    }

    public Task AcknowledgeNetworksAsync(NodeIdentity caller, AcknowledgeNetworksRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("AcknowledgeNetworks", caller.NodeId));
        return Task.CompletedTask;
    }

    public Task<FindNetworkResponse> FindNetworkAsync(NodeIdentity caller, FindNetworkRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("FindNetwork", caller.NodeId));
        return Task.FromResult(new FindNetworkResponse());
    }

    public Task<AttachNetworkResponse> AttachNetworkAsync(NodeIdentity caller, AttachNetworkRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("AttachNetwork", caller.NodeId));
        return Task.FromResult(new AttachNetworkResponse());
    }

    public Task DetachNetworkAsync(NodeIdentity caller, DetachNetworkRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("DetachNetwork", caller.NodeId));
        return Task.CompletedTask;
    }

    public Task<RootCertificateResponse> GetRootCertificateAsync(CancellationToken cancellation)
    {
        Calls.Enqueue(("GetRootCertificate", ""));
        return Task.FromResult(new RootCertificateResponse { Certificate = RootPem });
    }

    public Task<IssuedCertificate> IssueCertificateAsync(IssueCertificateRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("IssueCertificate", ""));
        return Task.FromResult(Issue(request));
    }

    public Task<IssuedCertificate> RenewCertificateAsync(
        NodeIdentity caller,
        bool mustBeDown,
        RenewCertificateRequest request,
        CancellationToken cancellation
    )
    {
        Calls.Enqueue(("RenewCertificate", caller.NodeId));
        return Task.FromResult(new IssuedCertificate { NodeId = caller.NodeId, Role = NodeRole.Manager });
    }

    public Task<JoinManagerResponse> JoinManagerAsync(NodeIdentity caller, JoinManagerRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("JoinManager", caller.NodeId));
        JoinedAddress = request.Address;
        return Task.FromResult(new JoinManagerResponse());
    }

    public Task<LeaveManagerResponse> LeaveManagerAsync(NodeIdentity caller, LeaveManagerRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("LeaveManager", caller.NodeId));
        return Task.FromResult(new LeaveManagerResponse());
    }

    public IAsyncEnumerable<LogBatch> LogsAsync(NodeIdentity caller, TaskLogRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("Logs", caller.NodeId));
        return AsyncEnumerable.Empty<LogBatch>();
    }

    public IAsyncEnumerable<ExecOutput> ExecAsync(NodeIdentity caller, IAsyncEnumerable<ExecInput> input, CancellationToken cancellation)
    {
        Calls.Enqueue(("Exec", caller.NodeId));
        return AsyncEnumerable.Empty<ExecOutput>();
    }

    public IAsyncEnumerable<ArchiveOutput> ArchiveAsync(
        NodeIdentity caller,
        IAsyncEnumerable<ArchiveInput> input,
        CancellationToken cancellation
    )
    {
        Calls.Enqueue(("Archive", caller.NodeId));
        return AsyncEnumerable.Empty<ArchiveOutput>();
    }

    public IAsyncEnumerable<NetworkState> NetworksAsync(NodeIdentity caller, NetworkStateRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("Networks", caller.NodeId));
        return AsyncEnumerable.Empty<NetworkState>();
    }

    public Task<FloatingResponse> FloatingAsync(NodeIdentity caller, FloatingRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("Floating", caller.NodeId));
        return Task.FromResult(new FloatingResponse());
    }

    public Task<EncryptionTrialResponse> TryEncryptionAsync(
        NodeIdentity caller,
        EncryptionTrialRequest request,
        CancellationToken cancellation
    )
    {
        Calls.Enqueue(("TryEncryption", caller.NodeId));
        return Task.FromResult(new EncryptionTrialResponse());
    }

    public Task<CheckupResponse> CheckupAsync(NodeIdentity caller, CheckupRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("Checkup", caller.NodeId));
        return Task.FromResult(new CheckupResponse());
    }

    public Task<AuditResponse> AuditAsync(NodeIdentity caller, Model.AuditQuery query, CancellationToken cancellation)
    {
        Calls.Enqueue(("Audit", caller.NodeId));
        return Task.FromResult(new AuditResponse());
    }

    public Task<FindImageResponse> FindImageAsync(NodeIdentity caller, FindImageRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("FindImage", caller.NodeId));
        return Task.FromResult(new FindImageResponse());
    }

    public Task<MountSources> PathsAsync(NodeIdentity caller, MountSourcesRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("Paths", caller.NodeId));
        return Task.FromResult(new MountSources());
    }

    public Task<PruneNodeResponse> PruneAsync(NodeIdentity caller, PruneNodeRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("Prune", caller.NodeId));
        return Task.FromResult(new PruneNodeResponse());
    }

    public Task<NodeLoad> LoadAsync(NodeIdentity caller, NodeLoadRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("Load", caller.NodeId));
        return Task.FromResult(new NodeLoad());
    }

    public Task<StoreBlobResponse> StoreBlobAsync(NodeIdentity caller, StoreBlobRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("StoreBlob", caller.NodeId));
        return Task.FromResult(new StoreBlobResponse());
    }

    public Task<FindHoldersResponse> FindHoldersAsync(NodeIdentity caller, FindHoldersRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("FindHolders", caller.NodeId));
        return Task.FromResult(new FindHoldersResponse { Holders = Holders });
    }

    public Task<FindImageResponse> FindTagAsync(NodeIdentity caller, FindImageRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("FindTag", caller.NodeId));
        return Task.FromResult(new FindImageResponse());
    }

    public Task<UpdateHookResponse> CallHookAsync(UpdateHookRequest request, CancellationToken cancellation)
    {
        Calls.Enqueue(("CallHook", ""));
        return Task.FromResult(new UpdateHookResponse());
    }

    private void Refuse()
    {
        if (Refusal is { } refusal)
        {
            throw refusal;
        }
    }
}
