using System.Collections.Immutable;
using MessagePack;

namespace Swarm.Model;

public enum NodeRole : byte
{
    Worker = 0,
    Manager = 1,
}

public enum NodeAvailability : byte
{
    Active = 0,
    Pause = 1,
    Drain = 2,
}

/// <summary>
/// The state of a node as seen by the managers. A suspect node has stopped sending heartbeats, but its tasks are not
/// replaced yet.
/// </summary>
public enum NodeState : byte
{
    Unknown = 0,
    Down = 1,
    Ready = 2,
    Disconnected = 3,
    Suspect = 4,
}

/// <summary>A machine of the cluster. Its ID is in its certificate; its address may change.</summary>
[MessagePackObject]
public sealed record Node : VersionedRecord, IStoreObject
{
    [Key(0)]
    public string Id { get; init; } = "";

    [Key(1)]
    public Meta Meta { get; init; } = new();

    [Key(2)]
    public NodeSpec Spec { get; init; } = new();

    [Key(3)]
    public NodeDescription Description { get; init; } = new();

    [Key(4)]
    public NodeStatus Status { get; init; } = new();

    /// <summary>Set while the node is a member of the managers' consensus.</summary>
    [Key(5)]
    public ManagerStatus? Manager { get; init; }

    /// <summary>The role in the node's certificate. The spec contains the desired role.</summary>
    [Key(6)]
    public NodeRole Role { get; init; }

    /// <summary>
    /// Store index at which the node's promotion was decided, or 0 if its role has not changed since it joined. A
    /// manager certificate issued before that index is renewed: to a replica that does not know the promotion yet, it
    /// would look like the certificate that the demotion revoked.
    /// </summary>
    [Key(7)]
    public long PromotedAt { get; init; }

    /// <summary>The node's own attachments: only to the ingress network.</summary>
    [Key(8)]
    public ImmutableArray<NetworkAttachment> Networks { get; init; } = [];

    /// <summary>When a user drained the node, or <c>null</c> if it is not drained or the time is unknown.</summary>
    [Key(9)]
    public DateTimeOffset? DrainedAt { get; init; }

    /// <summary>The paths and devices on this node's own disks to which tasks return, as SERVICE.SLOT:SOURCE. The newest is last.</summary>
    [Key(10)]
    public ImmutableArray<string> BindData { get; init; } = [];

    /// <summary>The volumes of services that do not stay with a task, as the node last reported them.</summary>
    [Key(11)]
    public ImmutableArray<LocalVolume> LocalVolumes { get; init; } = [];

    /// <summary>Like <see cref="BindData"/>, for those that no single task owns. They have data, but bind no task.</summary>
    [Key(12)]
    public ImmutableArray<string> SharedBinds { get; init; } = [];

    /// <summary>Only older leaders write this. The entries become <see cref="ServiceVolume.Anonymous"/>.</summary>
    [Key(13)]
    public ImmutableArray<KeptVolumes> KeptVolumes { get; init; } = [];

    /// <summary>Like <see cref="BindData"/>, for data on file servers that tasks have used from this node.</summary>
    [Key(14)]
    public ImmutableArray<string> ServerData { get; init; } = [];

    /// <summary>The entries of <see cref="ServerData"/> whose owners have not been seen to stop on this node.</summary>
    [Key(15)]
    public ImmutableArray<string> ServerWrites { get; init; } = [];

    [IgnoreMember]
    public string? UniqueName => null;

    [IgnoreMember]
    public TableKind Table => TableKind.Node;

    public IStoreObject WithMeta(Meta meta) => this with { Meta = meta };
}

[MessagePackObject]
public sealed record NodeSpec : VersionedRecord
{
    [Key(0)]
    public Annotations Annotations { get; init; } = new();

    [Key(1)]
    public NodeRole Role { get; init; }

    [Key(2)]
    public NodeAvailability Availability { get; init; }
}

