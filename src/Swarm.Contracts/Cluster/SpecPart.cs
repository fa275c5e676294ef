using System.Text.Json;
using System.Text.Json.Serialization;

namespace Swarm.Api.Wire;

/// <summary>An object that clients read, change and send back whole. It keeps the fields of a newer engine on that way.</summary>
public abstract record SpecPart
{
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? UnknownFields { get; set; }
}
