using System.Runtime.InteropServices;
using Swarm.Linux;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>
/// Pulls one image. Layers are downloaded in parallel and extracted in order as they arrive. All content is leased
/// until the index refers to the image.
/// </summary>
internal sealed class ImagePull(
    ImageStore store,
    ImageReference reference,
    ImagePlatform? wanted,
    string? auth,
    Action<PullProgress>? progress
)
{
    private const int ShortId = 12;
    private const int ReportsPerLayer = 100;
    private const int MinReportBytes = 256 * 1024;
    public const string Os = "linux";

    /// <summary>A slow download is reported this often, however few bytes have arrived.</summary>
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(5);

    /// <summary>Delay before asking again nodes that are busy sending the image to another node.</summary>
    private static readonly TimeSpan BusyDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>Maximum wait for busy nodes. After that, the image is pulled from the registry.</summary>
    private static readonly TimeSpan MaxWaitForNodes = TimeSpan.FromMinutes(10);

    public static string Architecture { get; } =
        RuntimeInformation.OSArchitecture switch
        {
            System.Runtime.InteropServices.Architecture.X64 => "amd64",
            System.Runtime.InteropServices.Architecture.Arm64 => "arm64",
            var other => other.ToString().ToLowerInvariant(),
        };

    private readonly Lock _reporting = new();

    /// <summary>More nodes of the cluster that have the image, besides the one that provided its manifest.</summary>
    private IReadOnlyList<RegistryRepository> _moreNodes = [];

    private readonly ImagePlatform _platform = wanted ?? ImagePlatform.Processor;

    /// <summary>Names the image only by its digest and leaves the tag unchanged.</summary>
    public bool DigestOnly { get; init; }

    /// <exception cref="EngineException">Status and text are those of Docker.</exception>
    public async Task<Image> RunAsync(CancellationToken cancellation)
    {
        try
        {
            if (reference.Digest is { } digest && (TryLocal(digest) ?? await FromNodesAsync(digest, cancellation)) is { } image)
            {
                return image;
            }

            return await FromRegistryOrManagersAsync(cancellation);
        }
        catch (RegistryException e)
        {
            throw PullErrors.Explain(e, reference, auth);
        }
        catch (Exception e) when (e is InvalidDataException or IOException)
        {
            throw new EngineException(500, DiskFull.Text(e), e);
        }
    }

    /// <summary>Returns the image if this node has it, possibly under another name.</summary>
    private Image? TryLocal(Digest digest)
    {
        var local = store.State.Images.Values.FirstOrDefault(image =>
            image.ManifestDigest == digest || (image.Index == digest && IsChosen(image))
        );
        var name = reference.WithDigest(digest);
        var isUpToDate = store.State.References.ContainsKey(name.Canonical);
        if (local is null || store.TryName(local.Id, CheckPlatform, [name]) is not { } image)
        {
            return null;
        }

        ReportStart();
        return Done(image, digest, isUpToDate);
    }

    /// <summary>Returns whether an image of an index is the one for this platform.</summary>
    private bool IsChosen(StoredImage image) =>
        _platform.Fits(image.Document.Os, image.Document.Architecture)
        || (
            store.Sharing.ReadManifest($"{image.Index}") is { } index
            && _platform.Choose(index.Manifest)?.Digest == image.ManifestDigest.ToString()
        );

    /// <summary>
    /// Loads the image from another node of the cluster. Returns <c>null</c> if no node provides it. A node sends a
    /// large image to one node at a time, so this retries while all nodes that have it are busy.
    /// </summary>
    private async Task<Image?> FromNodesAsync(Digest digest, CancellationToken cancellation)
    {
        var started = store.Time.GetTimestamp();
        while (true)
        {
            var (image, isBusy) = await TryNodesAsync(digest, cancellation);
            if (image is not null || !isBusy || store.Time.GetElapsedTime(started) >= MaxWaitForNodes)
            {
                return image;
            }

            await Task.Delay(BusyDelay, store.Time, cancellation);
        }
    }

    /// <summary>Asks each node that has the image once. Returns whether one of them is sending it to another node.</summary>
    private async Task<(Image? Image, bool IsBusy)> TryNodesAsync(Digest digest, CancellationToken cancellation)
    {
        var isBusy = false;
        var nodes = await store.OtherNodes(digest, cancellation).ToListAsync(cancellation);
        try
        {
            var repositories = nodes.ConvertAll(node => store.Registry.Repository(node, reference.Path));
            for (var i = 0; i < nodes.Count; i++)
            {
                try
                {
                    var manifest = await repositories[i].GetManifestAsync(digest.ToString(), cancellation);
                    _moreNodes = repositories[(i + 1)..];
                    return (await RunAsync(repositories[i], manifest, cancellation), false);
                }
                catch (RegistryException e) when (e.Fault == RegistryFault.Busy)
                {
                    isBusy = true;
                }
                catch (RegistryException e)
                {
                    store.NodeFailed(nodes[i].BaseAddress, reference.Familiar, e.Message);
                }
            }

            return (null, isBusy);
        }
        finally
        {
            _moreNodes = [];
            nodes.ForEach(node => node.Dispose());
        }
    }

    /// <summary>
    /// Pulls from the registry. If that fails for a tag, loads the image that has this tag on a manager. The registry comes
    /// first, so that a forgotten image on a manager cannot hide its newer ones.
    /// </summary>
    private async Task<Image> FromRegistryOrManagersAsync(CancellationToken cancellation)
    {
        try
        {
            return await FromRegistryAsync(cancellation);
        }
        catch (RegistryException) when (reference.Digest is null)
        {
            var digest = await store.Sharing.FindOnManagersAsync(reference, cancellation);
            if (digest is not null && await FromNodesAsync(digest.Value, cancellation) is { } image)
            {
                return image;
            }

            throw;
        }
    }

    /// <summary>
    /// Pulls from the first source that provides the complete image: mirrors first, then the registry itself. Only errors of
    /// the registry are reported.
    /// </summary>
    private async Task<Image> FromRegistryAsync(CancellationToken cancellation)
    {
        var sources = store.Registry.Sources(reference.Host, reference.Path, RegistryAuth.Parse(auth)).ToList();
        foreach (var mirror in sources.SkipLast(1))
        {
            try
            {
                return await FromAsync(mirror, cancellation);
            }
            catch (Exception e) when (e is RegistryException or InvalidDataException or EngineException { Status: 404 })
            {
                store.MirrorFailed(e, reference.Familiar);
            }
        }

        return await FromAsync(sources[^1], cancellation);
    }

    private async Task<Image> FromAsync(RegistryRepository source, CancellationToken cancellation)
    {
        await source.PingAsync(cancellation);
        var name = reference.Digest?.ToString() ?? reference.Tag!;
        var top = await FindUnchangedAsync(source, name, cancellation);
        return await RunAsync(source, top ?? await source.GetManifestAsync(name, cancellation), cancellation);
    }

    /// <summary>Docker Hub counts a GET as a pull, but not a HEAD.</summary>
    private async Task<FetchedManifest?> FindUnchangedAsync(RegistryRepository source, string name, CancellationToken cancellation)
    {
        if (store.State.FindByName(reference) is null)
        {
            return null;
        }

        try
        {
            var digest = await source.ResolveAsync(name, cancellation);
            return (reference.Digest ?? digest) == digest ? Known(digest, $"{digest}") : null;
        }
        catch (RegistryException)
        {
            return null; // the GET is retried, and only its answer explains a refusal
        }
    }

    /// <summary>Returns a stored manifest, if its image came from this repository. Naming a digest must not give it to another.</summary>
    private FetchedManifest? Known(Digest top, string digest) =>
        store.State.References.ContainsKey(reference.WithDigest(top).Canonical) ? store.Sharing.ReadManifest(digest) : null;

    private async Task<Image> RunAsync(RegistryRepository repository, FetchedManifest top, CancellationToken cancellation)
    {
        ReportStart();
        var fetched = top;
        if (top.Manifest.IsIndex)
        {
            var entry = _platform.Choose(top.Manifest)
                ?? throw EngineException.NotFound($"no matching manifest for {wanted ?? ImagePlatform.Own} in the manifest list entries");
            fetched = Known(top.Digest, entry.Digest) ?? await repository.GetManifestAsync(entry.Digest, cancellation);
        }

        if (fetched.Manifest is not { Config: { } config, Layers: { } layers })
        {
            throw new InvalidDataException("invalid manifest: nested index");
        }

        await EnsureProvidedAsync(repository, layers.Prepend(config), cancellation);
        List<ImageReference> names =
            DigestOnly ? [reference.WithDigest(fetched.Digest)]
            : reference.Digest is null ? [reference, reference.WithDigest(top.Digest)]
            : [reference.WithDigest(top.Digest)];
        List<Digest> blobs =
        [
            fetched.Digest,
            Digest.Parse(config.Digest),
            .. layers.Select(layer => Digest.Parse(layer.Digest)),
            top.Digest,
        ];
        var isUpToDate = store.State.References.TryGetValue(names[0].Canonical, out var before) && before == blobs[1];
        var keepPartial = true;
        store.Blobs.Lease(blobs);
        try
        {
            if (store.TryName(blobs[1], CheckPlatform, names) is { } here)
            {
                return Done(here, top.Digest, isUpToDate);
            }

            store.Blobs.Write(fetched.Content);
            store.Blobs.Write(top.Content);
            if (config.Size is < 0 or > ImageConfigDocument.MaxSize)
            {
                throw new InvalidDataException($"image configuration has {config.Size} bytes; the limit is {ImageConfigDocument.MaxSize}");
            }

            await store.DownloadAsync(repository, config, null, cancellation);
            var stored = StoredImage.Read(store.Blobs, fetched.Digest) with { Index = top.Manifest.IsIndex ? top.Digest : null };
            CheckPlatform(stored.Document);
            return Done(await UnpackAsync(repository, stored, names, cancellation), top.Digest, isUpToDate);
        }
        catch (Exception e)
            when (e is InvalidDataException or RegistryException { Fault: RegistryFault.Invalid } || LinuxError.IsNoSpace(e))
        {
            keepPartial = false;
            throw;
        }
        finally
        {
            store.Blobs.Release(blobs);
            if (!keepPartial)
            {
                // Partial downloads help the next pull. Delete them only if the content was invalid or the disk is
                // full.
                store.DropUnneeded(blobs);
            }
        }
    }

    /// <summary>
    /// A registry does not check descriptors with URLs, so a user with push access could name a private blob that this node already has.
    /// </summary>
    private static async Task EnsureProvidedAsync(RegistryRepository source, IEnumerable<Descriptor> blobs, CancellationToken cancellation)
    {
        foreach (var blob in blobs.Where(blob => blob.Urls is { Count: > 0 }))
        {
            if (!await source.HasBlobAsync(Digest.Parse(blob.Digest), cancellation))
            {
                throw EngineException.NotFound($"the repository does not have {blob.Digest}, and layers at other URLs are not supported");
            }
        }
    }

    private Image Done(Image image, Digest top, bool isUpToDate)
    {
        Report(new PullProgress($"Digest: {top}"));
        Report(new PullProgress($"Status: {(isUpToDate ? "Image is up to date" : "Downloaded newer image")} for {reference.Familiar}"));
        store.Publish("pull", reference.Familiar, reference.FamiliarName);
        return image;
    }

    /// <summary>Takes an image without an index even if it is not for the requested platform.</summary>
    public bool AcceptsOther { get; init; }

    /// <summary>Rejects an image of another platform if the client requested a platform.</summary>
    private void CheckPlatform(ImageConfigDocument document)
    {
        if (!AcceptsOther && document.Architecture is { Length: > 0 } architecture && wanted?.Runs(document.Os, architecture) == false)
        {
            throw EngineException.NotFound(
                $"image with reference {reference.Familiar} was found but its platform ({document.Os ?? Os}/{architecture}) "
                    + $"does not match the specified platform ({wanted})"
            );
        }
    }

    private async Task<Image> UnpackAsync(
        RegistryRepository repository,
        StoredImage image,
        IReadOnlyList<ImageReference> names,
        CancellationToken cancellation
    )
    {
        var layers = image.Manifest.Layers!;
        store.Layers.Lease(image.Chain);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var exists = layers
            .Select((layer, i) => store.Layers.Find(image.Chain[i]) is not null && store.Blobs.Contains(Digest.Parse(layer.Digest)))
            .ToList();
        var downloads = new List<Task>();
        try
        {
            for (var i = 0; i < layers.Count; i++)
            {
                downloads.Add(LayerAsync([repository, .. _moreNodes], i, layers[i], exists[i], stop.Token));
            }

            await store.UnpackAsync(
                image,
                async i =>
                {
                    await downloads[i];
                    if (store.Layers.Find(image.Chain[i]) is null)
                    {
                        Report(new PullProgress("Extracting", Short(layers[i]), layers[i].Size, layers[i].Size));
                    }
                },
                i =>
                {
                    if (!exists[i])
                    {
                        Report(new PullProgress("Pull complete", Short(layers[i])));
                    }
                },
                cancellation
            );
            return store.Install(image, names);
        }
        finally
        {
            await stop.CancelAsync();
            foreach (var download in downloads)
            {
                // The first failure was thrown above. The other downloads must stop before the leases are released.
                await download.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            store.ReleaseLayers(image.Chain);
        }
    }

    /// <param name="sources">Where the image is available. Layers are distributed over all of them.</param>
    private async Task LayerAsync(
        IReadOnlyList<RegistryRepository> sources,
        int index,
        Descriptor layer,
        bool exists,
        CancellationToken cancellation
    )
    {
        if (exists)
        {
            Report(new PullProgress("Already exists", Short(layer)));
            return;
        }

        Report(new PullProgress("Pulling fs layer", Short(layer)));
        var next = 0L;
        var reportedAt = store.Time.GetTimestamp();
        var source = sources[index % sources.Count];
        try
        {
            await store.DownloadAsync(source, layer, ReportBytes, cancellation);
        }
        catch (RegistryException) when (source != sources[0])
        {
            // The first source has just provided the manifest, so it is the most likely to have the layer.
            await store.DownloadAsync(sources[0], layer, ReportBytes, cancellation);
        }

        Report(new PullProgress("Download complete", Short(layer)));

        void ReportBytes(long bytes)
        {
            if (bytes >= next || store.Time.GetElapsedTime(reportedAt) >= ReportInterval)
            {
                reportedAt = store.Time.GetTimestamp();
                next = bytes + Math.Max(layer.Size / ReportsPerLayer, MinReportBytes);
                Report(new PullProgress("Downloading", Short(layer), bytes, layer.Size));
            }
        }
    }

    private void ReportStart() =>
        Report(new PullProgress($"Pulling from {reference.Path}", reference.Digest?.ToString() ?? reference.Tag!));

    private void Report(PullProgress step)
    {
        // Layers report from their own threads; the callback is not thread-safe.
        lock (_reporting)
        {
            progress?.Invoke(step);
        }
    }

    private static string Short(Descriptor blob) => Digest.Parse(blob.Digest).Hex[..ShortId];
}
