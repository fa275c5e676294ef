using MessagePack;

namespace Swarm.Model;

/// <summary>A blob or manifest of the cluster's registry, identified by its digest (sha256:...).</summary>
[MessagePackObject]
public sealed record RegistryBlob : VersionedRecord, IStoreObject
{
    [Key(0)]
    public string Id { get; init; } = "";

    [Key(1)]
    public Meta Meta { get; init; } = new();

    /// <summary>Size in bytes.</summary>
    [Key(2)]
    public long Size { get; init; }

    /// <summary>Node IDs of the managers that store the content.</summary>
    [Key(3)]
    public ImmutableArray<string> Holders { get; init; } = [];

    /// <summary>The repositories that contain it, ordered by name.</summary>
    [Key(4)]
    public ImmutableArray<RepositoryLink> Repositories { get; init; } = [];

    [IgnoreMember]
    public string? UniqueName => null;

    [IgnoreMember]
    public TableKind Table => TableKind.RegistryBlob;

    public IStoreObject WithMeta(Meta meta) => this with { Meta = meta };

    public RepositoryLink? LinkOf(string repository) => Repositories.FirstOrDefault(link => link.Repository == repository);

    /// <summary>Returns the size as a repository knows it. Another registry may have announced any size.</summary>
    public long SizeIn(string repository) => LinkOf(repository) is { Proof: LinkProof.Announced } link ? link.AnnouncedSize : Size;
}

[MessagePackObject]
public sealed record RepositoryLink : VersionedRecord
{
    [Key(0)]
    public string Repository { get; init; } = "";

    /// <summary>When the content was last pushed or mounted. A push in progress needs content that no manifest uses yet.</summary>
    [Key(1)]
    public DateTimeOffset LinkedAt { get; init; }

    [Key(2)]
    public LinkProof Proof { get; init; }

    /// <summary>The size in bytes that the manifest states, while the link is only <see cref="LinkProof.Announced"/>.</summary>
    [Key(3)]
    public long AnnouncedSize { get; init; }

    /// <summary>Whether a push has sent the content or asked for it, and no manifest or tag has named it since.</summary>
    [Key(4)]
    public bool IsClaimed { get; init; }
}

/// <summary>Why a repository may have a blob. Knowing its digest is not enough.</summary>
public enum LinkProof : byte
{
    /// <summary>An earlier version made the link.</summary>
    Unknown = 0,

    /// <summary>A manifest of another registry names the blob, which that registry has not sent yet.</summary>
    Announced = 1,

    /// <summary>The content was received for this repository, or mounted by a user who may read it.</summary>
    Provided = 2,
}

/// <summary>A manifest or index in a repository of the cluster's registry. Its ID is REPOSITORY@DIGEST.</summary>
[MessagePackObject]
public sealed record RegistryManifest : VersionedRecord, IStoreObject
{
    /// <summary>The <see cref="ArtifactType"/> of what `swarm backup` stores.</summary>
    public const string BackupType = "application/vnd.swarm.backup.config.v1+json";

    [Key(0)]
    public string Id { get; init; } = "";

    [Key(1)]
    public Meta Meta { get; init; } = new();

    [Key(2)]
    public string Repository { get; init; } = "";

    [Key(3)]
    public string Digest { get; init; } = "";

    [Key(4)]
    public string MediaType { get; init; } = "";

    /// <summary>Size in bytes.</summary>
    [Key(5)]
    public long Size { get; init; }

    /// <summary>Digests of the configuration and layers, or of an index's manifests.</summary>
    [Key(6)]
    public ImmutableArray<string> References { get; init; } = [];

    /// <summary>Digest of the manifest that this one describes, such as a signed image, or empty.</summary>
    [Key(7)]
    public string Subject { get; init; } = "";

    [Key(8)]
    public string ArtifactType { get; init; } = "";

    /// <summary>Annotations of a manifest with a subject, for the list of referrers.</summary>
    [Key(9)]
    public ImmutableSortedDictionary<string, string> Annotations { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty.WithComparers(StringComparer.Ordinal);

    [IgnoreMember]
    public string? UniqueName => null;

    [IgnoreMember]
    public TableKind Table => TableKind.RegistryManifest;

    public IStoreObject WithMeta(Meta meta) => this with { Meta = meta };

    public static string IdOf(string repository, string digest) => $"{repository}@{digest}";
}

/// <summary>A tag in a repository of the cluster's registry. Its ID is REPOSITORY:TAG.</summary>
[MessagePackObject]
public sealed record RegistryTag : VersionedRecord, IStoreObject
{
    [Key(0)]
    public string Id { get; init; } = "";

    [Key(1)]
    public Meta Meta { get; init; } = new();

    [Key(2)]
    public string Repository { get; init; } = "";

    [Key(3)]
    public string Name { get; init; } = "";

    /// <summary>Digest of the manifest. In <see cref="OwnRepositories.Tags"/>, it is empty if the tag has gone.</summary>
    [Key(4)]
    public string Digest { get; init; } = "";

    /// <summary>The manager that has set a tag of <see cref="OwnRepositories.Tags"/>.</summary>
    [Key(5)]
    public string NodeId { get; init; } = "";

    /// <summary>Another manager that has set this tag too, at a time that is neither known to be earlier nor later.</summary>
    [Key(6)]
    public string RivalId { get; init; } = "";

    /// <summary>The platform of an image that a manager has tagged or holds.</summary>
    [Key(7)]
    public Platform? Platform { get; init; }

    [IgnoreMember]
    public string? UniqueName => null;

    [IgnoreMember]
    public TableKind Table => TableKind.RegistryTag;

    public IStoreObject WithMeta(Meta meta) => this with { Meta = meta };

    public static string IdOf(string repository, string name) => $"{repository}:{name}";
}
