using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Swarm.Images.Archives;
using Swarm.Images.Events;
using Swarm.Images.Layers;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>
/// The images of this node. The index (images.json) is replaced atomically. Blobs and layers are written before the
/// index refers to them and deleted after it no longer does, so a crash leaves only garbage, which the next start
/// removes. Thread-safe: readers use a snapshot, writers are serialized.
/// </summary>
public sealed partial class ImageStore : IImageStore
{
    private readonly ImageIndex _index;
    private readonly TimeProvider _time;
    private readonly ILogger<ImageStore> _logger;
    private readonly Lock _gate = new();
    private ImageState _state;

    private ImageStore(
        string root,
        BlobStore blobs,
        LayerStore layers,
        RegistryClient registry,
        TimeProvider time,
        ILogger<ImageStore> logger,
        LocalImagesOptions? options
    )
    {
        Directory.CreateDirectory(root);
        _index = new ImageIndex(Path.Combine(root, "images.json"));
        Blobs = blobs;
        Layers = layers;
        Registry = registry;
        Registries = new RegistryQueries(this, registry, time)
        {
            PrefersOffline = options?.PrefersOffline == true,
            IsShared = () => options?.Peers.AreShared() == true,
        };
        if (options is not null)
        {
            (Events, OtherNodes, FindOnManagers) = (options.Events, options.Peers.ConnectAsync, options.Peers.FindOnManagersAsync);
        }

        _time = time;
        _logger = logger;
        _state = _index.Read(blobs, Unreadable);
    }

    /// <summary>
    /// Reads the index, removes unneeded content and restores missing layers. Layers of existing containers must
    /// already be leased, so open the root file systems first.
    /// </summary>
    /// <param name="root">Directory of images.json; created if it does not exist.</param>
    internal static async Task<ImageStore> OpenAsync(
        string root,
        BlobStore blobs,
        LayerStore layers,
        RegistryClient registry,
        TimeProvider time,
        ILogger<ImageStore> logger,
        LocalImagesOptions? options
    )
    {
        var store = new ImageStore(root, blobs, layers, registry, time, logger, options);
        var disk = layers.Disk(root);
        if (disk.Free < DiskReserve.Reserve(disk.Total))
        {
            store.LowDiskSpace(root, disk.Free >> 20);
        }

        if (!store._index.WasDamaged)
        {
            store.RemoveUnreferenced();
        }

        layers.Unreadable.ForEach(store.LayerUnreadable);
        foreach (var image in store._state.Images.Values.Where(image => image.Chain.Any(id => layers.Find(id) is null)))
        {
            await store.RepairAsync(image);
        }

        return store;
    }

    /// <summary>Receives image events; <c>null</c> to publish none.</summary>
    public EventBus? Events { get; set; }

    public BlobStore Blobs { get; }

    public LayerStore Layers { get; }

    internal RegistryClient Registry { get; }

    public RegistryQueries Registries { get; }

    public ImageSharing Sharing => new(this);

    public TimeProvider Time => _time;

    /// <summary>
    /// Compressed layers of earlier pushes, by diff ID. A layer that the registry already has is then not compressed
    /// again.
    /// </summary>
    internal ConcurrentDictionary<Digest, Descriptor> CompressedLayers { get; } = [];

    /// <summary>
    /// Connects to the other nodes of the cluster that have an image, given the digest of its manifest or index. The
    /// caller disposes the clients.
    /// </summary>
    public Func<Digest, CancellationToken, IAsyncEnumerable<HttpClient>> OtherNodes { get; set; } =
        static (_, _) => AsyncEnumerable.Empty<HttpClient>();

    /// <summary>Finds an image that another manager of the cluster has built, loaded or tagged, given its tag.</summary>
    public Func<string, CancellationToken, Task<SharedImage?>> FindOnManagers { get; set; } =
        static (_, _) => Task.FromResult<SharedImage?>(null);

    public ImageState State => Volatile.Read(ref _state);

