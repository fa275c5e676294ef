using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Api.Images;
using Swarm.Api.Wire;
using Swarm.Engine.Containers.Wire;
using Swarm.Model.Templates;

namespace Swarm.Cli.Output;

/// <summary>
/// Turns the engine's JSON into the values that docker's templates see. That client reads the JSON into structs of Go, so fields that
/// the engine left out have their zero values, and times, durations and ports have methods.
/// </summary>
internal sealed class GoValues(TimeZoneInfo zone)
{
    private static readonly JsonElement NoFields = JsonElement.Parse("{}");

    /// <summary>Fields that are pointers to a number, a flag or a time. They are nil if the JSON lacks them.</summary>
    private static readonly HashSet<string> Pointers =
    [
        .. "CompletedAt Init KeepOldSnapshots MaxAttempts MaxConcurrent Replicas SizeRootFs SizeRw StartedAt StopGracePeriod".Split(' '),
        .. "StopTimeout TaskHistoryRetentionLimit TotalCompletions Window".Split(' '),
    ];

    private static readonly HashSet<string> Durations =
    [
        .. "Delay HeartbeatPeriod Interval Monitor NodeCertExpiry StartInterval StartPeriod StopGracePeriod Timeout Window".Split(' '),
    ];

    /// <summary>Structs that their parents contain by value, so that they are never nil.</summary>
    private static readonly HashSet<Type> Embedded =
    [
        typeof(Endpoint),
        typeof(EngineDescription),
        typeof(NodeDescription),
        typeof(Platform),
        typeof(PortStatus),
        typeof(TLSInfo),
    ];

    /// <summary>Fields whose type in Go is not that of our wire type.</summary>
    private static readonly Dictionary<(Type, string), Type> Retyped = new()
    {
        [(typeof(ImageInspect), nameof(ImageInspect.Config))] = typeof(ContainerConfig),
        [(typeof(ImageInspect), nameof(ImageInspect.Created))] = typeof(string),
        [(typeof(SystemInfo), nameof(SystemInfo.SystemTime))] = typeof(string),
    };

    /// <param name="json">Undefined for a field that the engine left out.</param>
    /// <param name="field">The name of the field that has the value.</param>
    public object? Of(JsonElement json, Type type, string field = "")
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        return json.ValueKind switch
        {
            JsonValueKind.Null when type.IsValueType => null,
            JsonValueKind.Undefined when Pointers.Contains(field) => null,
            JsonValueKind.Undefined or JsonValueKind.Null => Zero(type, field),
            JsonValueKind.String when type == typeof(byte[]) => json.GetBytesFromBase64(),
            JsonValueKind.String when IsTime(type) => GoScalars.Time(json.GetDateTimeOffset(), zone),
            JsonValueKind.String when field == nameof(HostConfig.NetworkMode) => GoScalars.NetworkMode(json.GetString()!),
            JsonValueKind.Number when Durations.Contains(field) => GoScalars.Duration(json.GetInt64()),
            JsonValueKind.Array when ElementOf(type) is { } element => json.EnumerateArray().Select(item => Of(item, element)).ToList(),
            JsonValueKind.Object when ElementOf(type) is { } element => Map(json, element, field),
            JsonValueKind.Object when type != typeof(JsonElement) => Struct(json, type),
            _ => json,
        };
    }

    private object? Zero(Type type, string field) =>
        type switch
        {
            _ when type == typeof(string) => "",
            _ when type == typeof(bool) => false,
            _ when type == typeof(double) => 0.0,
            _ when type.IsPrimitive => Durations.Contains(field) ? GoScalars.Duration(0) : 0L,
            _ when IsTime(type) => GoScalars.Time(DateTimeOffset.MinValue, zone),
            _ when type == typeof(byte[]) => Array.Empty<byte>(),
            _ when ElementOf(type) is not null => type.GenericTypeArguments.Length == 2 ? TemplateNil.Map : TemplateNil.List,
            _ when Embedded.Contains(type) => Struct(NoFields, type),
            _ => null,
        };

    private TemplateMap Map(JsonElement json, Type element, string field)
    {
        var hasPorts = field is nameof(NetworkSettings.Ports) or nameof(HostConfig.PortBindings) or nameof(ContainerConfig.ExposedPorts);
        var entries = json.EnumerateObject()
            .Select(entry => (hasPorts ? GoScalars.Port(entry.Name) : (object)entry.Name, Of(entry.Value, element)));
        return new TemplateMap(entries, Zero(element, ""));
    }

    private GoStruct Struct(JsonElement json, Type type)
    {
        var fields = new GoStruct(json);
        var written = new Dictionary<string, JsonElement>(StringComparer.OrdinalIgnoreCase);
        foreach (var member in json.EnumerateObject())
        {
            written[member.Name] = member.Value;
        }

        foreach (var property in ClientJson.Of(type).Properties.Where(property => !property.IsExtensionData))
        {
            var isWritten = written.Remove(property.Name, out var value);
            var goType = Retyped.GetValueOrDefault((type, property.Name), property.PropertyType);
            fields[property.Name] = Of(isWritten ? value : default, goType, property.Name);
        }

        foreach (var (name, unknown) in written)
        {
            fields[name] = unknown;
        }

        return fields;
    }

    private static bool IsTime(Type type) => type == typeof(DateTime) || type == typeof(DateTimeOffset);

    /// <summary>Returns the type of a list's or a map's values. Collections are the only generic wire types.</summary>
    private static Type? ElementOf(Type type) => type.GenericTypeArguments.LastOrDefault();
}

/// <summary>The fields of a struct. Go's names differ from those in the JSON only in case: ID is Id in a container.</summary>
internal sealed class GoStruct(JsonElement json) : Dictionary<string, object?>(StringComparer.OrdinalIgnoreCase)
{
    /// <summary>What the function `json` prints.</summary>
    public JsonElement Json { get; } = json;
}
