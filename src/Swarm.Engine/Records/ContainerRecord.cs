using Swarm.Engine.Containers.Wire;

namespace Swarm.Engine.Records;

/// <summary>The stored definition of a container. It is durable before anything else of the container is created.</summary>
public sealed record ContainerRecord
{
    /// <summary>64 hexadecimal digits.</summary>
    public required string Id { get; init; }

    /// <summary>The name without the leading slash of the API.</summary>
    public required string Name { get; init; }
    public required DateTimeOffset Created { get; init; }
    public required string ImageId { get; init; }

    /// <summary>The user's configuration, merged with the image's.</summary>
    public required ContainerConfig Config { get; init; }
    public required HostConfig HostConfig { get; init; }
    public NetworkingConfig? NetworkingConfig { get; init; }

    /// <summary>The entrypoint followed by the command; never empty.</summary>
    public required IReadOnlyList<string> Command { get; init; }
    public required IReadOnlyList<MountPoint> Mounts { get; init; }

    /// <summary>
    /// Files that the creator of the container provides while it runs, such as secrets. They are hidden from `docker
    /// inspect` and `docker cp`.
    /// </summary>
    public IReadOnlyList<PrivateFile> PrivateFiles { get; init; } = [];

    /// <summary>The requested ports, such as 8080:80/tcp, that obey the host's firewall. Earlier versions had none.</summary>
    public IReadOnlyList<string> GuardedPorts
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Returns the first twelve digits of the id.</summary>
    public string ShortId() => Id[..12];
}

/// <param name="Destination">Absolute path in the container, where the file is read-only.</param>
/// <param name="Source">Path on the host.</param>
public sealed record PrivateFile(string Destination, string Source);

public enum MountKind
{
    Bind,
    Volume,
    Tmpfs,
    Image,
}

/// <summary>A resolved mount of a container.</summary>
public sealed record MountPoint
{
    public required MountKind Kind { get; init; }

    /// <summary>Absolute path in the container.</summary>
    public required string Destination { get; init; }

    /// <summary>Host path of a bind mount, data folder of a volume or id of an image; empty for a tmpfs.</summary>
    public string Source { get; init; } = "";

    /// <summary>Name of the volume, or the requested reference of the image.</summary>
    public string Name { get; init; } = "";

    /// <summary>Whether the volume was created for this container and can be removed with it.</summary>
    public bool Anonymous { get; init; }
    public bool ReadOnly { get; init; }
    public bool NonRecursive { get; init; }

    /// <summary>Whether submounts of a read-only mount stay writable.</summary>
    public bool ReadOnlyNonRecursive { get; init; }
    public string Propagation { get; init; } = "";

    /// <summary>The mode field of `-v`, unchanged.</summary>
    public string Mode { get; init; } = "";
    public IReadOnlyList<string> TmpfsOptions { get; init; } = [];

    /// <summary>Relative path of the folder or file to mount instead of the whole volume or image.</summary>
    public string Subpath { get; set; } = "";
}