    public Image? Find(string idOrReference)
    {
        var state = State;
        return state.Find(idOrReference)?.ToImage(state, Layers);
    }

    public IReadOnlyList<Image> List()
    {
        var state = State;
        return [.. state.Images.Values.Select(image => image.ToImage(state, Layers)).OrderByDescending(image => image.Created)];
    }

    /// <summary>Returns the bytes of an image's layers that it shares with other images.</summary>
    public long SharedSize(string imageId)
    {
        var state = State;
        return (state.Find(imageId)?.Chain ?? []).Where(state.IsShared).Sum(id => Layers.Find(id)?.Size ?? 0);
    }

    public Task<Image> PullAsync(string reference, string? registryAuth, Action<PullProgress>? progress, CancellationToken cancellation) =>
        PullAsync(ImageReference.Parse(reference).WithDefaultTag(), null, registryAuth, progress, cancellation);

    /// <param name="platform"><c>null</c> for the platform of this host.</param>
    public Task<Image> PullAsync(
        ImageReference reference,
        ImagePlatform? platform,
        string? registryAuth,
        Action<PullProgress>? progress,
        CancellationToken cancellation
    ) => new ImagePull(this, reference, platform, registryAuth, progress).RunAsync(cancellation);

    /// <summary>Pulls a base image for another platform without changing the tag of the local image.</summary>
    /// <param name="acceptsOther">Takes an image without an index whatever its platform is.</param>
    public Task<Image> PullForeignAsync(
        ImageReference reference,
        ImagePlatform platform,
        bool acceptsOther,
        string? registryAuth,
        Action<PullProgress>? progress,
        CancellationToken cancellation
    ) =>
        new ImagePull(this, reference, platform, registryAuth, progress) { DigestOnly = true, AcceptsOther = acceptsOther }.RunAsync(
            cancellation
        );

    /// <summary>Pulls every tag of a repository in sequence: `docker pull --all-tags`.</summary>
    public async Task PullAllAsync(
        ImageReference repository,
        ImagePlatform? platform,
        string? registryAuth,
        Action<PullProgress>? progress,
        CancellationToken cancellation
    )
    {
        var tags = await RemoteTags.ListAsync(this, repository, registryAuth, cancellation);
        foreach (var tag in tags)
        {
            await PullAsync(repository.WithTag(tag), platform, registryAuth, progress, cancellation);
        }
    }

    /// <summary>Pushes an image, or all tags of a repository: `docker push`.</summary>
    /// <exception cref="EngineException">
    /// 404: the tag or its platform does not exist. 401, 403: access was denied. 500: the registry is unreachable.
    /// </exception>
    /// <param name="platform">Pushes only the image of this platform, without an index; <c>null</c> for all.</param>
    public async Task PushAsync(
        ImageReference reference,
        bool allTags,
        string? registryAuth,
        Action<PushProgress>? progress,
        CancellationToken cancellation,
        ImagePlatform? platform = null
    )
    {
        using var content = new ImageExport(this);
        await new ImagePush(this, content, reference, registryAuth, progress).RunAsync(allTags, platform, cancellation);
        await RecordTagsAsync(cancellation);
    }

    /// <summary>Creates an image from a parent image and changes: `docker commit`, and each step of a build.</summary>
    /// <exception cref="EngineException">404: the parent image does not exist. 400: the image passes a limit.</exception>
    public Task<Image> CommitAsync(ImageCommit commit, CancellationToken cancellation) => CreateAsync("create", commit, cancellation);

    /// <summary>Creates an image from the archive of a root file system: `docker import`.</summary>
    /// <exception cref="EngineException">400: the archive is invalid or hostile, or a change is not allowed.</exception>
    public async Task<Image> ImportAsync(Stream archive, ImageImport import, CancellationToken cancellation) =>
        await CreateAsync("import", import.ToCommit(archive, cancellation), cancellation);

