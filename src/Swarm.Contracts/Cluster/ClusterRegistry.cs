namespace Swarm.Api.Wire;

/// <summary>Settings of the cluster's registry.</summary>
public sealed record RegistrySpec
{
    /// <summary>The port on which every manager serves the registry.</summary>
    public int Port { get; init; } = 5000;

    /// <summary>Number of managers that store each blob.</summary>
    public int Replicas { get; init; } = 2;

    /// <summary>Host names and IP addresses for the TLS certificate, in addition to those of each manager.</summary>
    public IReadOnlyList<string> Names { get; init; } = [];

    /// <summary>Registries to mirror, as HOST or NAME=HOST:PORT.</summary>
    public IReadOnlyList<string> Mirrors { get; init; } = [];

    /// <summary>Number of tags to keep in each repository, newest first; 0 for all.</summary>
    public int KeptTags { get; init; }

    /// <summary>Maximum size of each repository in bytes; 0 for no limit.</summary>
    public long Quota { get; init; }

    /// <summary>Maximum size of all mirrored images in bytes; 0 for no limit.</summary>
    public long MirrorSize { get; init; }
}

public sealed record RegistryInfo
{
    public bool Enabled { get; init; }
    public RegistrySpec Spec { get; init; } = new();
    public IReadOnlyList<RegistryUser> Users { get; init; } = [];
    public IReadOnlyList<RegistryRepository> Repositories { get; init; } = [];

    /// <summary>Size of all content in bytes. Content that repositories share counts once, and copies do not count.</summary>
    public long Size { get; init; }

    /// <summary>The managers that store content.</summary>
    public IReadOnlyList<RegistryNode> Nodes { get; init; } = [];

    /// <summary>Size in bytes of the content that has fewer copies on ready managers than configured.</summary>
    public long UnderreplicatedSize { get; init; }
}

public sealed record RegistryNode
{
    public string Id { get; init; } = "";

    /// <summary>Empty if the node was removed from the cluster.</summary>
    public string Hostname { get; init; } = "";

    /// <summary>Size in bytes of the content on its disk.</summary>
    public long Size { get; init; }
}

public sealed record RegistryUser
{
    public string Name { get; init; } = "";

    /// <summary>When the password expires, or <c>null</c> if it does not.</summary>
    public DateTimeOffset? Expires { get; init; }
    public IReadOnlyList<RegistryGrant> Grants { get; init; } = [];
}

public sealed record RegistryGrant
{
    /// <summary>A repository such as team/app, a prefix such as team/*, or * for all.</summary>
    public string Repositories { get; init; } = "";

    /// <summary>pull, push or delete. Each includes the ones before it.</summary>
    public string Access { get; init; } = "";
}

public sealed record RegistryRepository
{
    public string Name { get; init; } = "";
    public IReadOnlyList<RegistryTag> Tags { get; init; } = [];

    /// <summary>Size in bytes of all content, including what other repositories share.</summary>
    public long Size { get; init; }
}

public sealed record RegistryTag
{
    public string Name { get; init; } = "";
    public string Digest { get; init; } = "";
    public DateTimeOffset Updated { get; init; }
}

public sealed record RegistryPassword
{
    public string Password { get; init; } = "";

    /// <summary>How long the password is valid, in seconds; 0 for no limit.</summary>
    public long Lifetime { get; init; }
}
