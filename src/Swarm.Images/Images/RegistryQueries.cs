using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>A result of `docker search`.</summary>
public sealed record FoundRepository(string Name, string Description, int Stars, bool IsOfficial);

/// <summary>Asks registries about images and credentials. Changes nothing on this node.</summary>
public sealed class RegistryQueries(ImageStore images, RegistryClient registry, TimeProvider time)
{
    /// <summary>Does not contact registries about images that exist locally.</summary>
    public bool PrefersOffline { get; set; }

    /// <summary>
    /// Returns whether this node is a manager. Other nodes then load its images, so that services can use the digest of an image
    /// that no registry has.
    /// </summary>
    public Func<bool> IsShared { get; set; } = static () => false;

    /// <summary>
    /// Queries the registry for a reference. Local images with a Docker Hub name that were built, loaded or tagged here are
    /// described without a query, if <see cref="IsShared"/>.
    /// </summary>
    /// <exception cref="EngineException">
    /// 404: the image does not exist, or it is such a local image and not shared.
    /// </exception>
    public Task<DistributionInspection> InspectAsync(ImageReference reference, string? registryAuth, CancellationToken cancellation)
    {
        var tagged = reference.WithDefaultTag();
        if (PrefersOffline && images.Find(tagged.Familiar) is not null)
        {
            throw EngineException.NotFound(
                $"{tagged.Familiar} exists on this node and DOCKER_SERVICE_PREFER_OFFLINE_IMAGE is set: the registry is not contacted"
            );
        }

        return
            tagged is { Host: RegistryClient.DockerHub, HasDigest: false }
            && images.Sharing.Find(tagged.Familiar) is { IsFromRegistry: false } local
            ? Task.FromResult(Describe(local, tagged))
            : DistributionInspection.GetAsync(registry, tagged, registryAuth, time, cancellation);
    }

    /// <summary>Returns the digest that the registry has for a tag, whatever images this node has.</summary>
    /// <exception cref="EngineException">401: invalid credentials. 500: the tag is unknown, or the registry is unreachable.</exception>
    public async Task<string> ResolveAsync(ImageReference reference, string? registryAuth, CancellationToken cancellation)
    {
        try
        {
            var repository = registry.Repository(reference.Host, reference.Path, RegistryAuth.Parse(registryAuth)).ForLookups();
            await repository.PingAsync(cancellation);
            return (await repository.ResolveAsync(reference.Tag ?? "latest", cancellation)).ToString();
        }
        catch (RegistryException e)
        {
            throw Translate(e);
        }
    }

    private DistributionInspection Describe(SharedImage image, ImageReference reference)
    {
        var digest = image.Reference[(image.Reference.IndexOf('@', StringComparison.Ordinal) + 1)..];
        var manifest = IsShared() ? images.Sharing.ReadManifest(digest) : null;
        return manifest is not null
            ? new DistributionInspection(
                manifest.MediaType,
                digest,
                manifest.Content.Length,
                [new ImagePlatform(image.Os, image.Architecture, "")]
            )
            : throw EngineException.NotFound(
                $"{reference.Familiar} exists on this node and was not pulled from a registry: the registry is not contacted"
            );
    }

    /// <summary>
    /// Verifies credentials: `docker login`. Returns an identity token to store instead of the password, or an empty
    /// string.
    /// </summary>
    /// <exception cref="EngineException">401: invalid credentials. 500: the registry is unreachable.</exception>
    public async Task<string> LogInAsync(
        string serverAddress,
        string user,
        string password,
        string identityToken,
        CancellationToken cancellation
    )
    {
        var credentials = new RegistryCredentials
        {
            User = user,
            Password = password,
            IdentityToken = identityToken,
        };
        try
        {
            return await registry.LogInAsync(RegistryHost.Of(serverAddress), credentials, cancellation);
        }
        catch (RegistryException e)
        {
            throw Translate(e);
        }
    }

    /// <summary>Searches Docker Hub, or the registry that the term starts with: `docker search`.</summary>
    /// <exception cref="EngineException">400: the term is invalid. 401: invalid credentials. 500: the registry is unreachable.</exception>
    public async Task<IReadOnlyList<FoundRepository>> SearchAsync(
        string term,
        int limit,
        string registryAuth,
        CancellationToken cancellation
    )
    {
        if (term.Length == 0 || term.Contains("://", StringComparison.Ordinal))
        {
            throw EngineException.BadRequest($"invalid search term \"{term}\": use TERM or HOST/TERM");
        }

        var (host, name) =
            term.Split('/', 2) is [var first, var rest] && (first.AsSpan().ContainsAny(".:") || first == "localhost")
                ? (RegistryHost.Of(first), rest)
                : (RegistryClient.DockerHub, term);

        // Docker Hub lists its official images without their prefix.
        const string official = "library/";
        name = host == RegistryClient.DockerHub && name.StartsWith(official, StringComparison.Ordinal) ? name[official.Length..] : name;
        try
        {
            var found = await registry.SearchAsync(host, name, limit, RegistryAuth.Parse(registryAuth), cancellation);
            return [.. found.Select(one => new FoundRepository(one.Name, one.Description ?? "", one.Stars, one.IsOfficial))];
        }
        catch (RegistryException e)
        {
            throw Translate(e);
        }
    }

    private static EngineException Translate(RegistryException e) =>
        new(
            e.Fault switch
            {
                RegistryFault.Unauthorized or RegistryFault.Denied => 401,
                RegistryFault.BadName => 400,
                _ => 500,
            },
            e.Message,
            e
        );
}
