using System.Collections.Immutable;
using System.Text.Json;
using System.Text.RegularExpressions;
using Swarm.Model;
using Swarm.Registry;
using Swarm.RegistryServer.Http;

namespace Swarm.RegistryServer.Content;

/// <param name="Images">The digests of an index that clients may take for manifests. An index of a build cache also lists layers.</param>
/// <param name="Parts">What the manifest says about its references.</param>
public sealed record ReadManifest(RegistryManifest Record, IReadOnlyList<string> Images, IReadOnlyList<ContentDescriptor> Parts);

/// <summary>Validates a pushed manifest and derives its record.</summary>
public static partial class ManifestReader
{
    /// <summary>A push may renew all references in one transaction, and each manifest of an index has two records.</summary>
    private const int MaxLayers = 500,
        MaxManifests = 250;

    /// <summary>A node pulls no manifest with more.</summary>
    private const int MaxValues = 100_000;

    /// <summary>Also refuses what no node could pull. <see cref="Read"/> accepts that, because a backup may have it.</summary>
    internal static ReadManifest ReadPushed(string repository, byte[] content, string mediaType)
    {
        try
        {
            JsonLimit.Check(content, MaxValues);
        }
        catch (JsonException e)
        {
            throw RegistryError.ManifestInvalid(e.Message);
        }

        return Read(repository, content, mediaType);
    }

    /// <param name="mediaType">The request's Content-Type.</param>
    /// <exception cref="RegistryError">400: the manifest is malformed or not supported.</exception>
    public static ReadManifest Read(string repository, byte[] content, string mediaType)
    {
        var document = Parse(content);
        if (document.SchemaVersion != 2)
        {
            throw RegistryError.ManifestInvalid($"schema version {document.SchemaVersion} is not supported");
        }

        var type = document.MediaType is { Length: > 0 } own ? own : mediaType;
        if (type.Length > 0 && !IsMediaType(type))
        {
            throw RegistryError.ManifestInvalid("its media type must be one of JSON, such as " + MediaTypes.OciManifest);
        }

        if (mediaType.Length > 0 && type != mediaType)
        {
            throw RegistryError.ManifestInvalid($"its media type is {type}, but the Content-Type is {mediaType}");
        }

        // Other tools could interpret a document with both kinds of fields differently (CVE-2021-41190).
        if (document.Manifests is not null && (document.Layers is not null || document.Config is not null))
        {
            throw RegistryError.ManifestInvalid("it has the fields of both an index and an image");
        }

        // Only a layer may be stored elsewhere.
        var layers = document.Layers ?? [];
        var parts = document.Manifests ?? [document.Config, .. layers.Where(one => one?.Urls is not { Count: > 0 })];
        var references = parts.Select(DigestOf).Distinct(StringComparer.Ordinal).ToImmutableArray();
        if (layers.Count > MaxLayers)
        {
            throw RegistryError.ManifestInvalid($"it has more than {MaxLayers} layers");
        }

        if (document.Manifests is not null && references.Length > MaxManifests)
        {
            throw RegistryError.ManifestInvalid($"it has more than {MaxManifests} references");
        }

        var digest = Digest.Of(content).ToString();
        var record = new RegistryManifest
        {
            Id = RegistryManifest.IdOf(repository, digest),
            Repository = repository,
            Digest = digest,
            MediaType = type,
            Size = content.Length,
            References = references,
            Subject = document.Subject is null ? "" : DigestOf(document.Subject),
            ArtifactType = document.ArtifactType ?? document.Config?.MediaType ?? "",
            Annotations = document is { Subject: not null, Annotations: { } annotations }
                ? annotations.ToImmutableSortedDictionary(StringComparer.Ordinal)
                : new RegistryManifest().Annotations,
        };
        return new ReadManifest(
            record,
            [.. (document.Manifests ?? []).Where(MayBeImage).Select(DigestOf)],
            [.. parts.OfType<ContentDescriptor>()]
        );
    }

    /// <summary>Returns whether a type can be sent as a header, and does not make a browser run the manifest.</summary>
    internal static bool IsMediaType(string type) => JsonType().IsMatch(type);

    private static bool MayBeImage(ContentDescriptor? entry) =>
        entry is not { Platform: null, MediaType: { Length: > 0 } type } || MediaTypes.IsManifest(type) || MediaTypes.IsIndex(type);

    private static ManifestDocument Parse(byte[] content)
    {
        try
        {
            return JsonSerializer.Deserialize(content, RegistryJson.Default.ManifestDocument)
                ?? throw RegistryError.ManifestInvalid("it is empty");
        }
        catch (JsonException e)
        {
            throw RegistryError.ManifestInvalid(e.Message);
        }
    }

    private static string DigestOf(ContentDescriptor? descriptor)
    {
        if (!Digest.TryParse(descriptor?.Digest, out var digest))
        {
            throw RegistryError.ManifestInvalid($"\"{descriptor?.Digest}\" is not a sha256 digest");
        }

        if (descriptor!.Size < 0)
        {
            throw RegistryError.ManifestInvalid($"{digest} has the size {descriptor.Size}");
        }

        return digest.ToString();
    }

    /// <summary>The characters of RFC 6838, section 4.2.</summary>
    [GeneratedRegex(@"^application/([A-Za-z0-9!#$&^_.+-]{1,122}\+)?json\z")]
    private static partial Regex JsonType();
}
