using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>Lists the tags of a repository for `docker pull --all-tags`.</summary>
internal static class RemoteTags
{
    /// <summary>Asks the mirrors first, then the registry itself. Only errors of the registry are reported.</summary>
    /// <exception cref="EngineException">Status and text are those of Docker.</exception>
    public static async Task<IReadOnlyList<string>> ListAsync(
        ImageStore store,
        ImageReference repository,
        string? auth,
        CancellationToken cancellation
    )
    {
        var sources = store.Registry.Sources(repository.Host, repository.Path, RegistryAuth.Parse(auth)).ToList();
        foreach (var mirror in sources.SkipLast(1))
        {
            try
            {
                if (await ListAsync(mirror, cancellation) is { Count: > 0 } tags)
                {
                    return tags;
                }
            }
            catch (RegistryException e)
            {
                store.MirrorFailed(e, repository.FamiliarName);
            }
        }

        try
        {
            return await ListAsync(sources[^1], cancellation) is { Count: > 0 } tags
                ? tags
                : throw EngineException.NotFound($"repository {repository.FamiliarName} not found: it has no tags");
        }
        catch (RegistryException e)
        {
            throw PullErrors.Explain(e, repository, auth);
        }
    }

    private static async Task<IReadOnlyList<string>> ListAsync(RegistryRepository source, CancellationToken cancellation)
    {
        await source.PingAsync(cancellation);
        return await source.ListTagsAsync(cancellation);
    }
}
