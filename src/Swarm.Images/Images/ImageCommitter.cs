using System.Text.Json;
using Swarm.Engine.Containers.Wire;
using Swarm.Images.Archives;
using Swarm.Images.Layers;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>Creates an image from an <see cref="ImageCommit"/>. The index refers to it only after all content is durable.</summary>
public sealed class ImageCommitter(ImageStore store, ImageCommit commit, TimeProvider time)
{
    /// <summary>Maximum size in bytes of a layer that this node writes.</summary>
    public const long MaxLayerSize = 256L << 30;

    private readonly List<Digest> _blobs = [];

    /// <exception cref="EngineException">404: the parent image does not exist. 400: the image is invalid or passes a limit.</exception>
    public async Task<Image> RunAsync(CancellationToken cancellation)
    {
        var succeeded = false;
        IReadOnlyList<Digest> parentLayers = [];
        try
        {
            var parent = string.IsNullOrEmpty(commit.ParentId) ? null : FindAndLease(commit.ParentId);
            parentLayers = parent?.Chain ?? [];
            store.Layers.Lease(parentLayers);
            var image = await RunAsync(parent, cancellation);
            succeeded = true;
            return image;
        }
        catch (InvalidDataException e)
        {
            throw new EngineException(400, e.Message, e);
        }
        finally
        {
            store.Blobs.Release(_blobs);
            store.Layers.Release(parentLayers);
            if (!succeeded)
            {
                store.DeleteUnneeded(_blobs);
            }
        }
    }

    /// <summary>Returns the part of a container's configuration that is stored in images.</summary>
    public static ContainerConfig ToImageConfig(ContainerConfig config) =>
        new()
        {
            User = config.User ?? "",
            ExposedPorts = config.ExposedPorts is { Count: > 0 } ? config.ExposedPorts : null,
            Env = config.Env ?? [],
            Cmd = config.Cmd,
            Healthcheck = config.Healthcheck,
            ArgsEscaped = config.ArgsEscaped,
            Volumes = config.Volumes is { Count: > 0 } ? config.Volumes : null,
            WorkingDir = config.WorkingDir ?? "",
            Entrypoint = config.Entrypoint,
            OnBuild = config.OnBuild is { Count: > 0 } ? config.OnBuild : null,
            Labels = config.Labels is { Count: > 0 } ? config.Labels : null,
            StopSignal = string.IsNullOrEmpty(config.StopSignal) ? null : config.StopSignal,
            StopTimeout = config.StopTimeout,
            Shell = config.Shell is { Count: > 0 } ? config.Shell : null,
        };

    public static JsonElement ToElement(ContainerConfig config) =>
        JsonSerializer.SerializeToElement(ToImageConfig(config), ImageWriteJson.Default.ContainerConfig);

    private async Task<Image> RunAsync(StoredImage? parent, CancellationToken cancellation)
    {
        var (layer, size) = commit.Layer is { } write ? await Task.Run(() => Ingest(write, cancellation), cancellation) : (null, 0);
        var layers = (parent?.Manifest.Layers ?? []).ToList();
        var diffIds = (parent?.Document.DiffIds ?? []).ToList();
        if (layer is { } diffId)
        {
            layers.Add(
                new Descriptor
                {
                    MediaType = MediaTypes.OciLayer,
                    Digest = diffId.ToString(),
                    Size = store.Blobs.SizeOf(diffId),
                }
            );
            diffIds.Add(diffId);
            if (diffIds.Count > Manifest.MaxLayers)
            {
                throw EngineException.BadRequest($"max depth exceeded: an image may have at most {Manifest.MaxLayers} layers");
            }
        }

        var json = Document(parent, diffIds, layer is null).ToJson();
        if (json.Length > ImageConfigDocument.MaxSize)
        {
            throw EngineException.BadRequest($"the image's configuration exceeds the limit of {ImageConfigDocument.MaxSize} bytes");
        }

        var config = Write(json);

        // The layers of a pulled parent may have Docker's media types.
        var manifest = Write(
            new Manifest
            {
                SchemaVersion = 2,
                MediaType = MediaTypes.OciManifest,
                Config = new Descriptor
                {
                    MediaType = MediaTypes.OciConfig,
                    Digest = config.ToString(),
                    Size = store.Blobs.SizeOf(config),
                },
                Layers = layers,
            }
                .ToOci()
                .ToJson()
        );
        var image = StoredImage.Read(store.Blobs, manifest) with
        {
            Parent = parent?.Id,
            MadeHere = true,
            UsedByBuild = commit.IsStep ? store.TimeOfUse() : null,
        };

        // The steps of a build share the entries of their history, instead of each keeping a copy.
        image.Document.History = [.. parent?.Document.History ?? [], image.Document.History![^1]];
        store.Layers.Lease(image.Chain);
        try
        {
            if (layer is { } made && commit.LayerFolder is { } folder)
            {
                store.Layers.Adopt(image.Document.DiffIds.SkipLast(1).ToList(), made, folder, size);
            }

            await store.UnpackAsync(image, _ => Task.CompletedTask, _ => { }, cancellation);
            return store.Install(image, commit.Name is null ? [] : [commit.Name.WithDefaultTag()]);
        }
        finally
        {
            store.ReleaseLayers(image.Chain);
        }
    }

