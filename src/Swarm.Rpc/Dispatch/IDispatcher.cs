using System.Collections.Immutable;
using MessagePack;
using Swarm.Model;
using Swarm.Rpc.Volumes;
using Swarm.Security;
using Swarm.Security.Certificates;
using TaskStatus = Swarm.Model.TaskStatus;

namespace Swarm.Rpc.Dispatch;

/// <summary>
/// The managers' endpoint for agents. Only the leader responds; other managers fail with
/// <see cref="RpcStatus.NotLeader"/>. Nodes can only act for themselves, since their id comes from the certificate.
/// </summary>
public interface IDispatcher
{
    /// <summary>
    /// Registers the node and streams its state: first all assignments, then changes. The session ends with the stream.
    /// A new session of the same node ends the previous one.
    /// </summary>
    IAsyncEnumerable<SessionMessage> SessionAsync(NodeIdentity caller, SessionRequest request, CancellationToken cancellation);

    /// <exception cref="RpcFault"><see cref="RpcStatus.SessionInvalid"/>: the node must register again.</exception>
    Task<HeartbeatResponse> HeartbeatAsync(NodeIdentity caller, HeartbeatRequest request, CancellationToken cancellation);

    /// <summary>
    /// Saves task statuses and returns once they are in the store. Ignores tasks of other nodes and statuses that are
    /// older than the stored ones.
    /// </summary>
    Task UpdateTaskStatusAsync(NodeIdentity caller, UpdateTaskStatusRequest request, CancellationToken cancellation);

    /// <summary>Acknowledges that the node has applied its network tables up to an index.</summary>
    /// <exception cref="RpcFault"><see cref="RpcStatus.SessionInvalid"/>: the node must register again.</exception>
    Task AcknowledgeNetworksAsync(NodeIdentity caller, AcknowledgeNetworksRequest request, CancellationToken cancellation);

    /// <summary>Finds the cluster network that a user of the node refers to.</summary>
    Task<FindNetworkResponse> FindNetworkAsync(NodeIdentity caller, FindNetworkRequest request, CancellationToken cancellation);

    /// <summary>
    /// Attaches a standalone container of the node to an attachable network, or updates the names of its attachment.
    /// Repeating the call returns the same attachment.
    /// </summary>
    /// <exception cref="RpcFault">
    /// <see cref="RpcStatus.NotFound"/>: the network or the attachment does not exist;
    /// <see cref="RpcStatus.FailedPrecondition"/>: the network is not attachable;
    /// <see cref="RpcStatus.InvalidArgument"/>: the requested addresses are not available.
    /// </exception>
    Task<AttachNetworkResponse> AttachNetworkAsync(NodeIdentity caller, AttachNetworkRequest request, CancellationToken cancellation);

    /// <summary>Removes such an attachment, if it exists.</summary>
    Task DetachNetworkAsync(NodeIdentity caller, DetachNetworkRequest request, CancellationToken cancellation);
}

[MessagePackObject]
public sealed record SessionRequest
{
    [Key(0)]
    public NodeDescription Description { get; init; } = new();

    /// <summary>The host:port of this node's RPC server. Its host part becomes the node's address.</summary>
    [Key(1)]
    public string Address { get; init; } = "";

    /// <summary>Always true, for managers of 1.4, which otherwise ignore <see cref="Attachments"/>. Release 1.6 leaves it out.</summary>
    [Key(2)]
    public bool HasNetworks { get; init; }

    /// <summary>The attachments of the node's standalone containers. All others of the node are released.</summary>
    [Key(3)]
    public ImmutableArray<ContainerAttachment> Attachments { get; init; } = [];

    /// <summary>
    /// Address for the data traffic of overlay networks, without port; empty to use that of <see cref="Address"/>.
    /// </summary>
    [Key(4)]
    public string DataPathAddress { get; init; } = "";

    /// <summary>Whether the machine shuts down, so that the node's tasks must move and it gets no new ones.</summary>
    [Key(5)]
    public bool IsShuttingDown { get; init; }

    [Key(6)]
    public ImmutableArray<Condition> Conditions { get; init; } = [];

    /// <summary>Differs for each start of a daemon, and tells a clone from a node that has moved.</summary>
    [Key(7)]
    public string Instance { get; init; } = "";

    /// <summary>Whether a leader has refused this daemon as a clone. Later leaders then do so, too.</summary>
    [Key(8)]
    public bool IsClone { get; init; }

    /// <summary>The ids of the containers of tasks that run, or <c>null</c> if they are unknown.</summary>
    [Key(9)]
    public ImmutableArray<string>? RunningContainers { get; init; }

    /// <summary>The highest <see cref="Cluster.Recoveries"/> that the node has followed. It accepts no leader with a lower one.</summary>
    [Key(10)]
    public long Recoveries { get; init; }

    /// <summary>The ids of the nodes of whose removal the node was told. It accepts no recovery that one of them has made.</summary>
    [Key(11)]
    public ImmutableArray<string> RemovedNodes { get; init; } = [];
}

