using System.Threading.RateLimiting;
using Swarm.Images.Images;
using Swarm.Registry;
using Swarm.RegistryServer.Content;
using Swarm.Rpc.Images;
using Swarm.Rpc.Work;
using Swarm.Security.Certificates;

namespace Swarm.Daemon.Images;

/// <summary>Provides this node's images to the cluster.</summary>
internal sealed class NodeImages : IImageContent
{
    private const string BlobType = "application/octet-stream";

    private readonly ImageSharing _images;
    private readonly RegistryClient _client;
    private readonly RateLimiter? _limiter;

    /// <param name="limiter">Limits the number of bytes that this node sends.</param>
    internal NodeImages(ImageStore images, ImagePeers peers, RegistryClient client, RegistryStorage registry, RateLimiter? limiter)
    {
        _limiter = limiter;
        _images = images.Sharing;
        _client = client;
        Registry = registry;
        Queries = images.Registries;
        Peers = peers;
        Own = new(images);
    }

    internal OwnImages Own { get; }

    internal ImagePeers Peers { get; }

    /// <summary>The part of the cluster's registry that this node stores while it is a manager.</summary>
    internal RegistryStorage Registry { get; }

    internal RegistryQueries Queries { get; }

    /// <summary>
    /// Lets this node pull from the cluster's registry, whose certificate the cluster's root CA signs. <c>null</c> when
    /// the node leaves the cluster.
    /// </summary>
    internal void Trust(TrustRoots? roots) => _client.AdditionalRoots = [.. roots?.Roots.Select(root => root.Certificate) ?? []];

    /// <summary>Finds an image of this node by name. Returns an empty response if there is none.</summary>
    internal FindImageResponse Find(string reference) => Own.Find(reference);

    /// <inheritdoc cref="ImageSharing.IsOwn"/>
    internal bool IsOwn(string image) => _images.IsOwn(image);

    public async ValueTask<ImageContent?> OpenManifestAsync(string digest, CancellationToken cancellation)
    {
        if (_images.ReadManifest(digest) is { } own)
        {
            return ContentOf(own);
        }

        await Registry.TryFetchAsync(digest, cancellation);
        return Registry.TryReadManifest(digest) is { } stored && Registry.MayShare(stored) ? ContentOf(stored) : null;
    }

    public async ValueTask<ImageContent?> OpenBlobAsync(string digest, CancellationToken cancellation)
    {
        if (OpenStored(digest) is { } stored)
        {
            return stored;
        }

        await Registry.TryFetchAsync(digest, cancellation);
        return OpenStored(digest);
    }

    public ImageContent? OpenStored(string digest) =>
        (_images.OpenBlob(digest) ?? Registry.TryOpen(digest)) is { } content
            ? new ImageContent(_limiter is null ? content : new RateLimitedStream(content, _limiter), BlobType)
            : null;

    private static ImageContent ContentOf(FetchedManifest manifest) =>
        new(new MemoryStream(manifest.Content, writable: false), manifest.MediaType, manifest.Manifest.LayersSize);
}
