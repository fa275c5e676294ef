using System.Collections.Immutable;
using Swarm.Engine.Containers.Wire;

namespace Swarm.Images.Images;

/// <summary>The images of this node, by id (sha256 of the configuration) and by reference.</summary>
public interface IImageStore
{
    /// <summary>
    /// Finds an image by id, id prefix or reference (`busybox`, `busybox:1`, `repo@sha256:...`). Returns <c>null</c> if
    /// it does not exist.
    /// </summary>
    Image? Find(string idOrReference);

    /// <summary>Finds an image. If the name has images for several platforms, it prefers the one for this platform.</summary>
    /// <param name="platform"><c>null</c> for this node's.</param>
    Image? Find(string idOrReference, ImagePlatform? platform);

    /// <summary>Pulls an image from its registry unless the local one is up to date.</summary>
    /// <param name="registryAuth">Docker's X-Registry-Auth value (base64url JSON), or <c>null</c>.</param>
    /// <param name="progress">Receives one record per step, like Docker's progress stream.</param>
    /// <exception cref="EngineException">
    /// The image was not found, access was denied or the registry is unreachable; status and text are those of Docker.
    /// </exception>
    Task<Image> PullAsync(string reference, string? registryAuth, Action<PullProgress>? progress, CancellationToken cancellation);
}

/// <summary>An image as the container engine sees it.</summary>
public sealed record Image
{
    /// <summary>sha256:HEX of the configuration.</summary>
    public required string Id { get; init; }

    /// <summary>Tags in familiar form, such as busybox:latest.</summary>
    public ImmutableArray<string> RepoTags { get; init; } = [];

    /// <summary>Digests as repo@sha256:HEX.</summary>
    public ImmutableArray<string> RepoDigests { get; init; } = [];
    public required ImageConfig Config { get; init; }
    public string Architecture { get; init; } = "";
    public string Os { get; init; } = "linux";
    public DateTimeOffset? Created { get; init; }

    /// <summary>Id of the local parent image; empty for images from elsewhere.</summary>
    public string Parent { get; init; } = "";

    /// <summary>Whether other local images have this one as their parent.</summary>
    public bool HasChildren { get; init; }

    /// <summary>Whether this is an untagged intermediate image of a build, hidden by default.</summary>
    public bool IsBuildStep => HasChildren && RepoTags.IsEmpty && RepoDigests.IsEmpty;

    /// <summary>Total size of all uncompressed layers in bytes.</summary>
    public long Size { get; init; }

    /// <summary>sha256:HEX of each uncompressed layer, lowest first.</summary>
    public ImmutableArray<string> DiffIds { get; init; } = [];
}

/// <summary>The part of an OCI image configuration that containers inherit.</summary>
public sealed record ImageConfig
{
    public ImmutableArray<string> Entrypoint { get; init; } = [];
    public ImmutableArray<string> Cmd { get; init; } = [];
    public ImmutableArray<string> Env { get; init; } = [];
    public string WorkingDir { get; init; } = "";
    public string User { get; init; } = "";
    public string StopSignal { get; init; } = "";
    public ImmutableSortedDictionary<string, string> Labels { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>Ports such as "80/tcp".</summary>
    public ImmutableArray<string> ExposedPorts { get; init; } = [];
    public ImmutableArray<string> Volumes { get; init; } = [];
    public HealthConfig? Healthcheck { get; init; }

    /// <summary>The shell for commands in shell form; empty for /bin/sh -c.</summary>
    public ImmutableArray<string> Shell { get; init; } = [];
}

/// <param name="Id">Short id of a layer; empty for messages about the whole image.</param>
public sealed record PullProgress(string Status, string Id = "", long Current = 0, long Total = 0);
