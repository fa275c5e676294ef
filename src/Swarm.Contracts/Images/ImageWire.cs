using System.Text.Json;
using System.Text.Json.Serialization;
using Swarm.Engine;
using Swarm.Engine.Containers.Wire;

namespace Swarm.Api.Images;

/// <summary>ImageSummary of the Engine API.</summary>
public sealed record ImageSummary
{
    public required string Id { get; init; }
    public string ParentId { get; init; } = "";
    public required IReadOnlyList<string> RepoTags { get; init; }
    public required IReadOnlyList<string> RepoDigests { get; init; }
    public long Created { get; init; }
    public long Size { get; init; }

    /// <summary>The same as <see cref="Size"/>, for clients before 1.44.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? VirtualSize { get; init; }

    /// <summary>Size in bytes of the layers shared with other images, or -1 if it was not calculated.</summary>
    public long SharedSize { get; init; } = -1;
    public required IReadOnlyDictionary<string, string> Labels { get; init; }

    /// <summary>Number of containers that use the image, or -1 if it was not calculated.</summary>
    public long Containers { get; init; } = -1;
}

/// <summary>ImageInspect of the Engine API.</summary>
public sealed record ImageInspect
{
    public required string Id { get; init; }
    public required IReadOnlyList<string> RepoTags { get; init; }
    public required IReadOnlyList<string> RepoDigests { get; init; }
    public string Parent { get; init; } = "";
    public string Comment { get; init; } = "";

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonConverter(typeof(GoTime))]
    public DateTimeOffset? Created { get; init; }
    public string DockerVersion { get; init; } = "";
    public string Author { get; init; } = "";

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JsonElement? Config { get; init; }
    public string Architecture { get; init; } = "";

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Variant { get; init; }
    public string Os { get; init; } = "";

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? OsVersion { get; init; }
    public long Size { get; init; }

    /// <inheritdoc cref="ImageSummary.VirtualSize"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? VirtualSize { get; init; }
    public required GraphDriver GraphDriver { get; init; }

    [JsonPropertyName("RootFS")]
    public required RootFs RootFs { get; init; }
    public required ImageMetadata Metadata { get; init; }
}

public sealed record RootFs(string Type, IReadOnlyList<string> Layers);

public sealed record ImageMetadata(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull), JsonConverter(typeof(GoTime))] DateTimeOffset? LastTagTime
);

public sealed record HistoryItem(string Id, long Created, string CreatedBy, IReadOnlyList<string>? Tags, long Size, string Comment);

public sealed record ImageDeleteItem(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Untagged,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Deleted
);

public sealed record ImagePruneResponse(List<ImageDeleteItem>? ImagesDeleted, long SpaceReclaimed);

public sealed record BuildPruneResponse(IReadOnlyList<string>? CachesDeleted, long SpaceReclaimed);

/// <summary>The response of POST /commit.</summary>
public sealed record Committed(string Id);

/// <summary>One line of a progress stream, in the format of Docker's jsonmessage.</summary>
public sealed record ProgressLine
{
    [JsonPropertyName("stream")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Stream { get; init; }

    [JsonPropertyName("status")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Status { get; init; }

    [JsonPropertyName("progressDetail")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ProgressDetail? Detail { get; init; }

    [JsonPropertyName("id")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Id { get; init; }

    [JsonPropertyName("aux")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ProgressAux? Aux { get; init; }

    [JsonPropertyName("errorDetail")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ErrorDetail? ErrorDetail { get; init; }

    [JsonPropertyName("error")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Error { get; init; }

    public static ProgressLine Failure(string message, int code = 0) =>
        new() { ErrorDetail = new ErrorDetail(message, code), Error = message };
}

public sealed record ProgressDetail(
    [property: JsonPropertyName("current"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] long Current,
    [property: JsonPropertyName("total"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] long Total
);

public sealed record ErrorDetail(
    [property: JsonPropertyName("message")] string Message,
    [property: JsonPropertyName("code"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Code = 0
);

/// <summary>The machine-readable result in a progress stream: the id of a built image, or the tag of a push.</summary>
public sealed record ProgressAux
{
    [JsonPropertyName("ID")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Id { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Tag { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Digest { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Size { get; init; }
}

public sealed record SearchItem(
    [property: JsonPropertyName("star_count")] int Stars,
    [property: JsonPropertyName("is_official")] bool IsOfficial,
    [property: JsonPropertyName("name")] string Name,
    [property: JsonPropertyName("description")] string Description
)
{
    /// <summary>Always false, because Docker has deprecated the field.</summary>
    [JsonPropertyName("is_automated")]
    public bool IsAutomated => false;
}

[JsonSerializable(typeof(List<ImageSummary>))]
[JsonSerializable(typeof(ImageInspect))]
[JsonSerializable(typeof(System.Text.Json.Nodes.JsonObject))]
[JsonSerializable(typeof(List<HistoryItem>))]
[JsonSerializable(typeof(List<ImageDeleteItem>))]
[JsonSerializable(typeof(ImagePruneResponse))]
[JsonSerializable(typeof(BuildPruneResponse))]
[JsonSerializable(typeof(Committed))]
[JsonSerializable(typeof(ProgressLine))]
[JsonSerializable(typeof(AuthRequest))]
[JsonSerializable(typeof(AuthResponse))]
[JsonSerializable(typeof(List<SearchItem>))]
[JsonSerializable(typeof(DistributionResponse))]
public sealed partial class ImageWireJson : JsonSerializerContext;
