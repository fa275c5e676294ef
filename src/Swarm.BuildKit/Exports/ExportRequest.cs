using Swarm.BuildKit.Builds;
using Swarm.BuildKit.Protocol;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.BuildKit.Exports;

/// <summary>The outputs and cache exports of a build. They are read before it starts, so that a mistake costs no time.</summary>
internal sealed record ExportRequest(IReadOnlyList<OutputRequest> Outputs, IReadOnlyList<CacheRequest> Caches)
{
    /// <exception cref="EngineException">400: an attribute is invalid. 501: a type is not supported.</exception>
    public static ExportRequest Read(SolveRequest request) =>
        new([.. Exporters(request).Select(OutputRequest.Read)], [.. (request.Cache?.Exports ?? []).Select(CacheRequest.Read)]);

    /// <summary>
    /// Returns the requested outputs. Clients before BuildKit 0.13 request a single one, in fields of its own. Later clients
    /// repeat their first output there.
    /// </summary>
    public static List<Exporter> Exporters(SolveRequest request) =>
        request is { Exporters.Count: 0, ExporterDeprecated.Length: > 0 }
            ? [new Exporter { Type = request.ExporterDeprecated, Attrs = { request.ExporterAttrsDeprecated } }]
            : [.. request.Exporters];

    /// <summary>Reads a boolean in Go's notation. An empty value is true. Returns <c>null</c> if the attribute is missing.</summary>
    /// <exception cref="EngineException">400: the value is not a boolean.</exception>
    public static bool? Switch(IReadOnlyDictionary<string, string> attributes, string name) =>
        attributes.GetValueOrDefault(name)?.ToLowerInvariant() switch
        {
            null => null,
            "" or "1" or "t" or "true" => true,
            "0" or "f" or "false" => false,
            var value => throw EngineException.BadRequest($"invalid value \"{value}\" for {name}: use true or false"),
        };
}

/// <summary>One `--output`.</summary>
/// <param name="Number">Position in the request, by which the client knows where the files go.</param>
/// <param name="Type">moby, image, oci, docker, local or tar.</param>
public sealed record OutputRequest(int Number, string Type, OutputAnnotations Annotations)
{
    /// <summary>The names as the client wrote them, separated by commas.</summary>
    public required string NameText { get; init; }

    /// <summary>The names, each with a tag. With push-by-digest, they have none.</summary>
    public required IReadOnlyList<ImageReference> Names { get; init; }

    public bool Pushes { get; init; }

    /// <summary>Whether oci and docker write a folder instead of an archive.</summary>
    public bool IsFolder { get; init; }

    public bool IsUncompressed { get; init; }

    /// <summary>Whether local and tar have a folder for each platform; <c>null</c> for only if there are several.</summary>
    public bool? SplitsPlatforms { get; init; }

    /// <summary>Overrides <see cref="BuildOutcome.SourceDate"/>.</summary>
    public DateTimeOffset? OwnSourceDate { get; init; }

    /// <summary>Whether the source date also applies to the files in an image.</summary>
    public bool RewritesLayers { get; init; }

    public static OutputRequest Read(Exporter output, int number)
    {
        if (output.Type is not ("moby" or "image" or "oci" or "docker" or "local" or "tar"))
        {
            throw EngineException.NotImplemented($"unsupported output type \"{output.Type}\": use image, oci, docker, local or tar");
        }

        var text = output.Attrs.GetValueOrDefault("name", "");
        var names = text.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(ImageReference.Parse).ToList();
        var pushes = ExportRequest.Switch(output.Attrs, "push") ?? false;
        var byDigest = pushes && ExportRequest.Switch(output.Attrs, "push-by-digest") == true;
        var refusal =
            pushes && names.Count == 0 ? "tag is needed when pushing to registry"
            : names.Exists(name => name.HasDigest) ? "refusing to create a tag with a digest reference"
            : byDigest && names.Find(name => name.Tag is not null) is { } tagged ? $"cannot push {tagged.Familiar} by digest: it has a tag"
            : null;
        return refusal is not null
            ? throw EngineException.BadRequest(refusal)
            : new OutputRequest(number, output.Type, OutputAnnotations.Read(output.Attrs))
            {
                NameText = text,
                Names = [.. names.Select(name => byDigest ? name : name.WithDefaultTag()).Distinct()],
                Pushes = pushes,
                IsFolder = output.Type is "oci" or "docker" && ExportRequest.Switch(output.Attrs, "tar") == false,
                IsUncompressed = output.Attrs.GetValueOrDefault("compression") == "uncompressed",
                SplitsPlatforms = ExportRequest.Switch(output.Attrs, "platform-split"),
                OwnSourceDate = SourceDate.Read(output.Attrs, SourceDate.Attribute),
                RewritesLayers = ExportRequest.Switch(output.Attrs, "rewrite-timestamp") ?? false,
            };
    }
}

/// <summary>One `--cache-to`.</summary>
/// <param name="Type">inline, registry or local.</param>
/// <param name="Target">The reference in a registry, or the client's folder.</param>
/// <param name="HasAllStages">Whether the mode is max. The mode min exports only the steps of the resulting images.</param>
public sealed record CacheRequest(string Type, string Target, bool HasAllStages, bool IgnoresErrors)
{
    public static CacheRequest Read(CacheEntry cache)
    {
        var target = cache.Type switch
        {
            "inline" => "",
            "registry" => Required("ref"),
            "local" => Required("dest"),
            _ => throw EngineException.NotImplemented($"unsupported cache type \"{cache.Type}\": use inline, registry or local"),
        };
        if (cache.Type == "registry" && ImageReference.Parse(target).HasDigest)
        {
            throw EngineException.BadRequest($"cannot export the cache to {target}: the reference has a digest");
        }

        var mode = cache.Attrs.GetValueOrDefault("mode", "min");
        return mode is "min" or "max"
            ? new CacheRequest(cache.Type, target, mode == "max", ExportRequest.Switch(cache.Attrs, "ignore-error") ?? false)
            : throw EngineException.BadRequest($"invalid cache mode \"{mode}\": use min or max");

        string Required(string name) =>
            cache.Attrs.GetValueOrDefault(name) is { Length: > 0 } value
                ? value
                : throw EngineException.BadRequest($"{cache.Type} cache exporter requires {name}");
    }
}