[MessagePackObject]
public sealed record SessionMessage
{
    [Key(0)]
    public string SessionId { get; init; } = "";

    /// <summary>The node's own record, if its role, availability or labels have changed.</summary>
    [Key(1)]
    public Node? Node { get; init; }

    /// <summary>All managers, if they have changed. The node contacts them when the session ends.</summary>
    [Key(2)]
    public ImmutableArray<ManagerAddress> Managers { get; init; } = [];

    [Key(3)]
    public Assignments? Assignments { get; init; }

    /// <summary>The trusted roots (PEM), if they have changed.</summary>
    [Key(4)]
    public string? TrustRoot { get; init; }

    /// <summary>
    /// Digest (sha256:...) of the root that should issue the node's certificate, if it has changed. A node whose
    /// certificate has another issuer renews it.
    /// </summary>
    [Key(5)]
    public string? IssuingRoot { get; init; }

    /// <summary>
    /// <see cref="Cluster.Recoveries"/>, so that nodes do not return to managers left behind by a recovery. <c>null</c>
    /// counts as none.
    /// </summary>
    [Key(6)]
    public long? Recoveries { get; init; }

    /// <summary>The configuration of the HTTP proxy, if it has changed.</summary>
    [Key(7)]
    public ProxyConfiguration? Proxy { get; init; }

    /// <summary><see cref="Cluster.CleansUp"/>, if it has changed.</summary>
    [Key(8)]
    public bool? CleansUp { get; init; }

    /// <summary>The images that services and their rollbacks need, if they have changed.</summary>
    [Key(9)]
    public ImmutableArray<string>? NeededImages { get; init; }

    /// <summary>The volumes of all services, if they have changed.</summary>
    [Key(10)]
    public ImmutableArray<UsedVolume>? Volumes { get; init; }

    /// <summary>The ids of <see cref="Cluster.RemovedNodes"/>, if they have changed.</summary>
    [Key(11)]
    public ImmutableArray<string>? RemovedNodes { get; init; }

    /// <summary><see cref="Cluster.Survivors"/>, if they have changed.</summary>
    [Key(12)]
    public ImmutableArray<Survivor>? Survivors { get; init; }
}

[MessagePackObject]
public sealed record ManagerAddress
{
    [Key(0)]
    public string NodeId { get; init; } = "";

    /// <summary>The manager's host:port.</summary>
    [Key(1)]
    public string Address { get; init; } = "";
}

/// <summary>
/// The tasks, secrets, configs and networks that a node should have. If complete, the node removes everything else;
/// otherwise these are changes since the last message.
/// </summary>
[MessagePackObject]
public sealed record Assignments
{
    [Key(0)]
    public bool Complete { get; init; }

    /// <summary>New and changed tasks, each with all fields.</summary>
    [Key(1)]
    public ImmutableArray<SwarmTask> Tasks { get; init; } = [];

    /// <summary>Ids of tasks that the node should remove completely and then forget.</summary>
    [Key(2)]
    public ImmutableArray<string> RemovedTasks { get; init; } = [];

    [Key(3)]
    public ImmutableArray<Secret> Secrets { get; init; } = [];

    [Key(4)]
    public ImmutableArray<string> RemovedSecrets { get; init; } = [];

    [Key(5)]
    public ImmutableArray<Config> Configs { get; init; } = [];

    [Key(6)]
    public ImmutableArray<string> RemovedConfigs { get; init; } = [];

    /// <summary>Changes to the tables of the networks in which the node takes part.</summary>
    [Key(7)]
    public ImmutableArray<NetworkChange> Networks { get; init; } = [];

    /// <summary>Networks in which the node no longer takes part.</summary>
    [Key(8)]
    public ImmutableArray<string> RemovedNetworks { get; init; } = [];

    /// <summary>
    /// The store index of the network tables, even if none has changed. The node acknowledges it once it has applied
    /// the tables. 0 from versions without networks.
    /// </summary>
    [Key(9)]
    public long NetworksIndex { get; init; }

    /// <summary>A number for each of <see cref="Tasks"/>. Among those that wait to start, the lowest comes first.</summary>
    [Key(10)]
    public ImmutableArray<int> Ranks { get; init; } = [];
}

[MessagePackObject]
public sealed record HeartbeatRequest
{
    [Key(0)]
    public string SessionId { get; init; } = "";

    /// <summary>The node's trusted roots and certificate issuer, if they have changed since the last report.</summary>
    [Key(1)]
    public NodeTls? Tls { get; init; }

    /// <summary>All conditions of the node, if they have changed since the last report.</summary>
    [Key(2)]
    public ImmutableArray<Condition>? Conditions { get; init; }

    /// <summary>The answer to <see cref="VolumeQuestion"/>.</summary>
    [Key(3)]
    public CopyList? Volumes { get; init; }

    [Key(4)]
    public long VolumeQuestion { get; init; }

