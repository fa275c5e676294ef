using System.Text.Json;
using System.Text.Json.Serialization;

namespace Swarm.Registry;

/// <summary>Media types of images, from the OCI image-spec and Docker's "Image Manifest Version 2, Schema 2".</summary>
public static class MediaTypes
{
    public const string OciIndex = "application/vnd.oci.image.index.v1+json";
    public const string OciManifest = "application/vnd.oci.image.manifest.v1+json";
    public const string OciConfig = "application/vnd.oci.image.config.v1+json";
    public const string OciLayer = "application/vnd.oci.image.layer.v1.tar";
    public const string OciLayerGzip = "application/vnd.oci.image.layer.v1.tar+gzip";
    public const string OciLayerZstd = "application/vnd.oci.image.layer.v1.tar+zstd";
    public const string DockerList = "application/vnd.docker.distribution.manifest.list.v2+json";
    public const string DockerManifest = "application/vnd.docker.distribution.manifest.v2+json";

    public static bool IsIndex(string type) => type is OciIndex or DockerList;

    public static bool IsManifest(string type) => type is OciManifest or DockerManifest;
}

/// <summary>A reference to a blob (OCI image-spec, descriptor.md).</summary>
public sealed record Descriptor
{
    [JsonPropertyName("mediaType")]
    public string MediaType { get; init; } = "";

    [JsonPropertyName("digest")]
    public string Digest { get; init; } = "";

    /// <summary>The size of the blob in bytes.</summary>
    [JsonPropertyName("size")]
    public long Size { get; init; }

    [JsonPropertyName("platform")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Platform? Platform { get; init; }

    /// <summary>Other addresses of the blob. A registry accepts such a descriptor without having the blob.</summary>
    [JsonPropertyName("urls")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public List<string>? Urls { get; init; }

    [JsonPropertyName("annotations")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Dictionary<string, string>? Annotations { get; init; }
}

public sealed record Platform
{
    [JsonPropertyName("architecture")]
    public string Architecture { get; init; } = "";

    [JsonPropertyName("os")]
    public string Os { get; init; } = "";

    [JsonPropertyName("variant")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Variant { get; init; }
}

/// <summary>An image manifest or an index of manifests, depending on the media type.</summary>
public sealed record Manifest
{
    /// <summary>Maximum size of a manifest in bytes. The distribution-spec asks registries to accept 4 MB.</summary>
    public const int MaxSize = 4 << 20;

    public const int MaxLayers = 500;

    /// <summary>Maximum number of JSON values. An entry of an index has about ten.</summary>
    private const int MaxValues = 100_000;

    [JsonPropertyName("schemaVersion")]
    public int SchemaVersion { get; init; }

    [JsonPropertyName("mediaType")]
    public string MediaType { get; init; } = "";

    [JsonPropertyName("config")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Descriptor? Config { get; init; }

    [JsonPropertyName("layers")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public List<Descriptor>? Layers { get; init; }

    [JsonPropertyName("manifests")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public List<Descriptor>? Manifests { get; init; }

    [JsonPropertyName("annotations")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Dictionary<string, string>? Annotations { get; init; }

    [JsonIgnore]
    public bool IsIndex => MediaTypes.IsIndex(MediaType) || (MediaType.Length == 0 && Manifests is not null);

    /// <summary>The media type for HTTP, also if the document does not contain it.</summary>
    [JsonIgnore]
    public string ContentType =>
        MediaType.Length > 0 ? MediaType
        : IsIndex ? MediaTypes.OciIndex
        : MediaTypes.OciManifest;

    /// <summary>Size of all layers in bytes; 0 for an index.</summary>
    [JsonIgnore]
    public long LayersSize => long.CreateSaturating((Layers ?? []).Aggregate(Int128.Zero, (sum, layer) => sum + layer.Size));

    /// <param name="mediaType">The media type from the HTTP response or descriptor, because OCI documents may omit their own.</param>
    /// <exception cref="InvalidDataException">The manifest is malformed or not supported.</exception>
    public static Manifest Parse(ReadOnlySpan<byte> content, string mediaType = "")
    {
        Manifest? manifest;
        try
        {
            JsonLimit.Check(content, MaxValues);
            manifest = JsonSerializer.Deserialize(content, RegistryJson.Default.Manifest);
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"invalid manifest: {e.Message}", e);
        }

        if (manifest is not { SchemaVersion: 2 })
        {
            throw new InvalidDataException("unsupported manifest schema version: push the image again with a newer client");
        }

        if (manifest.MediaType.Length == 0)
        {
            manifest = manifest with { MediaType = mediaType };
        }

        if (manifest.Layers?.Contains(null!) == true || manifest.Manifests?.Contains(null!) == true)
        {
            throw new InvalidDataException("invalid manifest: a descriptor is null");
        }

        // Other tools could interpret a document with both kinds of fields differently (CVE-2021-41190).
        if (manifest.Manifests is not null && (manifest.Layers is not null || manifest.Config is not null))
        {
            throw new InvalidDataException("invalid manifest: it has the fields of both an index and an image");
        }

        if (!manifest.IsIndex && (manifest.Config is null || manifest.Layers is null or { Count: > MaxLayers }))
        {
            throw new InvalidDataException($"invalid manifest: a configuration and at most {MaxLayers} layers are required");
        }

        return manifest;
    }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, RegistryJson.Default.Manifest);

    /// <summary>
    /// Returns the best index entry for a platform, or <c>null</c> if none runs on it. An image without a platform is the last
    /// choice.
    /// </summary>
    /// <param name="variant">The variant, or empty for the architecture's baseline.</param>
    public Descriptor? For(string os, string architecture, string variant = "")
    {
        var compatible = CompatiblePlatforms.Of(architecture, variant).ToList();
        return Manifests
            ?.Select(entry => (Entry: entry, Rank: Rank(entry)))
            .Where(one => one.Rank >= 0)
            .OrderBy(one => one.Rank)
            .FirstOrDefault()
            .Entry;

        int Rank(Descriptor entry) =>
            entry.Platform is not { } platform || platform == new Platform()
                ? entry.MediaType.Length == 0 || MediaTypes.IsManifest(entry.MediaType)
                    ? compatible.Count
                    : -1
                : platform.Os == os || platform.Os.Length == 0
                    ? compatible.IndexOf(CompatiblePlatforms.Normalize(platform.Architecture, platform.Variant ?? ""))
                    : -1;
    }
}

[JsonSourceGenerationOptions(AllowDuplicateProperties = false, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(Manifest))]
[JsonSerializable(typeof(SearchResponse))]
internal sealed partial class RegistryJson : JsonSerializerContext;
