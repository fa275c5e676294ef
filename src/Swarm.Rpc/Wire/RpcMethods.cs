using Grpc.Core;
using MessagePack;
using Swarm.Model;
using Swarm.Rpc.Certificates;
using Swarm.Rpc.Consensus;
using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Images;
using Swarm.Rpc.Membership;
using Swarm.Rpc.Volumes;
using Swarm.Rpc.Work;

namespace Swarm.Rpc.Wire;

/// <summary>All RPC methods between nodes. Their names are part of the wire format and must not change.</summary>
public static class RpcMethods
{
    internal static readonly RpcMethod<SessionRequest, SessionMessage> Session = new(
        MethodType.ServerStreaming,
        "swarm.Dispatcher",
        "Session",
        Marshallers.Of<SessionRequest>(),
        Marshallers.Of<SessionMessage>()
    );

    internal static readonly RpcMethod<HeartbeatRequest, HeartbeatResponse> Heartbeat = Unary<HeartbeatRequest, HeartbeatResponse>(
        "swarm.Dispatcher",
        "Heartbeat"
    );

    internal static readonly RpcMethod<UpdateTaskStatusRequest, UpdateTaskStatusResponse> UpdateTaskStatus = Unary<
        UpdateTaskStatusRequest,
        UpdateTaskStatusResponse
    >("swarm.Dispatcher", "UpdateTaskStatus");

    internal static readonly RpcMethod<AcknowledgeNetworksRequest, AcknowledgeNetworksResponse> AcknowledgeNetworks = Unary<
        AcknowledgeNetworksRequest,
        AcknowledgeNetworksResponse
    >("swarm.Dispatcher", "AcknowledgeNetworks");

    internal static readonly RpcMethod<FindNetworkRequest, FindNetworkResponse> FindNetwork = Unary<
        FindNetworkRequest,
        FindNetworkResponse
    >("swarm.Dispatcher", "FindNetwork");

    internal static readonly RpcMethod<AttachNetworkRequest, AttachNetworkResponse> AttachNetwork = Unary<
        AttachNetworkRequest,
        AttachNetworkResponse
    >("swarm.Dispatcher", "AttachNetwork");

    internal static readonly RpcMethod<DetachNetworkRequest, DetachNetworkResponse> DetachNetwork = Unary<
        DetachNetworkRequest,
        DetachNetworkResponse
    >("swarm.Dispatcher", "DetachNetwork");

    internal static readonly RpcMethod<RootCertificateRequest, RootCertificateResponse> GetRootCertificate = Unary<
        RootCertificateRequest,
        RootCertificateResponse
    >("swarm.NodeCa", "GetRootCertificate");

    internal static readonly RpcMethod<IssueCertificateRequest, IssuedCertificate> IssueCertificate = Unary<
        IssueCertificateRequest,
        IssuedCertificate
    >("swarm.NodeCa", "IssueCertificate");

    internal static readonly RpcMethod<RenewCertificateRequest, IssuedCertificate> RenewCertificate = Unary<
        RenewCertificateRequest,
        IssuedCertificate
    >("swarm.NodeCa", "RenewCertificate");

    internal static readonly RpcMethod<JoinManagerRequest, JoinManagerResponse> JoinManager = Unary<
        JoinManagerRequest,
        JoinManagerResponse
    >("swarm.Membership", "JoinManager");

    internal static readonly RpcMethod<LeaveManagerRequest, LeaveManagerResponse> LeaveManager = Unary<
        LeaveManagerRequest,
        LeaveManagerResponse
    >("swarm.Membership", "LeaveManager");

    internal static readonly RpcMethod<TransferLeadershipRequest, TransferLeadershipResponse> TransferLeadership = Unary<
        TransferLeadershipRequest,
        TransferLeadershipResponse
    >("swarm.Membership", "TransferLeadership");

    internal static readonly RpcMethod<MeetRequest, MeetResponse> Meet = Unary<MeetRequest, MeetResponse>("swarm.Membership", "Meet");

    public static readonly RpcMethod<InquiryRequest, InquiryResponse> Inquire = Unary<InquiryRequest, InquiryResponse>(
        "swarm.Membership",
        "Inquire"
    );

    internal static readonly RpcMethod<OpaqueBytes, OpaqueBytes> Consensus = new(
        MethodType.Unary,
        "swarm.Consensus",
        "Call",
        Marshallers.Opaque,
        Marshallers.Opaque
    );

