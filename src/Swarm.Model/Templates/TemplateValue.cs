using System.Collections;
using System.Globalization;
using System.Text.Json;

namespace Swarm.Model.Templates;

/// <summary>A function, or a field that takes arguments like `.Label "key"`.</summary>
public delegate object? TemplateFunction(IReadOnlyList<object?> arguments);

/// <summary>
/// The values used by templates, with Go's semantics: null, string, bool, long, double, lists, string maps,
/// <see cref="TemplateFunction"/>, <see cref="TemplateScalar"/>, <see cref="TemplateMap"/>, named fields (a dictionary of objects, in
/// which every field exists), and JSON.
/// </summary>
internal static class TemplateValue
{
    /// <summary>
    /// Properties of the Engine API whose JSON objects are maps, so that their keys are data rather than field names.
    /// </summary>
    private static readonly HashSet<string> MapNames =
    [
        "Annotations",
        "Config",
        "DriverOpts",
        "ExposedPorts",
        "GenericResources",
        "Labels",
        "Networks",
        "Options",
        "Opts",
        "Ports",
        "Storage",
        "StorageOpt",
        "Sysctls",
        "Tmpfs",
        "Volumes",
    ];

    /// <summary>Lists of the Engine API that it writes as null if they are empty.</summary>
    private static readonly HashSet<string> ListNames =
    [
        "Aliases",
        "Binds",
        "BlkioWeightDevice",
        "CapAdd",
        "CapDrop",
        "Cmd",
        "DNSNames",
        "DeviceCgroupRules",
        "DeviceRequests",
        "Devices",
        "Dns",
        "DnsOptions",
        "DnsSearch",
        "Entrypoint",
        "Env",
        "ExecIDs",
        "ExtraHosts",
        "GroupAdd",
        "Links",
        "MaskedPaths",
        "Mounts",
        "OnBuild",
        "ReadonlyPaths",
        "RepoDigests",
        "RepoTags",
        "SecurityOpt",
        "Shell",
        "Ulimits",
        "VolumesFrom",
    ];

    /// <summary>Maps whose keys a user chooses, so that templates may name one that does not exist.</summary>
    private static readonly HashSet<string> UserMaps =
    [
        "Annotations",
        "Containers",
        "DriverOpts",
        "Labels",
        "Networks",
        "Options",
        "Sysctls",
    ];

    /// <summary>An empty map that is not null in JSON.</summary>
    private static readonly IReadOnlyDictionary<string, object?> EmptyMap = new Dictionary<string, object?>();

    /// <summary>
    /// The value of a field missing in a JSON object. It is false in conditions, and an error if its fields are
    /// accessed.
    /// </summary>
    /// <param name="HasZero">Whether the field exists in the API's types. Otherwise, it cannot be printed.</param>
    internal sealed record Missing(string Name, bool HasZero = false, object? Zero = null)
    {
        internal string Message => $"map has no entry for key \"{Name}\"";

        /// <summary>Returns the value that functions get.</summary>
        /// <exception cref="FormatException">The field does not exist.</exception>
        internal object? Value => HasZero ? Zero : throw new FormatException(Message);
    }

    /// <summary>
    /// The value of a missing entry in a map whose keys the user chooses, and of all fields of that value.
    /// </summary>
    private sealed record NoValue
    {
        internal static readonly NoValue Instance = new();

        public override string ToString() => "<no value>";
    }

    /// <summary>Converts JSON scalars to values, and all integers to a single type.</summary>
    internal static object? Normalize(object? value) =>
        value switch
        {
            JsonElement json => json.ValueKind switch
            {
                JsonValueKind.String => json.GetString(),
                JsonValueKind.True => true,
                JsonValueKind.False => false,
                JsonValueKind.Null or JsonValueKind.Undefined => null,
                JsonValueKind.Number when json.TryGetInt64(out var whole) => whole,
                JsonValueKind.Number => json.GetDouble(),
                _ => json,
            },
            int or uint or short or ushort or byte or sbyte => Convert.ToInt64(value, CultureInfo.InvariantCulture),
            ulong large => large <= long.MaxValue ? (long)large : (double)large,
            float single => (double)single,
            _ => value,
        };

