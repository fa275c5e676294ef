using MessagePack;

namespace Swarm.Model;

/// <summary>The settings and state of the cluster itself. There is exactly one such record.</summary>
[MessagePackObject]
public sealed record Cluster : VersionedRecord, IStoreObject
{
    [Key(0)]
    public string Id { get; init; } = "";

    [Key(1)]
    public Meta Meta { get; init; } = new();

    [Key(2)]
    public ClusterSpec Spec { get; init; } = new();

    [Key(3)]
    public RootCa RootCa { get; init; } = new();

    [Key(4)]
    public int DataPathPort { get; init; } = 4789;

    [Key(5)]
    public ImmutableArray<string> DefaultAddressPool { get; init; } = ["10.0.0.0/8"];

    /// <summary>Prefix length of the networks cut from <see cref="DefaultAddressPool"/>.</summary>
    [Key(6)]
    public int SubnetSize { get; init; } = 24;

    /// <summary>The nodes that were removed last. Every manager rejects them, and no node follows them.</summary>
    [Key(7)]
    public ImmutableArray<RemovedNode> RemovedNodes { get; init; } = [];

    /// <summary>
    /// Identifies the last recovery from a lost quorum: seconds since 1970, or a counter written by older versions; 0
    /// if there was none. Later recoveries have larger numbers. A manager that knows a smaller number and is no longer
    /// listed as a manager was left out of a recovery.
    /// </summary>
    [Key(8)]
    public long Recoveries { get; init; }

    /// <summary>The unlock key of the managers, or <c>null</c> if autolock is off.</summary>
    [Key(9)]
    public ManagerLock? Lock { get; init; }

    /// <summary>
    /// Number of networks ever created, including the ingress network, or 0 if the cluster was created by a version
    /// without networks. Every transaction that creates a network increments it, so concurrent creations conflict and
    /// never choose the same addresses.
    /// </summary>
    [Key(10)]
    public long NetworksCreated { get; init; }

    /// <summary>The registry's settings, or <c>null</c> if it has never been enabled.</summary>
    [Key(11)]
    public ClusterRegistry? Registry { get; init; }

    /// <summary>The settings of the HTTP proxy, or <c>null</c> for the defaults.</summary>
    [Key(12)]
    public ClusterProxy? Proxy { get; init; }

    /// <summary>The settings of the web page, or <c>null</c> while it is off.</summary>
    [Key(13)]
    public ClusterUi? Ui { get; init; }

    /// <summary>
    /// Whether a task waits while the node with its volume is away, instead of starting on another without the data. New clusters do.
    /// It is not in the spec, which Docker's clients replace as a whole.
    /// </summary>
    [Key(14)]
    public bool WaitsForVolumes { get; init; }

    /// <summary>Whether nodes limit the logs of tasks, and remove their unused images from a crowded disk. New clusters do.</summary>
    [Key(15)]
    public bool CleansUp { get; init; }

    [Key(16)]
    public ImmutableArray<AwaitedData> AwaitedData { get; init; } = [];

    /// <summary>When the last set of backups began that has all sent files and images.</summary>
    [Key(17)]
    public DateTimeOffset? BackedUpAt { get; init; }

    /// <summary>The time of the last change that the survivor of the last recovery knew.</summary>
    [Key(18)]
    public DateTimeOffset? RecoveredState { get; init; }

    /// <summary>The services of stacks that were removed and had data. The newest comes last.</summary>
    [Key(19)]
    public ImmutableArray<RemovedService> RemovedServices { get; init; } = [];

    /// <summary>When the last set of backups began of which no part has failed.</summary>
    [Key(20)]
    public DateTimeOffset? CompleteBackupAt { get; init; }

    /// <summary>It is a failure if that set is older. Zero turns the check off.</summary>
    [Key(21)]
    public TimeSpan MaxBackupAge { get; init; }

    /// <summary>Set only in a backup: the names of the receivers of alerts, which it leaves out.</summary>
    [Key(22)]
    public ImmutableArray<string> OmittedReceivers { get; init; } = [];

    /// <summary>The nodes on which the last recoveries were made, oldest first.</summary>
    [Key(23)]
    public ImmutableArray<Survivor> Survivors { get; init; } = [];

    /// <summary>The newest comes last.</summary>
    [Key(24)]
    public ImmutableArray<NodeDataBackup> NodeDataBackups { get; init; } = [];

    /// <summary>The owner's word on the network between the nodes.</summary>
    [Key(25)]
    public EncryptionPolicy Encryption { get; init; }

    /// <summary>Whether every overlay network gets keys, whatever its options say.</summary>
    [Key(26)]
    public bool EncryptsAll { get; init; }

    /// <summary>The addresses and ports whose protection nobody has ended, also without a service. The newest comes last.</summary>
    [Key(27)]
    public ImmutableArray<Entrance> GuardedEntrances { get; init; } = [];

    [IgnoreMember]
    public string? UniqueName => Spec.Annotations.Name;

    [IgnoreMember]
    public TableKind Table => TableKind.Cluster;

    public IStoreObject WithMeta(Meta meta) => this with { Meta = meta };
}

public enum EncryptionPolicy : byte
{
    /// <summary>The addresses of the nodes decide.</summary>
    Auto = 0,
    On = 1,
    Off = 2,
}

[MessagePackObject]
public sealed record ClusterSpec : VersionedRecord
{
    public const ulong DefaultSnapshotInterval = 10_000,
        DefaultEntriesForSlowFollowers = 500;

    [Key(0)]
    public Annotations Annotations { get; init; } = new() { Name = "default" };

