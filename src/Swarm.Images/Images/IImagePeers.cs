using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>The images of the other nodes. Outside a cluster, there are none.</summary>
public interface IImagePeers
{
    /// <inheritdoc cref="RegistryQueries.IsShared"/>
    bool AreShared();

    /// <inheritdoc cref="ImageStore.OtherNodes"/>
    IAsyncEnumerable<HttpClient> ConnectAsync(Digest digest, CancellationToken cancellation);

    /// <inheritdoc cref="ImageStore.FindOnManagers"/>
    Task<SharedImage?> FindOnManagersAsync(string tag, CancellationToken cancellation);
}
