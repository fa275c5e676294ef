using System.Text.Json;
using System.Text.Json.Serialization;

namespace Swarm.RegistryServer.Http;

/// <summary>JSON documents of the OCI distribution specification, and of Docker's token and search protocols.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(ErrorList))]
[JsonSerializable(typeof(TagList))]
[JsonSerializable(typeof(RepositoryList))]
[JsonSerializable(typeof(ReferrerIndex))]
[JsonSerializable(typeof(ManifestDocument))]
[JsonSerializable(typeof(TokenResponse))]
[JsonSerializable(typeof(TokenClaims))]
[JsonSerializable(typeof(SearchResults))]
internal sealed partial class RegistryJson : JsonSerializerContext;

internal sealed record ErrorList(IReadOnlyList<ErrorItem> Errors);

internal sealed record ErrorItem(string Code, string Message);

internal sealed record TagList(string Name, IReadOnlyList<string> Tags);

internal sealed record RepositoryList(IReadOnlyList<string> Repositories);

/// <summary>An index that lists the manifests with a given subject.</summary>
internal sealed record ReferrerIndex(int SchemaVersion, string MediaType, IReadOnlyList<Referrer> Manifests);

internal sealed record Referrer(
    string MediaType,
    string Digest,
    long Size,
    string? ArtifactType,
    IReadOnlyDictionary<string, string>? Annotations
);

/// <summary>The fields of a manifest or index that the registry uses.</summary>
internal sealed record ManifestDocument
{
    public int SchemaVersion { get; set; }
    public string? MediaType { get; set; }
    public string? ArtifactType { get; set; }
    public ContentDescriptor? Config { get; set; }
    public List<ContentDescriptor?>? Layers { get; set; }
    public List<ContentDescriptor?>? Manifests { get; set; }
    public ContentDescriptor? Subject { get; set; }
    public Dictionary<string, string>? Annotations { get; set; }
}

public sealed record ContentDescriptor
{
    public string? MediaType { get; set; }
    public string? Digest { get; set; }
    public long Size { get; set; }
    public JsonElement? Platform { get; set; }

    /// <summary>Addresses of content that does not belong to the registry.</summary>
    public List<string>? Urls { get; set; }
}

internal sealed record TokenResponse(
    string Token,
    [property: JsonPropertyName("access_token")] string AccessToken,
    [property: JsonPropertyName("expires_in")] int ExpiresIn,
    [property: JsonPropertyName("issued_at")] DateTimeOffset IssuedAt
);

/// <summary>The claims of an access token, as in Docker's token specification. Times are in seconds since 1970.</summary>
/// <param name="Stamp">Changes with the user's password.</param>
internal sealed record TokenClaims(string Sub, long Iat, long Exp, IReadOnlyList<TokenAccess> Access, string Stamp);

internal sealed record TokenAccess(string Type, string Name, IReadOnlyList<string> Actions);

internal sealed record SearchResults(
    [property: JsonPropertyName("num_results")] int Count,
    string Query,
    IReadOnlyList<SearchResult> Results
);

internal sealed record SearchResult(
    string Name,
    string Description,
    [property: JsonPropertyName("star_count")] int Stars,
    [property: JsonPropertyName("is_official")] bool IsOfficial,
    [property: JsonPropertyName("is_automated")] bool IsAutomated
);
