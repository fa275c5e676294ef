using MessagePack;

namespace Swarm.Model;

/// <summary>What a user may do in a repository. Each level includes the ones before it.</summary>
public enum RegistryAccess : byte
{
    None = 0,
    Pull = 1,
    Push = 2,
    Delete = 3,
}

/// <summary>The settings and accounts of the cluster's registry.</summary>
[MessagePackObject]
public sealed record ClusterRegistry : VersionedRecord
{
    /// <summary>The user whose grants apply to clients that do not log in.</summary>
    public const string Anonymous = "anonymous";

    [Key(0)]
    public bool IsEnabled { get; init; }

    /// <summary>The port on which every manager serves the registry.</summary>
    [Key(1)]
    public int Port { get; init; } = 5000;

    /// <summary>Number of managers that store each blob.</summary>
    [Key(2)]
    public int Replicas { get; init; } = 2;

    /// <summary>Host names and IP addresses for the TLS certificate, in addition to those of each manager.</summary>
    [Key(3)]
    public ImmutableArray<string> Names { get; init; } = [];

    /// <summary>The key that signs access tokens. Never logged or returned by the API.</summary>
    [Key(4)]
    public byte[] TokenKey { get; init; } = [];

    [Key(5)]
    public ImmutableArray<RegistryUser> Users { get; init; } = [];

    /// <summary>Other registries whose images this one fetches on demand and keeps.</summary>
    [Key(6)]
    public ImmutableArray<RegistryMirror> Mirrors { get; init; } = [];

    /// <summary>Number of tags to keep in each repository, newest first; 0 for all.</summary>
    [Key(7)]
    public int KeptTags { get; init; }

    /// <summary>Maximum size of each repository in bytes; 0 for no limit.</summary>
    [Key(8)]
    public long Quota { get; init; }

    /// <summary>Maximum size of all mirrored images in bytes; 0 for no limit.</summary>
    [Key(9)]
    public long MirrorSize { get; init; }

    public override string ToString() => $"ClusterRegistry {{ IsEnabled = {IsEnabled}, Port = {Port} }}";
}

[MessagePackObject]
public sealed record RegistryMirror : VersionedRecord
{
    /// <summary>Prefix of the repositories that contain copies.</summary>
    public const string Prefix = "mirror/";

    /// <summary>The copies are in the repositories mirror/NAME/*.</summary>
    [Key(0)]
    public string Name { get; init; } = "";

    /// <summary>host[:port] of the other registry, or docker.io.</summary>
    [Key(1)]
    public string Host { get; init; } = "";

    /// <summary>Returns whether a repository contains copies of another registry's images.</summary>
    public static bool Contains(string repository) => repository.StartsWith(Prefix, StringComparison.Ordinal);
}

[MessagePackObject]
public sealed record RegistryUser : VersionedRecord
{
    [Key(0)]
    public string Name { get; init; } = "";

    /// <summary>
    /// The salted hash of the password, or empty if the user cannot log in. Never logged or returned by the API.
    /// </summary>
    [Key(1)]
    public string PasswordHash { get; init; } = "";

    /// <summary>When the password expires, or <c>null</c> if it does not.</summary>
    [Key(2)]
    public DateTimeOffset? Expires { get; init; }

    [Key(3)]
    public ImmutableArray<RegistryGrant> Grants { get; init; } = [];

    public override string ToString() => $"RegistryUser {{ Name = {Name} }}";
}

[MessagePackObject]
public sealed record RegistryGrant : VersionedRecord
{
    /// <summary>A repository such as team/app, a prefix such as team/*, or * for all.</summary>
    [Key(0)]
    public string Repositories { get; init; } = "";

    [Key(1)]
    public RegistryAccess Access { get; init; }
}