    /// <summary>Maximum number of finished tasks kept per slot.</summary>
    [Key(1)]
    public long TaskHistoryRetentionLimit { get; init; } = 5;

    [Key(2)]
    public TimeSpan HeartbeatPeriod { get; init; } = TimeSpan.FromSeconds(1);

    [Key(3)]
    public TimeSpan NodeCertExpiry { get; init; } = TimeSpan.FromDays(90);

    [Key(4)]
    public bool AutoLockManagers { get; init; }

    [Key(5)]
    public DriverConfig? LogDriver { get; init; }

    [Key(6)]
    public ulong SnapshotInterval { get; init; } = DefaultSnapshotInterval;

    [Key(7)]
    public uint ElectionTick { get; init; } = 10;

    [Key(8)]
    public uint HeartbeatTick { get; init; } = 1;

    /// <summary>A value different from <see cref="RootCa.LastForcedRotation"/> requests a root rotation.</summary>
    [Key(9)]
    public ulong ForceRotate { get; init; }

    [Key(10)]
    public ImmutableArray<ExternalCa> ExternalCas { get; init; } = [];

    /// <summary>Snapshots that a manager keeps besides its newest.</summary>
    [Key(11)]
    public ulong KeepOldSnapshots { get; init; }

    /// <summary>Entries that stay in the log behind a snapshot. 0 stands for Docker's default.</summary>
    [Key(12)]
    public ulong LogEntriesForSlowFollowers { get; init; }

    /// <summary>The nanoseconds that <see cref="HeartbeatPeriod"/> has lost by its resolution. The API returns it as it was sent.</summary>
    [Key(13)]
    public int HeartbeatRemainder { get; init; }

    /// <summary>The same for <see cref="NodeCertExpiry"/>.</summary>
    [Key(14)]
    public int NodeCertExpiryRemainder { get; init; }

    /// <summary>
    /// Whether tasks get <see cref="LogDriver"/>. Earlier versions neither checked nor used it, so it could stop them all.
    /// </summary>
    [Key(15)]
    public bool IsLogDriverValid { get; init; }
}

/// <summary>An external CA that signs certificates for one of the cluster's roots, using the CFSSL protocol.</summary>
[MessagePackObject]
public sealed record ExternalCa : VersionedRecord
{
    /// <summary>An https URL.</summary>
    [Key(0)]
    public string Url { get; init; } = "";

    [Key(1)]
    public ImmutableSortedDictionary<string, string> Options { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty.WithComparers(StringComparer.Ordinal);

    /// <summary>PEM of the root for which it signs, or empty for the cluster's current one.</summary>
    [Key(2)]
    public string Certificate { get; init; } = "";
}

/// <summary>
/// The key that encrypts the managers' own keys at rest. Never logged, and returned only by the unlock-key request.
/// </summary>
[MessagePackObject]
public sealed record ManagerLock : VersionedRecord
{
    /// <summary>The key in the form SWMKEY-1-...</summary>
    [Key(0)]
    public string Key { get; init; } = "";

    public override string ToString() => nameof(ManagerLock);
}

[MessagePackObject]
public sealed record RemovedNode : VersionedRecord
{
    [Key(0)]
    public string NodeId { get; init; } = "";

    /// <summary>Time after which the certificates that the cluster gave the node have expired.</summary>
    [Key(1)]
    public DateTimeOffset Until { get; init; }
}

/// <summary>The cluster's certificate authority. Its key never leaves the managers.</summary>
[MessagePackObject]
public sealed record RootCa : VersionedRecord
{
    /// <summary>The root certificate as PEM.</summary>
    [Key(0)]
    public string Certificate { get; init; } = "";

    /// <summary>
    /// The private key as PKCS#8 PEM, or empty if an external CA signs. Replicated to managers only, and never logged
    /// or returned by the API.
    /// </summary>
    [Key(1)]
    public string Key { get; init; } = "";

    /// <summary>SHA-256 of the root certificate, as sha256:hex.</summary>
    [Key(2)]
    public string Digest { get; init; } = "";

    [Key(3)]
    public string WorkerJoinToken { get; init; } = "";

    [Key(4)]
    public string ManagerJoinToken { get; init; } = "";

    /// <summary>The root rotation in progress, if any.</summary>
    [Key(5)]
    public RootRotation? Rotation { get; init; }

    /// <summary>The last processed value of <see cref="ClusterSpec.ForceRotate"/>.</summary>
    [Key(6)]
    public ulong LastForcedRotation { get; init; }

    public override string ToString() => $"RootCa {{ Digest = {Digest} }}";
}

/// <summary>
/// A root rotation in progress. New certificates are issued by the new root while both roots are trusted. Once every
/// node has such a certificate, the new root becomes the only one.
/// </summary>
[MessagePackObject]
public sealed record RootRotation : VersionedRecord
{
    /// <summary>The new root certificate as PEM.</summary>
    [Key(0)]
    public string Certificate { get; init; } = "";

    /// <summary>The private key of the new root, see <see cref="RootCa.Key"/>.</summary>
    [Key(1)]
    public string Key { get; init; } = "";

    /// <summary>SHA-256 of the certificate, as sha256:hex.</summary>
    [Key(2)]
    public string Digest { get; init; } = "";

    /// <summary>
    /// PEM of the new root's name and key, signed by the old root. It is included in issued certificates for nodes that
    /// only trust the old root.
    /// </summary>
    [Key(3)]
    public string CrossSigned { get; init; } = "";

    public override string ToString() => $"RootRotation {{ Digest = {Digest} }}";
}
