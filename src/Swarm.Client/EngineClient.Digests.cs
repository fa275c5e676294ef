using System.Net;
using Swarm.Api.Images;
using Swarm.Api.Wire;

namespace Swarm.Api.Client;

/// <summary>Finds the digest that a tag means.</summary>
public sealed partial class EngineClient
{
    /// <summary>Resolves the image in its registry.</summary>
    /// <param name="registryAuth">An X-Registry-Auth value, or <c>null</c> for anonymous access.</param>
    /// <exception cref="EngineClientException">The image could not be resolved.</exception>
    public async Task<RemoteImage> RemoteImageAsync(string image, string? registryAuth, CancellationToken cancellation)
    {
        var path = $"/distribution/{ApiPath.Segments(image)}/json";
        var found = await CallAsync(HttpMethod.Get, path, null, ClientJson.Of<DistributionResponse>(), cancellation, registryAuth);
        return new RemoteImage(
            found.Descriptor.Digest,
            [.. (found.Platforms ?? []).Select(platform => new Platform { Architecture = platform.Architecture, OS = platform.Os })]
        );
    }

    /// <summary>
    /// Returns whether the managers add the digest to this tag themselves, because the image was built, loaded or tagged on one
    /// of them, or is in the cluster's registry. Another registry must not be asked for such a tag.
    /// </summary>
    public async Task<bool> IsClusterImageAsync(string image, CancellationToken cancellation)
    {
        try
        {
            await PerformAsync(HttpMethod.Get, "/swarm/image" + new QueryString().Add("name", image), null, cancellation);
            return true;
        }
        catch (EngineClientException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.Forbidden)
        {
            // Other engines lack the route, and an authorization plugin may not know it.
            return false;
        }
    }

    /// <summary>Lets the managers keep a build until a deployment names it. Returns <c>null</c> if the engine lacks the route.</summary>
    /// <param name="id">What the build has reported.</param>
    public async Task<HeldImage?> TryHoldImageAsync(string tag, string id, CancellationToken cancellation)
    {
        try
        {
            var path = "/swarm/image/hold" + new QueryString().Add("name", tag).Add("id", id);
            return await CallAsync(HttpMethod.Post, path, null, HeldImageJson.Default.HeldImage, cancellation);
        }
        catch (EngineClientException e) when (e.Status is HttpStatusCode.NotFound)
        {
            return null;
        }
    }
}

/// <param name="Digest">Digest of the manifest, or of the manifest list.</param>
public sealed record RemoteImage(string Digest, IReadOnlyList<Platform> Platforms);
