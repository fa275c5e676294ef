using System.Collections.Immutable;
using System.Text.Json;
using Swarm.Model;
using Swarm.Registry;
using Swarm.RegistryServer.Http;

namespace Swarm.RegistryServer.Content;

/// <summary>Validates a pushed manifest and derives its record.</summary>
internal static class ManifestReader
{
    /// <summary>A push may renew all references in one transaction, and each manifest of an index has two records.</summary>
    private const int MaxLayers = 500,
        MaxManifests = 250;

    /// <param name="mediaType">The request's Content-Type.</param>
    /// <exception cref="RegistryError">400: the manifest is malformed or not supported.</exception>
    internal static RegistryManifest Read(string repository, byte[] content, string mediaType)
    {
        var document = Parse(content);
        if (document.SchemaVersion != 2)
        {
            throw RegistryError.ManifestInvalid($"schema version {document.SchemaVersion} is not supported");
        }

        var type = document.MediaType is { Length: > 0 } own ? own : mediaType;
        if (mediaType.Length > 0 && type != mediaType)
        {
            throw RegistryError.ManifestInvalid($"its media type is {type}, but the Content-Type is {mediaType}");
        }

        // Other tools could interpret a document with both kinds of fields differently (CVE-2021-41190).
        if (document.Manifests is not null && (document.Layers is not null || document.Config is not null))
        {
            throw RegistryError.ManifestInvalid("it has the fields of both an index and an image");
        }

        var references = (document.Manifests ?? [document.Config, .. document.Layers ?? []])
            .Where(one => one?.Urls is not { Count: > 0 })
            .Select(DigestOf)
            .Distinct(StringComparer.Ordinal)
            .ToImmutableArray();
        var limit = document.Manifests is null ? MaxLayers : MaxManifests;
        if (references.Length > limit)
        {
            throw RegistryError.ManifestInvalid($"it has more than {limit} references");
        }

        var digest = Digest.Of(content).ToString();
        return new RegistryManifest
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
    }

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

    private static string DigestOf(ContentDescriptor? descriptor) =>
        Digest.TryParse(descriptor?.Digest, out var digest)
            ? digest.ToString()
            : throw RegistryError.ManifestInvalid($"\"{descriptor?.Digest}\" is not a sha256 digest");
}