    /// <summary>Finds the parent image and leases its blobs. Retries if the image was removed or replaced in the meantime.</summary>
    private StoredImage FindAndLease(string id)
    {
        while (true)
        {
            var image = store.State.Find(id) ?? throw ImageStore.NoSuchImage(id);
            foreach (var blob in image.Blobs)
            {
                Lease(blob);
            }

            if (store.State.Images.GetValueOrDefault(image.Id)?.ManifestDigest == image.ManifestDigest)
            {
                return image;
            }
        }
    }

    private ImageConfigDocument Document(StoredImage? parent, List<Digest> diffIds, bool empty)
    {
        var now = time.GetUtcNow();
        return new ImageConfigDocument
        {
            Architecture = commit.Platform?.Architecture ?? parent?.Document.Architecture ?? ImagePull.Architecture,
            Variant = commit.Platform is { } platform ? NullIfEmpty(platform.Variant) : parent?.Document.Variant,
            Os = commit.Platform?.Os ?? parent?.Document.Os ?? ImagePull.Os,
            Created = now,
            Author = NullIfEmpty(commit.Author) ?? parent?.Document.Author,
            Comment = NullIfEmpty(commit.Comment),
            Config = ToElement(commit.Config),
            RootFs = new RootFsSection { Type = "layers", DiffIds = diffIds.ConvertAll(id => id.ToString()) },
            History =
            [
                .. parent?.Document.History ?? [],
                new HistorySection
                {
                    Created = now,
                    CreatedBy = commit.CreatedBy,
                    Author = NullIfEmpty(commit.Author),
                    Comment = NullIfEmpty(commit.Comment),
                    EmptyLayer = empty,
                },
            ],
        };
    }

    /// <summary>Writes the layer. Returns its digest, which is <c>null</c> if it is empty, and the size of its folder.</summary>
    private (Digest? Layer, long Size) Ingest(Action<Stream> write, CancellationToken cancellation)
    {
        using var ingest = store.Blobs.Begin(MaxLayerSize);
        using var writeBack = new WriteBack(commit.LayerFolder);
        using var stream = new IngestStream(ingest, store.Layers.CreateReserve("a layer"), cancellation) { Written = writeBack.Add };
        write(stream);
        var size = commit.LayerFolder is null ? 0 : TreeSize.OfContent(commit.LayerFolder);
        writeBack.Finish();
        return (stream.IsEmptyArchive ? null : ingest.Commit(digest => Lease(digest)), size);
    }

    /// <summary>Leases a blob before writing it, so that it cannot be pruned in between.</summary>
    private Digest Write(byte[] content)
    {
        Lease(Digest.Of(content));
        return store.Blobs.Write(content);
    }

    private Digest Lease(Digest blob)
    {
        store.Blobs.Lease([blob]);
        _blobs.Add(blob);
        return blob;
    }

    private static string? NullIfEmpty(string text) => text.Length == 0 ? null : text;
}