    /// <summary>
    /// Transfers many consensus messages over one stream (<see cref="Links.LinkFrame"/>). The first response is empty
    /// and confirms that the link is open.
    /// </summary>
    internal static readonly RpcMethod<OpaqueBytes, OpaqueBytes> ConsensusLink = new(
        MethodType.DuplexStreaming,
        "swarm.Consensus",
        "Link",
        Marshallers.Opaque,
        Marshallers.Opaque
    );

    internal static readonly RpcMethod<TaskLogRequest, LogBatch> TaskLogs = new(
        MethodType.ServerStreaming,
        "swarm.NodeWork",
        "Logs",
        Marshallers.Of<TaskLogRequest>(),
        Marshallers.Of<LogBatch>()
    );

    internal static readonly RpcMethod<ExecInput, ExecOutput> Exec = new(
        MethodType.DuplexStreaming,
        "swarm.NodeWork",
        "Exec",
        Marshallers.Of<ExecInput>(),
        Marshallers.Of<ExecOutput>()
    );

    internal static readonly RpcMethod<ArchiveInput, ArchiveOutput> Archive = new(
        MethodType.DuplexStreaming,
        "swarm.NodeWork",
        "Archive",
        Marshallers.Of<ArchiveInput>(),
        Marshallers.Of<ArchiveOutput>()
    );

    internal static readonly RpcMethod<NetworkStateRequest, NetworkState> Networks = new(
        MethodType.ServerStreaming,
        "swarm.NodeWork",
        "Networks",
        Marshallers.Of<NetworkStateRequest>(),
        Marshallers.Of<NetworkState>()
    );

    internal static readonly RpcMethod<CheckupRequest, CheckupResponse> Checkup = Unary<CheckupRequest, CheckupResponse>(
        "swarm.NodeWork",
        "Checkup"
    );

    internal static readonly RpcMethod<EncryptionTrialRequest, EncryptionTrialResponse> TryEncryption = Unary<
        EncryptionTrialRequest,
        EncryptionTrialResponse
    >("swarm.NodeWork", "TryEncryption");

    internal static readonly RpcMethod<AuditQuery, AuditResponse> Audit = Unary<AuditQuery, AuditResponse>("swarm.NodeWork", "Audit");

    internal static readonly RpcMethod<FindImageRequest, FindImageResponse> FindImage = Unary<FindImageRequest, FindImageResponse>(
        "swarm.NodeWork",
        "FindImage"
    );

    internal static readonly RpcMethod<PruneNodeRequest, PruneNodeResponse> PruneNode = Unary<PruneNodeRequest, PruneNodeResponse>(
        "swarm.NodeWork",
        "Prune"
    );

    internal static readonly RpcMethod<MountSourcesRequest, MountSources> Paths = Unary<MountSourcesRequest, MountSources>(
        "swarm.NodeWork",
        "Paths"
    );

    internal static readonly RpcMethod<NodeLoadRequest, NodeLoad> NodeLoad = Unary<NodeLoadRequest, NodeLoad>("swarm.NodeWork", "Load");

    internal static readonly RpcMethod<FloatingRequest, FloatingResponse> Floating = Unary<FloatingRequest, FloatingResponse>(
        "swarm.NodeWork",
        "Floating"
    );

    internal static readonly RpcMethod<FindHoldersRequest, FindHoldersResponse> FindImageHolders = Unary<
        FindHoldersRequest,
        FindHoldersResponse
    >("swarm.Images", "FindHolders");

    internal static readonly RpcMethod<FindImageRequest, FindImageResponse> FindImageTag = Unary<FindImageRequest, FindImageResponse>(
        "swarm.Images",
        "FindTag"
    );

    internal static readonly RpcMethod<DepartureRequest, DepartureResponse> CheckDeparture = Unary<DepartureRequest, DepartureResponse>(
        "swarm.Inventory",
        "CheckDeparture"
    );

    internal static readonly RpcMethod<UpdateHookRequest, UpdateHookResponse> CallUpdateHook = Unary<UpdateHookRequest, UpdateHookResponse>(
        "swarm.Images",
        "CallHook"
    );

    internal static readonly RpcMethod<StoreBlobRequest, StoreBlobResponse> StoreBlob = Unary<StoreBlobRequest, StoreBlobResponse>(
        "swarm.Registry",
        "StoreBlob"
    );

    internal static RpcMethod<TRequest, TResponse> Unary<TRequest, TResponse>(string service, string name)
        where TRequest : class
        where TResponse : class => new(MethodType.Unary, service, name, Marshallers.Of<TRequest>(), Marshallers.Of<TResponse>());
}

[MessagePackObject]
public sealed record UpdateTaskStatusResponse;