/// <summary>The properties that a node reports when its agent registers.</summary>
[MessagePackObject]
public sealed record NodeDescription : VersionedRecord
{
    [Key(0)]
    public string Hostname { get; init; } = "";

    [Key(1)]
    public Platform Platform { get; init; } = new();

    [Key(2)]
    public Resources Resources { get; init; } = new();

    [Key(3)]
    public string EngineVersion { get; init; } = "";

    [Key(4)]
    public ImmutableSortedDictionary<string, string> EngineLabels { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty.WithComparers(StringComparer.Ordinal);

    [Key(5)]
    public ImmutableArray<EnginePlugin> Plugins { get; init; } = [];

    /// <summary>PEM of the trusted root certificate.</summary>
    [Key(6)]
    public string TrustRoot { get; init; } = "";

    [Key(7)]
    public byte[] CertIssuerSubject { get; init; } = [];

    [Key(8)]
    public byte[] CertIssuerPublicKey { get; init; } = [];

    /// <summary>Whether the node serves its images to other nodes, and loads images from them.</summary>
    [Key(9)]
    public bool SharesImages { get; init; }

    /// <summary>ADDRESS:PORT at which the node listens for Prometheus, or empty if it does not.</summary>
    [Key(10)]
    public string MetricsAddress { get; init; } = "";

    /// <summary>Subnets in which the machine has addresses, or to which it has routes. The cluster chooses its own elsewhere.</summary>
    [Key(11)]
    public ImmutableArray<string> Subnets { get; init; } = [];

    /// <summary>MTU of the link that carries the overlay networks, or 0 if it is unknown.</summary>
    [Key(12)]
    public int Mtu { get; init; }

    /// <summary>Whether the node unpacks the files of compose projects, and keeps their ports at 127.0.0.1 private.</summary>
    [Key(13)]
    public bool RunsProjects { get; init; }

    /// <summary>Whether the node reports its <see cref="Node.LocalVolumes"/>.</summary>
    [Key(14)]
    public bool ReportsVolumes { get; init; }

    /// <summary>Whether the node knows `service run`, and `cp` for tasks.</summary>
    [Key(15)]
    public bool RunsCommands { get; init; }

    /// <summary>Whether the node acts on the kinds of mounts, keeps anonymous volumes, and reads archives in chunks.</summary>
    [Key(16)]
    public bool KnowsKinds { get; init; }

    /// <summary>Whether the node sends alerts when it is the leader.</summary>
    [Key(17)]
    public bool SendsAlerts { get; init; }

    /// <summary>Whether its version knows the store's time. Older managers store the time of day.</summary>
    [Key(18)]
    public bool HasStoreTime { get; init; }

    /// <summary>Whether the node reports <see cref="VolumeWrites"/>, takes the data of projects as a stream, and removes volumes.</summary>
    [Key(19)]
    public bool ReportsWrites { get; init; }

    /// <summary>Whether the node passes on its visitors when it is drained, and reports <see cref="NodeStatus.HasLeftFront"/>.</summary>
    [Key(20)]
    public bool LeavesFront { get; init; }

    /// <summary>Whether the node carries out a <see cref="Deployment"/> when it is the leader.</summary>
    [Key(21)]
    public bool RunsDeployments { get; init; }

    /// <summary>Whether a manifest that is pushed through the node conflicts with a concurrent deletion of any of its parts.</summary>
    [Key(22)]
    public bool GuardsBlobs { get; init; }

    /// <summary>Whether the node enforces the labels of private sites and ports.</summary>
    [Key(23)]
    public bool LimitsAccess { get; init; }

    /// <summary>Reserves its key.</summary>
    [Key(24)]
    public bool TriesEncryption { get; init; }

    /// <summary>The firewall that drops incoming connections by default, or <c>null</c>.</summary>
    [Key(25)]
    public NodeFirewall? Firewall { get; init; }

    /// <summary>Reserves its key.</summary>
    [Key(26)]
    public bool KnowsNone { get; init; }

    /// <summary>Nodes name their release from 1.5 on. Only <see cref="ClusterLevel"/> reads it.</summary>
    [Key(27)]
    public Release Release { get; init; }
}

[MessagePackObject]
public sealed record Platform : VersionedRecord
{
    /// <summary>Machine name as reported by uname, such as x86_64 or aarch64.</summary>
    [Key(0)]
    public string Architecture { get; init; } = "";

