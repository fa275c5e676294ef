using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>Chooses the entries of an OCI layout's index.json that are loaded.</summary>
internal static class LayoutEntries
{
    /// <summary>BuildKit gives this platform to attestations, so that no client takes them for images.</summary>
    private const string Unknown = "unknown";

    /// <summary>Omits attestations. If images for several platforms have the same name, returns only the one that fits best.</summary>
    /// <param name="wanted"><c>null</c> for this host's platform.</param>
    /// <param name="nameOf">Returns the name of an entry; <c>null</c> if it has none.</param>
    /// <exception cref="EngineException">404: none of the images with a name fits.</exception>
    public static List<Descriptor> Of(Manifest index, ImagePlatform? wanted, Func<Descriptor, string?> nameOf) =>
        [
            .. (index.Manifests ?? [])
                .Where(entry => entry.Platform?.Os != Unknown && entry.Annotations?.ContainsKey("vnd.docker.reference.type") != true)
                .GroupBy(entry => entry.Platform is null ? null : nameOf(entry))
                .SelectMany(named =>
                    named.Key is null || named.Count() == 1
                        ? named.ToList()
                        :
                        [
                            (wanted ?? ImagePlatform.Processor).Choose(index with { Manifests = [.. named] })
                                ?? throw EngineException.NotFound(
                                    $"no matching manifest for {wanted ?? ImagePlatform.Own} in the archive: not found"
                                ),
                        ]
                ),
        ];
}
