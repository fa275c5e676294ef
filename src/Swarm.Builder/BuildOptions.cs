using Swarm.Engine.Containers.Wire;
using Swarm.Images.Dockerfiles;
using Swarm.Images.Images;

namespace Swarm.Builder;

/// <summary>Parameters of a build, from the query of POST /build.</summary>
public sealed record BuildOptions
{
    public const string DefaultDockerfile = "Dockerfile";

    /// <summary>Path of the Dockerfile in the context.</summary>
    public string Dockerfile { get; init; } = DefaultDockerfile;

    /// <summary>Content of the Dockerfile; <c>null</c> to read it from the context.</summary>
    public string? DockerfileText { get; init; }

    /// <summary>A context that is fetched on first use; <c>null</c> if the context is sent with the request.</summary>
    public NamedContext? ContextFiles { get; init; }

    /// <summary>The .dockerignore of a client's folder, for the checks of the Dockerfile.</summary>
    public IgnoreList Ignored { get; init; } = IgnoreList.Empty;

    /// <summary>Remote context: a git repository, an archive or a Dockerfile. Empty if the context is sent with the request.</summary>
    public string Address { get; init; } = "";

    /// <summary>References to tag the image with.</summary>
    public IReadOnlyList<string> Tags { get; init; } = [];

    /// <summary>Name or index of the target stage; empty for the last one.</summary>
    public string Target { get; init; } = "";

    /// <summary>Target platform; <c>null</c> for this host's.</summary>
    public ImagePlatform? Platform { get; init; }

    /// <summary>Target platforms, each of which gets an image. They replace <see cref="Platform"/> unless there are none.</summary>
    public IReadOnlyList<ImagePlatform> Platforms { get; init; } = [];

    /// <summary>
    /// Build arguments. A <c>null</c> value is an argument without a value that is not set in the client's environment
    /// either: the Dockerfile's default applies.
    /// </summary>
    public IReadOnlyDictionary<string, string?> Arguments { get; init; } = new Dictionary<string, string?>();
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();
    public bool NoCache { get; init; }

    /// <summary>Check the registry for a newer version of every base image, even if it exists locally.</summary>
    public bool Pull { get; init; }

    /// <summary>Remove the containers of successful steps.</summary>
    public bool Remove { get; init; } = true;

    /// <summary>Remove the containers of failed steps too.</summary>
    public bool ForceRemove { get; init; }

    /// <summary>Images that are the only cache sources; empty to use all local images.</summary>
    public IReadOnlyList<string> CacheFrom { get; init; } = [];

    /// <summary>Sources of steps that are used in addition to the local ones.</summary>
    public IReadOnlyList<CacheImport> CacheImports { get; init; } = [];

    /// <summary>Collects the repositories and files that the build fetches; <c>null</c> if they are not needed.</summary>
    internal BuildMaterials? Fetched { get; init; }

    /// <summary>Resource limits and network of the containers of RUN steps.</summary>
    public HostConfig Host { get; init; } = new();

    /// <summary>Hostname of these containers; <c>null</c> for their ids, or for BuildKit's constant name.</summary>
    public string? Hostname { get; init; }

    /// <summary>Returns the X-Registry-Auth value for a registry host; <c>null</c> if there are no credentials.</summary>
    public Func<string, CancellationToken, Task<string?>> RegistryAuth { get; init; } = static (_, _) => Task.FromResult<string?>(null);

    /// <summary>Names of stages to build without the cache.</summary>
    public IReadOnlySet<string> UncachedStages { get; init; } = new HashSet<string>();

    /// <summary>
    /// Named contexts of the client, which replace images and stages of the same name. NAME::PLATFORM applies to one platform.
    /// </summary>
    public IReadOnlyDictionary<string, NamedContext> Contexts { get; init; } = new Dictionary<string, NamedContext>();

    /// <summary>The BuildKit session; <c>null</c> for clients of the classic builder.</summary>
    public IBuildSession? Session { get; init; }
}

/// <summary>A named context. Exactly one member is set.</summary>
/// <param name="Image">Image reference or id.</param>
public sealed record NamedContext(string? Image = null, RemoteSource? Remote = null, LocalSource? Local = null)
{
    public bool IsFolder => Image is null;
}

/// <summary>A directory on the client, which lists its files before sending them.</summary>
/// <param name="Key">Identifies the directory across builds; empty to disable caching.</param>
/// <param name="SendAsync">Sends the directory to a receiver.</param>
public sealed record LocalSource(string Key, Func<ClientFolders.IFolderReceiver, CancellationToken, Task> SendAsync)
{
    /// <summary>Returns a source with only these paths and the targets of their links; <c>null</c> if the client sends all.</summary>
    public Func<IReadOnlyList<string>, LocalSource>? Select { get; init; }
}

/// <summary>Files to fetch from a remote location.</summary>
/// <param name="Address">A git repository (URL#REF:DIRECTORY) or an HTTP(S) URL of a file.</param>
/// <param name="FileName">Local name of the file; empty to keep the remote name.</param>
/// <param name="Unpack">Extract archives.</param>
public sealed record RemoteSource(string Address, string FileName = "", bool Unpack = false);

/// <summary>A progress message of a build. Exactly one member is set.</summary>
/// <param name="Text">Console output.</param>
/// <param name="Pull">Progress of pulling a base image.</param>
/// <param name="ImageId">Id of the image that a stage produced.</param>
public sealed record BuildLine(string? Text = null, PullProgress? Pull = null, string? ImageId = null);

/// <summary>The command of a RUN step exited with a non-zero status.</summary>
public sealed class BuildFailedException(string command, int code) : Exception($"The command '{command}' returned a non-zero code: {code}")
{
    public string Command { get; } = command;

    public int Code { get; } = code;
}
