using System.Text.Json.Serialization;

namespace Swarm.Engine.Volumes;

/// <summary>Volumes as they are stored on disk.</summary>
[JsonSourceGenerationOptions(
    PropertyNameCaseInsensitive = true,
    UseStringEnumConverter = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(VolumeRecord))]
[JsonSerializable(typeof(LedgerRecord))]
internal sealed partial class VolumeJson : JsonSerializerContext;
