using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Swarm.Engine;
using Swarm.Engine.Containers.Wire;
using Swarm.Registry;

namespace Swarm.Images.Images;

// `set`, not `init`: see Swarm.Registry/Manifest.cs.

/// <summary>An image configuration (OCI image-spec, config.md, plus Docker's additional fields). Its digest is the image id.</summary>
public sealed record ImageConfigDocument
{
    /// <summary>Maximum size of a configuration in bytes.</summary>
    public const int MaxSize = 8 << 20;

    /// <summary>Maximum number of JSON values. All ports of all protocols are 196,605.</summary>
    private const int MaxValues = 300_000;

    [JsonPropertyName("architecture")]
    public string? Architecture { get; set; }

    [JsonPropertyName("variant")]
    public string? Variant { get; set; }

    [JsonPropertyName("os")]
    public string? Os { get; set; }

    [JsonPropertyName("created")]
    [JsonConverter(typeof(GoTime))]
    public DateTimeOffset? Created { get; set; }

    [JsonPropertyName("author")]
    public string? Author { get; set; }

    [JsonPropertyName("comment")]
    public string? Comment { get; set; }

    [JsonPropertyName("docker_version")]
    public string? DockerVersion { get; set; }

    [JsonPropertyName("config")]
    public JsonElement Config { get; set; }

    [JsonPropertyName("rootfs")]
    public RootFsSection? RootFs { get; set; }

    [JsonPropertyName("history")]
    public List<HistorySection>? History { get; set; }

    [JsonIgnore]
    public IReadOnlyList<Digest> DiffIds => [.. (RootFs?.DiffIds ?? []).Select(Digest.Parse)];

    /// <exception cref="InvalidDataException">The content is not a valid image configuration.</exception>
    public static ImageConfigDocument Parse(ReadOnlySpan<byte> content)
    {
        try
        {
            JsonLimit.Check(content, MaxValues);
            var document = JsonSerializer.Deserialize(content, ImageJson.Default.ImageConfigDocument);
            if (document is not { RootFs.Type: "layers" })
            {
                throw new InvalidDataException("invalid image configuration: missing rootfs of type \"layers\"");
            }

            // Go reads null as an empty entry.
            document.History = document.History?.ConvertAll(entry => entry ?? new HistorySection());
            return document;
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"invalid image configuration: {e.Message}", e);
        }
    }

    /// <summary>Returns the part that containers inherit.</summary>
    /// <exception cref="InvalidDataException">A field has the wrong type.</exception>
    public ImageConfig ToConfig()
    {
        var section = ReadSection();
        return new ImageConfig
        {
            Entrypoint = Words(section.Entrypoint),
            Cmd = Words(section.Cmd),
            Env = Words(section.Env),
            WorkingDir = section.WorkingDir ?? "",
            User = section.User ?? "",
            StopSignal = section.StopSignal ?? "",
            Labels = (section.Labels ?? []).ToImmutableSortedDictionary(pair => pair.Key, pair => pair.Value ?? "", StringComparer.Ordinal),
            ExposedPorts = [.. (section.ExposedPorts ?? []).Keys],
            Volumes = [.. (section.Volumes ?? []).Keys],
            Healthcheck = section.Healthcheck,
            Shell = Words(section.Shell),
        };
    }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, ImageWriteJson.Default.ImageConfigDocument);

    private ConfigSection ReadSection()
    {
        try
        {
            return (Config.ValueKind == JsonValueKind.Object ? Config.Deserialize(ImageJson.Default.ConfigSection) : null) ?? new();
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"invalid image configuration: {e.Message}", e);
        }
    }

    private static ImmutableArray<string> Words(IReadOnlyList<string>? words) => [.. (words ?? []).OfType<string>()];
}

public sealed record RootFsSection
{
    [JsonPropertyName("type")]
    public string? Type { get; set; }

    [JsonPropertyName("diff_ids")]
    public List<string>? DiffIds { get; set; }
}

public sealed record HistorySection
{
    [JsonPropertyName("created")]
    [JsonConverter(typeof(GoTime))]
    public DateTimeOffset? Created { get; set; }

    [JsonPropertyName("created_by")]
    public string? CreatedBy { get; set; }

    [JsonPropertyName("comment")]
    public string? Comment { get; set; }