    /// <summary>Returns a writer for the layer of a container's changes, for <see cref="ImageCommit.Layer"/>.</summary>
    /// <param name="upper">The upper directory of the container's overlay.</param>
    public Action<Stream> UpperArchive(string upper) => output => TreeArchiver.WriteLayer(upper, output, Layers.Ids);

    /// <summary>Loads the images of a `docker save` archive or an OCI layout, compressed or not.</summary>
    /// <returns>The loaded references or ids, as printed by Docker.</returns>
    /// <exception cref="EngineException">400: the archive is invalid.</exception>
    /// <param name="platform">
    /// Required platform, 404 if it does not match. <c>null</c> selects this host's platform from an index and accepts
    /// any single image.
    /// </param>
    public Task<IReadOnlyList<LoadedImage>> LoadAsync(Stream archive, CancellationToken cancellation, ImagePlatform? platform = null) =>
        new ImageLoader(this, platform).LoadAsync(archive, cancellation);

    /// <summary>Prepares a `docker save`. Resolves the names now, so that errors are reported before any output.</summary>
    /// <exception cref="EngineException">404: an image does not exist.</exception>
    /// <param name="platform">If set, each index in the archive is replaced by its image for this platform.</param>
    public ImageSaver Save(IEnumerable<string> names, ImagePlatform? platform) => new(this, names, platform);

    /// <summary>Returns the history of an image, newest entry first.</summary>
    /// <exception cref="EngineException">404: the image does not exist.</exception>
    public IReadOnlyList<ImageHistory> History(string idOrReference)
    {
        var state = State;
        var image = state.Find(idOrReference) ?? throw NoSuchImage(idOrReference);
        return ImageHistory.Of(image, state, Layers);
    }

    /// <summary>Returns details for `docker image inspect`.</summary>
    /// <exception cref="EngineException">404: the image does not exist.</exception>
    public ImageDetails Inspect(string idOrReference)
    {
        var state = State;
        var image = state.Find(idOrReference) ?? throw NoSuchImage(idOrReference);
        return new ImageDetails(image.ToImage(state, Layers), image, Layers);
    }

    /// <summary>Creates a 404 error, or a 400 error if the name is invalid.</summary>
    public static EngineException NoSuchImage(string name) =>
        Digest.TryParse(name, out _) || Digest.TryParseHex(name, out _) ? EngineException.NotFound($"No such image: {name}")
        : ImageReference.TryParse(name, out var refusal) is { } reference
            ? EngineException.NotFound($"No such image: {reference.WithDefaultTag().Familiar}")
        : EngineException.BadRequest(refusal);

    private async Task<Image> CreateAsync(string action, ImageCommit commit, CancellationToken cancellation)
    {
        var image = await new ImageCommitter(this, commit, _time).RunAsync(cancellation);
        Publish(action, image.Id, image.Id);
        if (commit.Name is { } name)
        {
            Publish("tag", image.Id, name.WithDefaultTag().Familiar);
            await RecordTagsAsync(cancellation);
        }

        return image;
    }

    /// <summary>Publishes an event with the labels of the image, if it still exists.</summary>
    /// <param name="id">Id or reference of the image.</param>
    /// <param name="name">Display name.</param>
    internal void Publish(string action, string id, string name) =>
        Events?.Publish(
            "image",
            action,
            id,
            (Find(id)?.Config.Labels.ToImmutableDictionary() ?? ImmutableDictionary<string, string>.Empty).SetItem("name", name)
        );

    /// <summary>Downloads a blob unless it exists. The caller has leased it.</summary>
    internal Task DownloadAsync(RegistryRepository repository, Descriptor blob, Action<long>? report, CancellationToken cancellation)
    {
        var digest = Digest.Parse(blob.Digest);
        return Blobs.Contains(digest)
            ? Task.CompletedTask
            : Registry.Downloads.RunAsync(
                digest,
                async (bytes, stop) =>
                {
                    if (!Blobs.Contains(digest))
                    {
                        var progress = Layers.CreateReserve("a download").ForDownload(blob.Size, bytes);
                        await repository.DownloadBlobAsync(blob, Blobs.PartialPath(digest), progress, stop);
                        Blobs.CommitPartial(digest);
                    }
                },
                report,
                cancellation
            );
    }