    /// <summary>The names for <see cref="Node.LocalVolumes"/>, if they have changed since the last report.</summary>
    [Key(5)]
    public ImmutableArray<string>? LocalVolumes { get; init; }

    /// <summary>Lets recovered managers learn where data is that is later than their state.</summary>
    [Key(6)]
    public ImmutableArray<UnknownBind> UnknownBinds { get; init; } = [];

    /// <summary>The state of all watched volumes of the node, if it has changed since the last report.</summary>
    [Key(7)]
    public ImmutableArray<VolumeWrite> Writes { get; init; } = [];

    /// <summary>The tasks that no longer serve, but still have requests of the node's proxy.</summary>
    [Key(8)]
    public ImmutableArray<string> BusyTasks { get; init; } = [];

    /// <inheritdoc cref="NodeStatus.HasLeftFront"/>
    [Key(9)]
    public bool HasLeftFront { get; init; }

    /// <summary>The hosts for which the node's proxy has had a visitor and no valid certificate, since the last heartbeat.</summary>
    [Key(10)]
    public ImmutableArray<string> UncertifiedHosts { get; init; } = [];

    /// <summary>The tasks that may have a lease. One has its length only if its container is certain to be killed at the end.</summary>
    [Key(11)]
    public ImmutableArray<TaskLease> Leases { get; init; } = [];
}

/// <summary>For how long after a heartbeat a task may run.</summary>
[MessagePackObject]
public sealed record TaskLease
{
    [Key(0)]
    public string TaskId { get; init; } = "";

    [Key(1)]
    public TimeSpan? Length { get; init; }
}

/// <summary>A path on a node's own disk, to which a task writes that the managers do not know.</summary>
[MessagePackObject]
public sealed record UnknownBind
{
    [Key(0)]
    public string Service { get; init; } = "";

    [Key(1)]
    public ulong Slot { get; init; }

    [Key(2)]
    public string Source { get; init; } = "";
}

/// <summary>A node's trusted roots and the issuer of its certificate, as in its description.</summary>
[MessagePackObject]
public sealed record NodeTls
{
    /// <summary>The trusted roots (PEM).</summary>
    [Key(0)]
    public string TrustRoot { get; init; } = "";

    /// <summary>The issuer's subject (DER).</summary>
    [Key(1)]
    public byte[] IssuerSubject { get; init; } = [];

    /// <summary>The issuer's public key (DER, SubjectPublicKeyInfo).</summary>
    [Key(2)]
    public byte[] IssuerPublicKey { get; init; } = [];

    public static NodeTls Of(NodeCertificate certificate) =>
        new()
        {
            TrustRoot = certificate.Trust.Pem,
            IssuerSubject = certificate.Certificate.IssuerName.RawData,
            IssuerPublicKey = certificate.IssuerPublicKey,
        };

    public NodeDescription In(NodeDescription description) =>
        description with
        {
            TrustRoot = TrustRoot,
            CertIssuerSubject = IssuerSubject,
            CertIssuerPublicKey = IssuerPublicKey,
        };
}

[MessagePackObject]
public sealed record HeartbeatResponse
{
    /// <summary>Time until the next heartbeat.</summary>
    [Key(0)]
    public TimeSpan Period { get; init; }

    /// <summary>Unless it is 0, the leader cannot dial the node and waits for the list of its volumes.</summary>
    [Key(1)]
    public long VolumeQuestion { get; init; }

    /// <summary>One without a length lifts the task's lease. That of a task which is not listed runs out.</summary>
    [Key(2)]
    public ImmutableArray<TaskLease> Leases { get; init; } = [];
}

[MessagePackObject]
public sealed record UpdateTaskStatusRequest
{
    [Key(0)]
    public string SessionId { get; init; } = "";

    [Key(1)]
    public ImmutableArray<TaskStatusUpdate> Updates { get; init; } = [];
}

[MessagePackObject]
public sealed record TaskStatusUpdate
{
    [Key(0)]
    public string TaskId { get; init; } = "";

    [Key(1)]
    public TaskStatus Status { get; init; } = new();
}

/// <summary>Connects an agent to the leader, which it finds among the known managers.</summary>
public interface IDispatcherClient
{
    /// <inheritdoc cref="IDispatcher.SessionAsync"/>
    IAsyncEnumerable<SessionMessage> SessionAsync(SessionRequest request, CancellationToken cancellation);

    /// <inheritdoc cref="IDispatcher.HeartbeatAsync"/>
    Task<HeartbeatResponse> HeartbeatAsync(HeartbeatRequest request, CancellationToken cancellation);

    /// <inheritdoc cref="IDispatcher.UpdateTaskStatusAsync"/>
    Task UpdateTaskStatusAsync(UpdateTaskStatusRequest request, CancellationToken cancellation);

    /// <inheritdoc cref="IDispatcher.AcknowledgeNetworksAsync"/>
    Task AcknowledgeNetworksAsync(AcknowledgeNetworksRequest request, CancellationToken cancellation);
}
