using Microsoft.Extensions.Logging;
using Swarm.Images.Events;
using Swarm.Images.Layers;
using Swarm.Images.UserNamespaces;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>The image and root file system stores of a node, opened in the order that crash recovery requires.</summary>
public sealed record LocalImages(BlobStore Blobs, LayerStore Layers, RootfsStore Rootfs, ImageStore Images)
{
    /// <param name="dataRoot">
    /// Data directory of the engine; created if it does not exist. Only one process may use it. The file system must
    /// support extended attributes and must not be overlayfs.
    /// </param>
    /// <param name="ids">Maps users of images to host ids; <c>null</c> for identical ids.</param>
    public static Task<LocalImages> OpenAsync(
        string dataRoot,
        RegistryClient registry,
        TimeProvider time,
        ILoggerFactory loggers,
        IdMap? ids = null
    ) => OpenAsync(dataRoot, registry, time, loggers, ids, options: null);

    /// <summary>Opens the stores of a daemon, which publish events and load images from other nodes.</summary>
    public static Task<LocalImages> OpenAsync(
        LocalImagesOptions options,
        RegistryClient registry,
        TimeProvider time,
        ILoggerFactory loggers
    ) => OpenAsync(options.DataRoot, registry, time, loggers, options.Ids, options);

    private static async Task<LocalImages> OpenAsync(
        string dataRoot,
        RegistryClient registry,
        TimeProvider time,
        ILoggerFactory loggers,
        IdMap? ids,
        LocalImagesOptions? options
    )
    {
        var blobs = new BlobStore(Path.Combine(dataRoot, "blobs"));
        var shared = ids?.IsNone != false ? Environment.GetEnvironmentVariable(SharedLayers.Variable) : null;
        var layers = new LayerStore(Path.Combine(dataRoot, "layers"), ids)
        {
            Shared = string.IsNullOrEmpty(shared) ? null : new SharedLayers(shared, time),
        };

        // Open this before the images: it leases the layers of existing containers, which the image store would
        // otherwise delete.
        var rootfs = new RootfsStore(Path.Combine(dataRoot, "rootfs"), layers);
        var logger = loggers.CreateLogger<ImageStore>();
        var images = await ImageStore.OpenAsync(Path.Combine(dataRoot, "images"), blobs, layers, registry, time, logger, options);
        return new LocalImages(blobs, layers, rootfs, images);
    }
}

/// <param name="PrefersOffline">Whether an image that exists here is used without asking its registry.</param>
public sealed record LocalImagesOptions(string DataRoot, IdMap Ids, EventBus Events, IImagePeers Peers, bool PrefersOffline);