    /// <summary>
    /// Returns whether `if`, `with`, `and`, `or` and `not` treat a value as true: everything except the zero value of
    /// each type.
    /// </summary>
    internal static bool IsTrue(object? value) =>
        value switch
        {
            null or Missing or NoValue => false,
            TemplateScalar scalar => IsTrue(scalar.Value),
            TemplateMap map => map.Entries.Count > 0,
            string text => text.Length > 0,
            bool truth => truth,
            long number => number != 0,
            double number => number != 0,
            JsonElement { ValueKind: JsonValueKind.Object } json => json.EnumerateObject().Any(),
            JsonElement json => json.GetArrayLength() > 0,
            IReadOnlyDictionary<string, object?> fields => !ReferenceEquals(fields, EmptyMap),
            ICollection list => list.Count > 0,
            IEnumerable list => list.Cast<object?>().Any(),
            _ => true,
        };

    /// <summary>Returns a field of a value, or an entry of a map.</summary>
    /// <param name="parent">Name of the field that the value was read from, or empty.</param>
    /// <exception cref="FormatException">The value has no such field, or no fields at all.</exception>
    internal static object? Field(object? of, string name, string parent = "")
    {
        switch (of)
        {
            case NoValue:
            case not null when ReferenceEquals(of, EmptyMap) || ReferenceEquals(of, TemplateNil.Map):
                return NoValue.Instance;
            case TemplateMap map:
                return Normalize(map.Find(name, NoValue.Instance));
            case TemplateScalar scalar when name == "String":
                return scalar.Text;
            case TemplateScalar scalar when scalar.Method(name) is { } result:
                return Normalize(result);
            case IReadOnlyDictionary<string, object?> fields:
                return fields.TryGetValue(name, out var field)
                    ? Normalize(field)
                    : throw new FormatException($"can't evaluate field {name} in type object");
            case IReadOnlyDictionary<string, string> map:
                return map.TryGetValue(name, out var text) ? text : throw new FormatException(new Missing(name).Message);
            case JsonElement { ValueKind: JsonValueKind.Object } json:
                return JsonField(json, name) is { } found ? PresentField(found, name) : AbsentField(name, parent);
            case Missing missing:
                throw new FormatException(missing.Message);
            case null:
                throw new FormatException($"nil pointer evaluating interface {{}}.{name}");
            default:
                throw new FormatException($"can't evaluate field {name} in type {TypeName(of)}");
        }
    }

    private static object? PresentField(JsonElement value, string name) =>
        value.ValueKind switch
        {
            JsonValueKind.Null when MapNames.Contains(name) => TemplateNil.Map,
            JsonValueKind.Null when ListNames.Contains(name) => TemplateNil.List,
            JsonValueKind.Object when MapNames.Contains(name) && !value.EnumerateObject().Any() => EmptyMap,
            _ => Normalize(value),
        };

    private static object AbsentField(string name, string parent) =>
        OmittedFields.TryGetZero(parent, name, out var zero) ? new Missing(name, HasZero: true, zero)
        : UserMaps.Contains(parent) ? NoValue.Instance
        : new Missing(name);

