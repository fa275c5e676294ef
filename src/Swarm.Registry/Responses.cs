using System.Text.Json.Serialization;

namespace Swarm.Registry;

/// <summary>Response of a token server (Docker Registry v2 authentication specification).</summary>
internal sealed record TokenResponse
{
    [JsonPropertyName("token")]
    public string? Token { get; init; }

    [JsonPropertyName("access_token")]
    public string? AccessToken { get; init; }

    [JsonPropertyName("refresh_token")]
    public string? RefreshToken { get; init; }

    public override string ToString() => nameof(TokenResponse);
}

/// <summary>Error response of a registry (OCI distribution-spec, "Error Codes").</summary>
internal sealed record ErrorResponse
{
    [JsonPropertyName("errors")]
    public List<ErrorDetail>? Errors { get; init; }

    /// <summary>The reason that Docker Hub's token server gives.</summary>
    [JsonPropertyName("details")]
    public string? Details { get; init; }
}

internal sealed record ErrorDetail
{
    [JsonPropertyName("code")]
    public string? Code { get; init; }

    [JsonPropertyName("message")]
    public string? Message { get; init; }
}

/// <summary>One page of tags/list.</summary>
internal sealed record TagList
{
    [JsonPropertyName("tags")]
    public List<string>? Tags { get; init; }
}

/// <summary>Ignores the case of names, because some token servers write `Code` and Go clients accept it.</summary>
[JsonSourceGenerationOptions(PropertyNameCaseInsensitive = true, AllowDuplicateProperties = false, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(TokenResponse))]
[JsonSerializable(typeof(ErrorResponse))]
[JsonSerializable(typeof(TagList))]
internal sealed partial class ResponseJson : JsonSerializerContext;
