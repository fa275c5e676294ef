using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>Registry information about an image reference: GET /distribution/{name}/json.</summary>
/// <param name="Size">Size of the manifest in bytes.</param>
public sealed record DistributionInspection(string MediaType, string Digest, long Size, IReadOnlyList<ImagePlatform> Platforms)
{
    /// <summary>Limits the connection and the first response, because the creation of a service waits for them.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    internal static async Task<DistributionInspection> GetAsync(
        RegistryClient registry,
        ImageReference reference,
        string? auth,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        var sources = registry.Sources(reference.Host, reference.Path, RegistryAuth.Parse(auth)).ToList();
        for (var i = 0; ; i++)
        {
            try
            {
                return await GetAsync(sources[i].ForLookups(), reference, time, cancellation);
            }
            catch (EngineException) when (i < sources.Count - 1)
            {
                // A mirror failed, and the next source has the same content.
            }
        }
    }

    private static async Task<DistributionInspection> GetAsync(
        RegistryRepository repository,
        ImageReference reference,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        using var late = new CancellationTokenSource(Timeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        try
        {
            await repository.PingAsync(both.Token);
            var fetched = await repository.GetManifestAsync(reference.Digest?.ToString() ?? reference.Tag!, both.Token);
            return new DistributionInspection(
                fetched.MediaType.Length > 0 ? fetched.MediaType : fetched.Manifest.MediaType,
                fetched.Digest.ToString(),
                fetched.Content.Length,
                fetched.Manifest.IsIndex ? PlatformsOf(fetched.Manifest) : [await PlatformAsync(repository, fetched.Manifest, both.Token)]
            );
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new EngineException(500, $"registry {reference.Host} did not respond within {Timeout.TotalSeconds} seconds");
        }
        catch (RegistryException e)
        {
            throw new EngineException(
                e.Fault switch
                {
                    RegistryFault.Unauthorized => 401,
                    RegistryFault.Denied => 403,
                    RegistryFault.ManifestUnknown or RegistryFault.NameUnknown => 404,
                    _ => 500,
                },
                e.Message,
                e
            );
        }
    }

    private static List<ImagePlatform> PlatformsOf(Manifest index) =>
        [
            .. (index.Manifests ?? [])
                .Where(entry => entry.Platform is not null)
                .Select(entry => new ImagePlatform(entry.Platform!.Os, entry.Platform.Architecture, entry.Platform.Variant ?? "")),
        ];

    private static async Task<ImagePlatform> PlatformAsync(RegistryRepository repository, Manifest manifest, CancellationToken cancellation)
    {
        var content = await repository.GetSmallBlobAsync(manifest.Config!, ImageConfigDocument.MaxSize, cancellation);
        try
        {
            var document = ImageConfigDocument.Parse(content);
            return new ImagePlatform(document.Os ?? ImagePull.Os, document.Architecture ?? "", document.Variant ?? "");
        }
        catch (InvalidDataException e)
        {
            throw new RegistryException(RegistryFault.Invalid, e.Message, e);
        }
    }
}
