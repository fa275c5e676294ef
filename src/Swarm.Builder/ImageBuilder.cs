using System.Text.Json;
using Microsoft.Extensions.Logging;
using Swarm.Builder.Checks;
using Swarm.Builder.ClientFolders;
using Swarm.Builder.Mounts;
using Swarm.Engine.Containers.Wire;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Dockerfiles;
using Swarm.Images.Images;
using Swarm.Images.Layers;
using Swarm.Images.UserNamespaces;
using Swarm.Linux;
using Swarm.Registry;

namespace Swarm.Builder;

/// <summary>
/// The builder behind both APIs: creates an image for each step of a Dockerfile. These images are also the build cache.
/// Independent stages run in parallel.
/// </summary>
public sealed partial class ImageBuilder
{
    /// <summary>Maximum number of steps of one build that run containers or copy files at the same time.</summary>
    private const int MaxConcurrentSteps = 4;

    private const string DefaultPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    private readonly string _folder;
    private readonly ILogger<ImageBuilder> _logger;

    /// <param name="folder">Directory for contexts. Leftovers of a killed daemon are deleted.</param>
    /// <param name="http">HTTP client for `ADD URL`.</param>
    public ImageBuilder(LocalImages local, IBuildContainers containers, string folder, HttpClient http, ILogger<ImageBuilder> logger)
    {
        (Local, Containers, Http, _folder, _logger) = (local, containers, http, folder, logger);
        Caches = new CacheDirectories(folder + "-cache", local.Layers.Ids);
        Repositories = new CacheDirectories(folder + "-git", IdMap.None);
        Contexts = new CacheDirectories(folder + "-contexts", IdMap.None);
        FolderCopies = new FolderCopies(Contexts, local.Layers.Ids.Root) { NewReserve = ContextReserve };
        Directory.CreateDirectory(folder);
        foreach (var leftover in Directory.EnumerateDirectories(folder).Where(OwnNames.IsBuildFolder))
        {
            Tree.Delete(leftover);
        }

        foreach (var id in local.Rootfs.Ids.Where(id => id.StartsWith(BuildRoot.Prefix, StringComparison.Ordinal)))
        {
            local.Rootfs.Remove(id);
        }
    }

    public LocalImages Local { get; }

    internal IBuildContainers Containers { get; }

    /// <summary>Directories of RUN --mount=type=cache.</summary>
    public CacheDirectories Caches { get; }

    private DiskGuard Guard => new(Local.Layers, Local.Images.Time);

    /// <summary>
    /// Git repositories, kept to fetch only new commits. Steps cannot mount them because git trusts their
    /// configuration.
    /// </summary>
    public CacheDirectories Repositories { get; }

    /// <summary>Build contexts of clients.</summary>
    public CacheDirectories Contexts { get; }

    /// <summary>Directory for the records of past builds.</summary>
    public string HistoryFolder => _folder + "-history";

    internal FolderCopies FolderCopies { get; }

    /// <summary>HTTP client for downloads that do not come from a registry.</summary>
    public HttpClient Http { get; }

    /// <summary>Proxies for git.</summary>
    public ProxySettings Proxies { get; init; } = ProxySettings.None;

    /// <summary>Builds an image for each platform, without tagging them.</summary>
    /// <param name="context">A tar archive, compressed or not.</param>
    /// <param name="emit">Receives the progress in Docker's order and wording. A slow reader slows down the build.</param>
    /// <exception cref="EngineException">The request is invalid; status and text are those of Docker.</exception>
    /// <exception cref="BuildFailedException">The command of a RUN step failed.</exception>
    public async Task<BuiltImages> BuildImagesAsync(
        BuildOptions options,
        Stream context,
        Func<BuildLine, ValueTask> emit,
        CancellationToken cancellation
    ) => await Guard.RunAsync(stop => BuildUnguardedAsync(options, context, emit, stop), cancellation);