    [Key(1)]
    public string Os { get; init; } = "";
}

[MessagePackObject]
public sealed record EnginePlugin : VersionedRecord
{
    [Key(0)]
    public string Type { get; init; } = "";

    [Key(1)]
    public string Name { get; init; } = "";
}

[MessagePackObject]
public sealed record NodeStatus : VersionedRecord
{
    [Key(0)]
    public NodeState State { get; init; }

    [Key(1)]
    public string Message { get; init; } = "";

    /// <summary>Address of the node as seen by the managers, without port.</summary>
    [Key(2)]
    public string Address { get; init; } = "";

    /// <summary>host:port at which managers connect to the node. Empty if written by an older version.</summary>
    [Key(3)]
    public string RpcAddress { get; init; } = "";

    /// <summary>
    /// Address for VXLAN traffic from other nodes, without port, or empty to use <see cref="Address"/>.
    /// </summary>
    [Key(4)]
    public string DataPathAddress { get; init; } = "";

    /// <summary>The problems that the node reports. Empty while it is down.</summary>
    [Key(5)]
    public ImmutableArray<Condition> Conditions { get; init; } = [];

    /// <summary>When the node was last found Down, or came back from being Down; <c>null</c> if neither is known.</summary>
    [Key(6)]
    public DateTimeOffset? Since { get; init; }

    /// <summary>Whether the node went Down with most others or in a cold start. Its tasks are then replaced only after a wait.</summary>
    [Key(7)]
    public bool IsAwaited { get; init; }

    /// <summary>Whether the node last went Down soon after it had come back.</summary>
    [Key(8)]
    public bool IsFlapping { get; init; }

    /// <summary>Containers of its tasks that did not run when the node last registered. Its reports on those tasks follow.</summary>
    [Key(9)]
    public ImmutableArray<string> EndedContainers { get; init; } = [];

    /// <summary>Whether the node was awaited before its last return. Such an outage says nothing about the node itself.</summary>
    [Key(10)]
    public bool WasAwaited { get; init; }

    /// <summary>When the leader last declared the node lost (<see cref="GoneTasks"/>). It is <c>null</c> unless the node is down.</summary>
    [Key(11)]
    public DateTimeOffset? LostAt { get; init; }

    /// <summary>Whether the node is drained, and has finished handing over its floating addresses and its visitors.</summary>
    [Key(12)]
    public bool HasLeftFront { get; init; }

    /// <summary>The address that carries the overlay networks.</summary>
    [IgnoreMember]
    public string DataAddress => DataPathAddress.Length > 0 ? DataPathAddress : Address;
}

[MessagePackObject]
public sealed record ManagerStatus : VersionedRecord
{
    /// <summary>host:port at which other managers connect to this one.</summary>
    [Key(0)]
    public string Address { get; init; } = "";
}

/// <summary>An amount of resources.</summary>
[MessagePackObject]
public sealed record Resources : VersionedRecord
{
    /// <summary>CPU capacity in billionths of a CPU.</summary>
    [Key(0)]
    public long NanoCpus { get; init; }

    /// <summary>Memory in bytes.</summary>
    [Key(1)]
    public long MemoryBytes { get; init; }

    [Key(2)]
    public ImmutableArray<GenericResource> Generic { get; init; } = [];
}

/// <summary>
/// A user-defined resource that is either counted (<see cref="Value"/>) or named (<see cref="NamedValue"/>).
/// </summary>
[MessagePackObject]
public sealed record GenericResource : VersionedRecord
{
    [Key(0)]
    public string Kind { get; init; } = "";

    [Key(1)]
    public long Value { get; init; }

    [Key(2)]
    public string? NamedValue { get; init; }
}
