using System.Collections.Immutable;
using Swarm.Manager.Labels;
using Swarm.Manager.Operations.Images;
using Swarm.Model;

namespace Swarm.Manager.Features.Updates;

/// <summary>The image that a tag means now.</summary>
/// <param name="Image">The tag with a digest.</param>
/// <param name="Platforms">The platforms of an image that only managers have; <c>null</c> for that of a registry.</param>
internal sealed record FoundTag(string Image, ImmutableArray<Platform>? Platforms = null);

/// <summary>Finds the image of a tag: in the cluster's registry, among the managers' own images, or in an outside registry.</summary>
internal sealed class TagLookup(ClusterImages images, IOutsideRegistries registries, TimeProvider time)
{
    /// <summary>Time for a registry to answer, including its token service and retries.</summary>
    internal static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    /// <param name="auth">Credentials for an outside registry, or empty.</param>
    /// <exception cref="TagLookupException">The tag was not found.</exception>
    internal async Task<FoundTag> FindAsync(Service service, string auth, CancellationToken cancellation)
    {
        var image = service.Spec.Task.Container.Image;
        var tag = UpdateSettings.TagOf(image);
        var meaning = await images.ResolveAsync(tag, cancellation);
        if (meaning.Source == TagSource.Registry)
        {
            return new FoundTag(meaning.Image);
        }

        var wasOwn = service.ImageUpdates?.ManagerTag == tag;
        if (meaning.IsOfCluster)
        {
            if (await images.ObstacleAsync(meaning, image, cancellation) is { } obstacle)
            {
                throw new TagLookupException(obstacle);
            }

            // An older image without a record is a forgotten one.
            var found = $"{tag}@{meaning.Image.Split('@')[^1]}";
            if (found == image || !await images.IsOlderAsync(meaning, image, cancellation))
            {
                return new FoundTag(found, [meaning.Platform!]);
            }

            if (wasOwn)
            {
                throw new TagLookupException($"the image {tag} on the managers is older than the one in use");
            }
        }

        // A name without a host would be looked up on Docker Hub, where it may belong to a stranger.
        if (wasOwn && !ImageTags.NamesRegistry(tag))
        {
            throw new TagLookupException($"no manager that responds has its own image {tag} any more");
        }

        return new FoundTag(await AskRegistryAsync(tag, auth, cancellation));
    }

    /// <summary>Returns the tag with the digest that its registry has.</summary>
    /// <exception cref="TagLookupException">The tag was not found.</exception>
    internal async Task<string> AskRegistryAsync(string tag, string auth, CancellationToken cancellation)
    {
        using var late = new CancellationTokenSource(Timeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        try
        {
            return $"{tag}@{await registries.DigestOfAsync(tag, auth, both.Token)}";
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new TagLookupException($"the registry of {tag} did not respond within {Timeout.TotalSeconds} seconds");
        }
    }
}