    private async Task<BuiltImages> BuildUnguardedAsync(
        BuildOptions options,
        Stream context,
        Func<BuildLine, ValueTask> emit,
        CancellationToken cancellation
    )
    {
        options = options with { Fetched = options.Session is null ? null : new BuildMaterials() };
        using var files =
            options.Address.Length > 0
                ? await new RemoteFiles(this, options).ContextAsync(options.Address, cancellation)
                : await Task.Run(
                    () =>
                        BuildContext.Unpack(
                            context,
                            NewFolder(),
                            options.Dockerfile,
                            options.DockerfileText,
                            ContextReserve(),
                            cancellation
                        ),
                    cancellation
                );
        var dockerfile = Read(files.Dockerfile, options);
        var stages = Stages.Of(dockerfile, options.Target, options.Labels);
        using var builds = new PlatformBuilds(this, options, files, dockerfile, stages, MaxConcurrentSteps);
        return await builds.RunAsync(emit, cancellation);
    }

    /// <summary>Builds and tags an image. Returns the image id.</summary>
    /// <inheritdoc cref="BuildImagesAsync"/>
    public async Task<string> BuildAsync(
        BuildOptions options,
        Stream context,
        Func<BuildLine, ValueTask> emit,
        CancellationToken cancellation
    )
    {
        var tags = options.Tags.Select(Tag).DistinctBy(tag => tag.Canonical).ToList();
        using var built = await BuildImagesAsync(options, context, emit, cancellation);
        var id = built.Images[0].Id;
        await emit(new BuildLine($"Successfully built {id["sha256:".Length..][..12]}\n"));
        foreach (var tag in tags)
        {
            Local.Images.Tag(id, tag);
            await emit(new BuildLine($"Successfully tagged {tag.Familiar}\n"));
        }

        if (tags.Count > 0 && await Local.Images.RecordTagsAsync(cancellation) is { } warning)
        {
            await emit(new BuildLine($"WARNING: {warning}\n"));
        }

        return id;
    }

    /// <summary>Parses and lints a Dockerfile without building it.</summary>
    /// <param name="options">Options with the Dockerfile's content. All stages are checked if there is no target.</param>
    public DockerfileReport Describe(BuildOptions options)
    {
        try
        {
            var file = Read(options.DockerfileText!, options);
            var stages = Stages.Of(file, options.Target, options.Labels);
            var globals = GlobalArguments.Of(stages, options, file);
            var checks = new DockerfileChecks(
                file,
                stages,
                options.Arguments,
                options.Contexts.ContainsKey,
                globals,
                ConfigOf,
                options.Ignored
            )
            {
                // With a requested platform, a build would pull the image again.
                PlatformOf = name => options is { Platform: null, Platforms.Count: 0 } ? PlatformOf(name) : null,
            };
            var failure = checks.Run([.. stages.List.Select(stage => stage.Index)]) ?? checks.Violation;
            return new DockerfileReport([.. stages.List.Select(BuildTarget.Of)], checks.Found, failure)
            {
                Outline = () => new OutlineReader(file.Again(), stages, options.Arguments, globals, ConfigOf).Read(),
            };
        }
        catch (EngineException e)
        {
            return new DockerfileReport([], [], e);
        }
    }

    /// <summary>Opens the files of an image until the result is disposed.</summary>
    /// <exception cref="EngineException">404: the image does not exist.</exception>
    public BuildFiles OpenFiles(string image)
    {
        var root = new BuildRoot(Local.Rootfs, Local.Images.Find(image) ?? throw ImageStore.NoSuchImage(image));
        return new BuildFiles(root.Path, root, Local.Layers.Ids);
    }