    /// <summary>
    /// Finds a field regardless of case, because Go's field names often differ from the JSON keys only in case: ID is
    /// Id in a container and ID in a service.
    /// </summary>
    private static JsonElement? JsonField(JsonElement json, string name)
    {
        if (json.TryGetProperty(name, out var exact))
        {
            return exact;
        }

        foreach (var property in json.EnumerateObject())
        {
            if (property.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
            {
                return property.Value;
            }
        }

        return null;
    }

    /// <summary>Returns the entries visited by `range`, with their keys in order or indexes starting at 0.</summary>
    /// <exception cref="FormatException">The value cannot be iterated.</exception>
    internal static IEnumerable<(object Key, object? Value)> Entries(object? value) =>
        value switch
        {
            null or Missing or NoValue => [],
            long count => Numbers(count),
            TemplateMap map => map.Entries.Select(entry => (entry.Key, Normalize(entry.Value))),
            JsonElement { ValueKind: JsonValueKind.Object } json => json.EnumerateObject()
                .OrderBy(property => property.Name, StringComparer.Ordinal)
                .Select(property => ((object)property.Name, Normalize(property.Value))),
            JsonElement json => json.EnumerateArray().Select((item, index) => ((object)(long)index, Normalize(item))),
            IReadOnlyDictionary<string, string> map => map.OrderBy(pair => pair.Key, StringComparer.Ordinal)
                .Select(pair => ((object)pair.Key, (object?)pair.Value)),
            IEnumerable list and not (string or IReadOnlyDictionary<string, object?>) => list.Cast<object?>()
                .Select((item, index) => ((object)(long)index, Normalize(item))),
            // Go quotes the value, which may be a secret.
            string or IReadOnlyDictionary<string, object?> => throw new FormatException($"range can't iterate over {TypeName(value)}"),
            _ => throw new FormatException($"range can't iterate over {Print(value)}"),
        };

    private static IEnumerable<(object Key, object? Value)> Numbers(long count)
    {
        for (var number = 0L; number < count; number++)
        {
            yield return (number, number);
        }
    }

    /// <exception cref="FormatException">The value has no length.</exception>
    internal static long Length(object? value) =>
        value switch
        {
            string text => System.Text.Encoding.UTF8.GetByteCount(text),
            null or Missing or NoValue => 0,
            long or double or bool => throw new FormatException($"len of type {TypeName(value)}"),
            TemplateMap map => map.Entries.Count,
            JsonElement { ValueKind: JsonValueKind.Object } json => json.GetPropertyCount(),
            IReadOnlyDictionary<string, string> map => map.Count,
            IReadOnlyList<object?> list => list.Count,
            _ => Entries(value).LongCount(),
        };

    /// <summary>Prints a value like fmt's %v.</summary>
    internal static string Print(object? value) => Print(value, isMap: false);

    private static string Print(object? value, bool isMap) =>
        Normalize(value) switch
        {
            null => "<nil>",
            Missing missing => Print(missing.Value),
            TemplateMap map => PrintMap(map.Entries.Select(entry => (Print(entry.Key), Print(entry.Value)))),
            string text => text,
            bool truth => truth ? "true" : "false",
            long number => number.ToString(CultureInfo.InvariantCulture),
            double number => GoFormat.Real(number),
            JsonElement { ValueKind: JsonValueKind.Object } json when isMap || !LooksLikeStruct(json) => PrintMap(
                json.EnumerateObject().Select(one => (one.Name, PrintMember(one.Value, one.Name)))
            ),
            JsonElement { ValueKind: JsonValueKind.Object } json =>
                $"{{{string.Join(' ', json.EnumerateObject().Select(one => PrintMember(one.Value, one.Name)))}}}",
            JsonElement json => $"[{string.Join(' ', json.EnumerateArray().Select(item => PrintMember(item, "")))}]",
            IReadOnlyDictionary<string, string> map => PrintMap(map.Select(pair => (pair.Key, pair.Value))),
            IReadOnlyDictionary<string, object?> map when ReferenceEquals(map, EmptyMap) => "map[]",
            IReadOnlyDictionary<string, object?> fields => $"{{{string.Join(' ', fields.Values.Select(Print))}}}",
            IEnumerable list => $"[{string.Join(' ', list.Cast<object?>().Select(Print))}]",
            var other => other.ToString() ?? "",
        };

    private static string PrintMap(IEnumerable<(string Key, string Value)> entries) =>
        $"map[{string.Join(' ', entries.OrderBy(one => one.Key, StringComparer.Ordinal).Select(one => $"{one.Key}:{one.Value}"))}]";

    private static string PrintMember(JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.Null ? "<nil>" : Print(value, MapNames.Contains(name));

    /// <summary>
    /// Returns whether a JSON object was a struct in Go. JSON does not say this, but structs have capitalized keys of
    /// letters and digits.
    /// </summary>
    private static bool LooksLikeStruct(JsonElement json) =>
        json.EnumerateObject()
            .All(one => one.Name.Length > 0 && char.IsAsciiLetterUpper(one.Name[0]) && one.Name.All(char.IsAsciiLetterOrDigit));

    internal static string TypeName(object? value) =>
        Normalize(value) switch
        {
            null => "<nil>",
            TemplateScalar scalar => scalar.TypeName,
            TemplateMap map => $"map[string]{TypeName(map.Zero)}",
            IReadOnlyDictionary<string, string> => "map[string]string",
            byte[] => "[]uint8",
            IReadOnlyList<object?> list => "[]" + (list.Count > 0 ? TypeName(list[0]) : "string"),
            string => "string",
            bool => "bool",
            long => "int",
            double => "float64",
            JsonElement { ValueKind: JsonValueKind.Array } => "[]interface {}",
            JsonElement => "map[string]interface {}",
            _ => "object",
        };
}
