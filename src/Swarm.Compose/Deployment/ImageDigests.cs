using Swarm.Api.Client;
using Swarm.Api.Wire;

namespace Swarm.Compose.Deployment;

/// <summary>Adds the digest that a tag has in its registry now to services, so that all nodes run the same image, as in Docker.</summary>
/// <param name="warn">Receives a warning for each image whose registry does not answer.</param>
public sealed class ImageDigests(EngineClient client, Action<string> warn)
{
    private readonly HashSet<string> _unresolved = new(StringComparer.Ordinal);

    /// <summary>Leaves the images alone to which the managers add the digest themselves.</summary>
    /// <param name="auth">An X-Registry-Auth value, or <c>null</c> for anonymous access.</param>
    public async Task<ServiceSpec> AddAsync(ServiceSpec spec, string? auth, CancellationToken cancellation)
    {
        var image = spec.TaskTemplate!.ContainerSpec!.Image!;
        if (image.Length == 0 || image.Contains('@', StringComparison.Ordinal) || await client.IsClusterImageAsync(image, cancellation))
        {
            return spec;
        }

        try
        {
            var remote = await client.RemoteImageAsync(image, auth, cancellation);
            var hasTag = image.LastIndexOf(':') > image.LastIndexOf('/');
            return With(spec, $"{(hasTag ? image : image + ":latest")}@{remote.Digest}", remote.Platforms);
        }
        catch (EngineClientException e)
        {
            if (_unresolved.Add(image))
            {
                warn(
                    $"image {image} could not be accessed on a registry to record its digest ({e.Message}). Each node will "
                        + $"access {image} independently, possibly leading to different nodes running different versions of the image."
                );
            }

            return spec;
        }
    }

    /// <param name="platforms">Platforms of the image, used unless the spec has one.</param>
    internal static ServiceSpec With(ServiceSpec spec, string image, IReadOnlyList<Platform>? platforms) =>
        spec with
        {
            TaskTemplate = spec.TaskTemplate! with
            {
                ContainerSpec = spec.TaskTemplate.ContainerSpec! with { Image = image },
                Placement =
                    spec.TaskTemplate.Placement?.Platforms is not null || platforms is null or []
                        ? spec.TaskTemplate.Placement
                        : (spec.TaskTemplate.Placement ?? new Placement()) with
                        {
                            Platforms = platforms,
                        },
            },
        };
}