    /// <summary>Opens the files of an image with one more file in the root directory. The image does not change.</summary>
    /// <param name="create">Returns the content of the new file, given the files of the image.</param>
    /// <exception cref="EngineException">404: the image does not exist. 409: it has a file of this name.</exception>
    public BuildFiles OpenFiles(string image, string name, Func<BuildFiles, byte[]> create)
    {
        var root = new BuildRoot(Local.Rootfs, Local.Images.Find(image) ?? throw ImageStore.NoSuchImage(image));
        var files = new BuildFiles(root.Path, root, Local.Layers.Ids);
        try
        {
            var (content, path) = (create(files), Path.Combine(root.Path, name));
            if (Path.Exists(path))
            {
                throw EngineException.Conflict($"cannot add {name} to the output: the image has a file of this name");
            }

            // CreateNew does not follow a symbolic link of the image.
            using var file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write);
            RandomAccess.Write(file, content, 0);
            FileCalls.ChangeOwner(file, Local.Layers.Ids.Root.Uid, Local.Layers.Ids.Root.Gid, "/"u8);
            return files;
        }
        catch
        {
            files.Dispose();
            throw;
        }
    }

    /// <summary>Fetches remote files, which exist until the result is disposed.</summary>
    /// <exception cref="EngineException">400: the files cannot be fetched.</exception>
    public async Task<BuildFiles> FetchAsync(RemoteSource source, IBuildSession session, CancellationToken cancellation)
    {
        var remotes = new RemoteFiles(this, new BuildOptions { Session = session }) { KeepsLfsPointers = true };
        var files = await Guard.RunAsync(stop => remotes.FolderAsync(source, stop), cancellation);
        return new BuildFiles(files.Root, files, Local.Layers.Ids);
    }

    /// <summary>Creates an image without layers, as a base for containers or as the result of a build without layers.</summary>
    internal Task<Image> MakeEmptyAsync(ImagePlatform? platform, ContainerConfig config, CancellationToken cancellation) =>
        Local.Images.CommitAsync(
            new ImageCommit
            {
                Platform = platform,
                Config = config,
                CreatedBy = "scratch",
            },
            cancellation
        );

    /// <summary>Returns the initial configuration of a stage based on a local image; <c>null</c> if the image is not available.</summary>
    internal ContainerConfig? ConfigOf(string name) =>
        name == "scratch" ? ConfigOf((Image?)null)
        : Local.Images.Find(name) is { } image ? ConfigOf(image)
        : null;

    /// <param name="image"><c>null</c> for scratch.</param>
    internal ContainerConfig ConfigOf(Image? image)
    {
        var config = image is null ? new ContainerConfig() : RawConfigOf(image);
        return (config.Env ?? []).Any(entry => entry.StartsWith("PATH=", StringComparison.Ordinal))
            ? config
            : config with
            {
                Env = [.. config.Env ?? [], DefaultPath],
            };
    }

    /// <summary>Returns the platform of a local image; <c>null</c> if it is not available or has none.</summary>
    internal ImagePlatform? PlatformOf(string name) =>
        Local.Images.State.Find(name)?.Document is { Architecture.Length: > 0 } document ? ImagePlatform.Of(document) : null;

    internal DiskReserve ContextReserve(string? folder = null) => Local.Layers.CreateReserve("the build context", folder ?? _folder);

    internal string NewFolder() => Path.Combine(_folder, Guid.NewGuid().ToString("N"));

    internal void LogNotRemoved(Exception e, IBuildContainer container) => ContainerNotRemoved(e, container.Id);

    private ContainerConfig RawConfigOf(Image image)
    {
        var raw = Local.Images.Inspect(image.Id).RawConfig;
        try
        {
            return raw.ValueKind == JsonValueKind.Object
                ? ImageCommitter.ToImageConfig(raw.Deserialize(ImageWriteJson.Default.ContainerConfig) ?? new ContainerConfig())
                : new ContainerConfig();
        }
        catch (JsonException e)
        {
            throw new EngineException(400, $"invalid configuration of image {image.Id}: {e.Message}", e);
        }
    }

    /// <summary>Parses a Dockerfile. For the classic builder, its syntax line is a comment.</summary>
    private static Dockerfile Read(string text, BuildOptions options)
    {
        if (options.Session is not null)
        {
            DockerfileSyntax.Check(text, options.Arguments);
        }

        return DockerfileReader.Read(text);
    }

    private static ImageReference Tag(string text)
    {
        var reference = ImageReference.Parse(text);
        return reference.HasDigest ? throw EngineException.BadRequest("build tag cannot contain a digest") : reference.WithDefaultTag();
    }

    [LoggerMessage(1, LogLevel.Warning, "Failed to remove build container {Id}")]
    private partial void ContainerNotRemoved(Exception e, string id);
}
