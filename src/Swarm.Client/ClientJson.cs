using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Swarm.Api.Daemon;
using Swarm.Api.Images;
using Swarm.Api.Wire;
using Swarm.Engine.Containers;

namespace Swarm.Api.Client;

/// <summary>The JSON types of the API as a client needs them: other engines leave out fields that ours always writes.</summary>
public static class ClientJson
{
    private static readonly JsonSerializerOptions Options = new()
    {
        PropertyNameCaseInsensitive = true,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        TypeInfoResolver = JsonTypeInfoResolver
            .Combine(
                EngineJson.Default,
                ImageWireJson.Default,
                NetworkJson.Default,
                SwarmJson.Default,
                SystemJson.Default,
                DiskUsageJson.Default
            )
            .WithAddedModifier(RequireNothing),
    };

    public static JsonTypeInfo<T> Of<T>() => (JsonTypeInfo<T>)Of(typeof(T));

    public static JsonTypeInfo Of(Type type) => Options.GetTypeInfo(type);

    private static void RequireNothing(JsonTypeInfo type)
    {
        foreach (var property in type.Properties)
        {
            property.IsRequired = false;
        }
    }
}
