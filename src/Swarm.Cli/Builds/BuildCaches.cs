using Swarm.BuildKit.Client;
using Swarm.BuildKit.Exports;
using Swarm.BuildKit.Protocol;

namespace Swarm.Cli.Builds;

/// <summary>Reads --cache-from and --cache-to, and keeps the index of local caches.</summary>
internal sealed class BuildCaches
{
    private const string DefaultTag = "latest";

    /// <summary>Tags to write after the build, with their folders.</summary>
    private readonly List<(string Folder, string Tag)> _tags = [];

    private readonly List<string> _sources = [];

    public CacheOptions Options { get; } = new();

    /// <summary>Folders that the engine may read.</summary>
    public IReadOnlyList<string> Sources => _sources;

    /// <summary>Folders that the engine may write.</summary>
    public IReadOnlyList<string> Targets => [.. _tags.Select(target => target.Folder)];

    /// <param name="warnings">Receives a line for each cache that is skipped.</param>
    /// <exception cref="CommandException">A cache lacks a field.</exception>
    public static BuildCaches Parse(BuildFlags flags, TextWriter warnings)
    {
        var caches = new BuildCaches();
        foreach (var source in flags.CacheFrom.Value.SelectMany(Entries))
        {
            if (source.Type != "local" || caches.TryResolve(source, warnings))
            {
                caches.Options.Imports.Add(source);
            }
        }

        foreach (var target in flags.CacheTo.Value.SelectMany(Entries))
        {
            // Like buildx, which skips the services that a builder does not offer.
            if (target.Type is "gha" or "s3" or "azblob")
            {
                warnings.WriteLine($"WARNING: the cache is not exported to {target.Type}: use inline, registry or local");
                continue;
            }

            if (target.Type == "local")
            {
                caches._tags.Add((Required(target, "dest"), target.Attrs.GetValueOrDefault("tag", DefaultTag)));
            }

            caches.Options.Exports.Add(target);
        }

        return caches;
    }

    /// <summary>Tags the cache that the engine has written to the folders.</summary>
    /// <param name="result">The exporter's response.</param>
    /// <exception cref="CommandException">The index of a folder cannot be updated.</exception>
    public void Finish(IReadOnlyDictionary<string, string> result)
    {
        foreach (var (folder, tag) in result.ContainsKey(CacheExports.ManifestKey) ? _tags : [])
        {
            try
            {
                new LayoutFolder(folder).Tag(result[CacheExports.ManifestKey], tag);
            }
            catch (Exception e) when (e is InvalidDataException or IOException or UnauthorizedAccessException)
            {
                throw new CommandException($"cannot update the index of the cache {folder}: {e.Message}");
            }
        }
    }

    /// <summary>Parses type=TYPE,NAME=VALUE, or references to a registry that are separated by commas.</summary>
    private static IEnumerable<CacheEntry> Entries(string text)
    {
        if (!text.Contains('=', StringComparison.Ordinal))
        {
            return text.Split(',', StringSplitOptions.RemoveEmptyEntries)
                .Select(name => new CacheEntry { Type = "registry", Attrs = { ["ref"] = name } });
        }

        var fields = FlagFields.Parse(text);
        return fields.Remove("type", out var type)
            ? [new CacheEntry { Type = type, Attrs = { fields } }]
            : throw new CommandException("type is required for a cache");
    }

    private static string Required(CacheEntry cache, string name) =>
        cache.Attrs.GetValueOrDefault(name) is { Length: > 0 } value
            ? value
            : throw new CommandException($"{name} is required for a {cache.Type} cache");

    /// <summary>Finds the digest of a local cache. Returns <c>false</c> if there is none, as before the first build.</summary>
    private bool TryResolve(CacheEntry source, TextWriter warnings)
    {
        var (folder, tag) = (Required(source, "src"), source.Attrs.GetValueOrDefault("tag", DefaultTag));
        var reason = $"it has no tag {tag}";
        try
        {
            if ((source.Attrs.GetValueOrDefault("digest") ?? new LayoutFolder(folder).Find(tag)) is { } digest)
            {
                source.Attrs["digest"] = digest;
                _sources.Add(folder);
                return true;
            }
        }
        catch (Exception e) when (e is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            reason = e.Message;
        }

        warnings.WriteLine($"WARNING: the cache {folder} is skipped: {reason}");
        return false;
    }
}
