using System.Text.Json.Serialization;

namespace Swarm.Engine.Files;

/// <summary>Content of the X-Docker-Container-Path-Stat header (base64 of JSON).</summary>
public sealed record PathStat
{
    [JsonPropertyName("name")]
    public required string Name { get; init; }

    [JsonPropertyName("size")]
    public long Size { get; init; }

    /// <summary>Go's os.FileMode: permissions in the low bits, file type and set-id flags in the high bits.</summary>
    [JsonPropertyName("mode")]
    public uint Mode { get; init; }

    [JsonPropertyName("mtime")]
    public required string Modified { get; init; }

    /// <summary>Target of a symbolic link in the container.</summary>
    [JsonPropertyName("linkTarget")]
    public required string LinkTarget { get; init; }
}