    [JsonPropertyName("author")]
    public string? Author { get; set; }

    [JsonPropertyName("empty_layer")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool EmptyLayer { get; set; }
}

internal sealed record ConfigSection
{
    [JsonConverter(typeof(TextOrListConverter))]
    public IReadOnlyList<string>? Entrypoint { get; set; }

    [JsonConverter(typeof(TextOrListConverter))]
    public IReadOnlyList<string>? Cmd { get; set; }
    public List<string>? Env { get; set; }
    public string? WorkingDir { get; set; }
    public string? User { get; set; }
    public string? StopSignal { get; set; }
    public Dictionary<string, string>? Labels { get; set; }
    public Dictionary<string, JsonElement>? ExposedPorts { get; set; }
    public Dictionary<string, JsonElement>? Volumes { get; set; }
    public HealthConfig? Healthcheck { get; set; }

    [JsonConverter(typeof(TextOrListConverter))]
    public IReadOnlyList<string>? Shell { get; set; }
}

/// <summary>The file images.json: lists the images and names of this node. Everything else is stored in blobs.</summary>
internal sealed record IndexFile
{
    public List<IndexImage> Images { get; set; } = [];

    /// <summary>Maps docker.io/library/busybox:latest, or ...@sha256:..., to the id of the image.</summary>
    public SortedDictionary<string, string> References { get; set; } = new(StringComparer.Ordinal);

    /// <summary>See <see cref="ImageState.RegistryTags"/>. <c>null</c> from versions that did not record them.</summary>
    public List<string>? RegistryTags { get; set; }

    /// <summary>See <see cref="ImageState.UnrecordedTags"/>. <c>null</c> if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public List<string>? UnrecordedTags { get; set; }

    /// <summary>The OCI indexes that this node has completely. <c>null</c> if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public List<IndexEntry>? Indexes { get; set; }
}

/// <param name="Primary">Id of the image that has the names. Another processor might choose another one.</param>
/// <param name="Names">See <see cref="ImageState.IndexNames"/>.</param>
/// <param name="Pushed">See <see cref="StoredIndex.Pushed"/>.</param>
internal sealed record IndexEntry(string Digest, string Primary, List<string> Names, string? Pushed = null);

internal sealed record IndexImage(
    string Id,
    string Manifest,
    DateTimeOffset? Tagged,
    string? Parent = null,
    bool MadeHere = false,
    string? Index = null,
    DateTimeOffset? UsedByBuild = null
);

/// <summary>An entry of manifest.json in `docker save` archives.</summary>
internal sealed record ArchiveImage
{
    public string Config { get; set; } = "";
    public List<string>? RepoTags { get; set; }
    public List<string>? Layers { get; set; }

    /// <summary>Id of the parent image, if the archive contains it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Parent { get; set; }
}

/// <summary>Docker's X-Registry-Auth header.</summary>
internal sealed record AuthHeader
{
    [JsonPropertyName("username")]
    public string? Username { get; set; }

    [JsonPropertyName("password")]
    public string? Password { get; set; }

    [JsonPropertyName("auth")]
    public string? Auth { get; set; }

    [JsonPropertyName("identitytoken")]
    public string? IdentityToken { get; set; }

    [JsonPropertyName("registrytoken")]
    public string? RegistryToken { get; set; }

    public override string ToString() => nameof(AuthHeader);
}

/// <summary>The oci-layout file of an archive (OCI image-spec, image-layout.md).</summary>
internal sealed record LayoutMarker([property: JsonPropertyName("imageLayoutVersion")] string Version);

[JsonSourceGenerationOptions(RespectNullableAnnotations = true)]
[JsonSerializable(typeof(ImageConfigDocument))]
[JsonSerializable(typeof(ConfigSection))]
[JsonSerializable(typeof(IndexFile))]
[JsonSerializable(typeof(List<ArchiveImage>))]
[JsonSerializable(typeof(AuthHeader))]
[JsonSerializable(typeof(LayoutMarker))]
internal sealed partial class ImageJson : JsonSerializerContext;

/// <summary>Serializes configurations without null values.</summary>
[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(ImageConfigDocument))]
[JsonSerializable(typeof(ContainerConfig))]
public sealed partial class ImageWriteJson : JsonSerializerContext;
