using Swarm.Images.Images;
using Swarm.Registry;
using Swarm.Rpc.Clients;

namespace Swarm.Daemon.Images;

/// <summary>Finds images on other nodes while this node is a member of a cluster.</summary>
internal sealed class ImagePeers : IImagePeers
{
    private volatile Cluster? _cluster;

    internal void Join(ImageSources sources, Func<bool> areShared) => _cluster = new Cluster(sources, areShared);

    internal void Leave() => _cluster = null;

    public bool AreShared() => _cluster?.AreShared() == true;

    public IAsyncEnumerable<HttpClient> ConnectAsync(Digest digest, CancellationToken cancellation) =>
        _cluster?.Sources.ConnectAsync(digest.ToString(), cancellation) ?? AsyncEnumerable.Empty<HttpClient>();

    public async Task<SharedImage?> FindOnManagersAsync(string tag, CancellationToken cancellation)
    {
        if (_cluster is not { } cluster || await cluster.Sources.FindTagAsync(tag, cancellation) is not { Reference.Length: > 0 } found)
        {
            return null;
        }

        return new SharedImage(found.Reference, found.IsFromRegistry, found.Created, found.Os, found.Architecture);
    }

    private sealed record Cluster(ImageSources Sources, Func<bool> AreShared);
}
