using System.Text.Json.Serialization;

namespace Swarm.Api.Images;

/// <summary>The body of POST /auth (AuthConfig). Its ToString does not reveal the credentials.</summary>
public sealed record AuthRequest
{
    [JsonPropertyName("username")]
    public string? Username { get; set; }

    [JsonPropertyName("password")]
    public string? Password { get; set; }

    [JsonPropertyName("email")]
    public string? Email { get; set; }

    [JsonPropertyName("serveraddress")]
    public string? ServerAddress { get; set; }

    [JsonPropertyName("identitytoken")]
    public string? IdentityToken { get; set; }

    public override string ToString() => nameof(AuthRequest);
}

/// <param name="IdentityToken">A token that clients store instead of the password, or empty if the registry does not issue one.</param>
public sealed record AuthResponse(string Status, string IdentityToken)
{
    public override string ToString() => nameof(AuthResponse);
}

public sealed record DistributionResponse
{
    public required DistributionDescriptor Descriptor { get; init; }
    public required IReadOnlyList<DistributionPlatform> Platforms { get; init; }
}

public sealed record DistributionDescriptor
{
    [JsonPropertyName("mediaType")]
    public required string MediaType { get; init; }

    [JsonPropertyName("digest")]
    public required string Digest { get; init; }

    [JsonPropertyName("size")]
    public required long Size { get; init; }
}

public sealed record DistributionPlatform
{
    [JsonPropertyName("architecture")]
    public required string Architecture { get; init; }

    [JsonPropertyName("os")]
    public required string Os { get; init; }

    [JsonPropertyName("variant")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Variant { get; init; }
}