    /// <summary>Extracts missing layers of an image, lowest first. The caller holds leases on its blobs.</summary>
    /// <param name="before">Awaited before each layer, by index. Completes when the layer's blob is available.</param>
    public async Task UnpackAsync(StoredImage image, Func<int, Task> before, Action<int> after, CancellationToken cancellation)
    {
        var diffIds = image.Document.DiffIds;
        for (var i = 0; i < diffIds.Count; i++)
        {
            await before(i);
            var blob = Digest.Parse(image.Manifest.Layers![i].Digest);
            await Layers.UnpackAsync([.. diffIds.Take(i)], diffIds[i], () => Blobs.OpenRead(blob), cancellation);
            after(i);
        }
    }

    /// <summary>Adds an image to the index and moves the names to it. Its blobs and layers must exist and be leased.</summary>
    public Image Install(StoredImage image, IReadOnlyCollection<ImageReference> names)
    {
        lock (_gate)
        {
            var known = _state.Images.GetValueOrDefault(image.Id);
            Layers.CancelDeletion(image.Chain);
            image = image with
            {
                Tagged = known?.Tagged,
                Parent = image.Parent ?? known?.Parent,
                MadeHere = image.MadeHere || known?.MadeHere == true,
                UsedByBuild = image.UsedByBuild ?? known?.UsedByBuild,
                Index = image.Index ?? (known?.ManifestDigest == image.ManifestDigest ? known.Index : null),
            };
            Commit((_state with { Images = _state.Images.SetItem(image.Id, image) }).WithNames(image.Id, names));

            // The same image with a new manifest, such as a compressed one: delete blobs that only the old manifest
            // refers to.
            if (known is not null && (known.ManifestDigest != image.ManifestDigest || known.Index != image.Index))
            {
                DeleteBlobs(known.Blobs, _state);
            }

            return image.ToImage(_state, Layers);
        }
    }

    /// <summary>Sets the parent that an archive specifies, if the parent's history matches all but the last entry.</summary>
    internal void Link(Digest id, Digest parent)
    {
        lock (_gate)
        {
            if (
                _state.Images.GetValueOrDefault(id) is { Parent: null } image
                && _state.Images.GetValueOrDefault(parent) is { } parentImage
                && (image.Document.History ?? []).SkipLast(1).SequenceEqual(parentImage.Document.History ?? [])
                && !_state.IsOrDescendsFrom(parent, id)
            )
            {
                Commit(_state with { Images = _state.Images.SetItem(id, image with { Parent = parent }) });
            }
        }
    }

    private async Task RepairAsync(StoredImage image)
    {
        Repairing(image.Id.ToString());
        try
        {
            await UnpackAsync(image, _ => Task.CompletedTask, _ => { }, CancellationToken.None);
        }
        catch (Exception e) when (e is InvalidDataException or IOException)
        {
            Unreadable(e, image.Id.ToString());
            _state = _state with { Images = _state.Images.Remove(image.Id) };
        }
    }

    /// <summary>Returns the image configuration, whose digest is the image id.</summary>
    /// <exception cref="EngineException">404: the image does not exist.</exception>
    public byte[] ReadConfig(string name) => Blobs.Read(Required(name).Id, ImageConfigDocument.MaxSize);

    private StoredImage Required(string name) => _state.Find(name) ?? throw NoSuchImage(name);

    private void Commit(ImageState state)
    {
        var unrecorded = state.UnrecordedTags.RemoveRange(state.UnrecordedTags.Keys.Where(tag => !state.References.ContainsKey(tag)));
        var (before, after) = (_state, state.WithoutUnnamedIndexes() with { Version = _state.Version + 1, UnrecordedTags = unrecorded });
        _index.Write(after);
        _state = after;
        DeleteIndexes(before, after);
    }
}
