using System.Text.Json;
using Swarm.Engine.Configuration;
using Swarm.Linux;

namespace Swarm.Daemon.Options;

/// <summary>
/// Reads daemon.json. It has the same settings as the command line, some under other keys. Unknown keys are refused,
/// and so are settings that are also given as flags, except those that merge.
/// </summary>
public sealed class ConfigurationFile
{
    /// <summary>Bytes. Larger files are refused.</summary>
    private const int MaximumSize = 1 << 20;

    /// <summary>Keys whose value is an object. Any other object, such as "proxies", only groups settings.</summary>
    private static readonly string[] ObjectKeys =
    [
        "runtimes",
        "log-opts",
        "default-network-opts",
        "default-ulimits",
        "features",
        "builder",
    ];

    public FlagValues Values { get; } = new();

    /// <summary>The key "runtimes", by name.</summary>
    public Dictionary<string, RuntimeDefinition> Runtimes { get; } = [];

    /// <summary>The key "builder".</summary>
    public CacheLimits CacheLimits { get; private set; } = new();

    /// <summary>A sentence for each key that has no effect.</summary>
    public List<string> Remarks { get; } = [];

    /// <exception cref="FlagException">The file is not JSON, has an unknown key or a wrong value, or conflicts with a flag.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static ConfigurationFile Read(string path, FlagValues commandLine)
    {
        try
        {
            return Parse(TextFile.Read(path, maxBytes: MaximumSize), commandLine);
        }
        catch (TextFileException e)
        {
            throw new FlagException($"unable to configure the Docker daemon with file {path}: {e.Detail}");
        }
        catch (FlagException e)
        {
            throw new FlagException($"unable to configure the Docker daemon with file {path}: {e.Message}");
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new FileNotFoundException(
                $"unable to configure the Docker daemon with file {path}: open {path}: no such file or directory",
                e
            );
        }
        catch (UnauthorizedAccessException e)
        {
            throw new IOException($"unable to configure the Docker daemon with file {path}: open {path}: permission denied", e);
        }
    }

    public static ConfigurationFile Parse(string text, FlagValues commandLine)
    {
        var file = new ConfigurationFile();
        var root = JsonFile.Parse(text, "daemon.json");
        if (root.ValueKind != JsonValueKind.Object)
        {
            throw new FlagException($"json: cannot unmarshal {GoName(root)} into Go value of type map[string]interface {{}}");
        }

        var settings = Flatten(root).ToList();
        CheckKeys(settings);
        CheckConflicts(settings, commandLine);
        foreach (var (key, value) in settings)
        {
            file.Apply(key, value);
        }

        file.Remarks.AddRange(IgnoredSettings.InObjects(settings));
        return file;
    }

    private static IEnumerable<(string Key, JsonElement Value)> Flatten(JsonElement root)
    {
        foreach (var property in root.EnumerateObject())
        {
            if (property.Value.ValueKind == JsonValueKind.Object && !ObjectKeys.Contains(property.Name))
            {
                foreach (var inner in property.Value.EnumerateObject())
                {
                    yield return (inner.Name, inner.Value);
                }
            }
            else
            {
                yield return (property.Name, property.Value);
            }
        }
    }

    private static void CheckKeys(List<(string Key, JsonElement Value)> settings)
    {
        var unknown = settings
            .Select(setting => setting.Key)
            .Where(key => FlagOf(key) is null && key != "builder" && !DaemonFlags.FileOnly.ContainsKey(key))
            .Distinct()
            .ToList();
        if (unknown.Count > 0)
        {
            throw new FlagException($"the following directives don't match any configuration option: {string.Join(", ", unknown)}");
        }
    }

    private static void CheckConflicts(List<(string Key, JsonElement Value)> settings, FlagValues commandLine)
    {
        var conflicts = settings
            .Select(setting => (setting.Key, setting.Value, Flag: FlagOf(setting.Key)))
            .Where(setting => setting.Flag is { Merges: false } flag && commandLine.Has(flag.Name))
            .Select(setting =>
                $"{setting.Key}: (from flag: {Masked(setting.Key, commandLine.Show(setting.Flag!))}, from file: "
                + $"{Masked(setting.Key, GoText(setting.Value))})"
            )
            .ToList();
        if (conflicts.Count > 0)
        {
            throw new FlagException(
                $"the following directives are specified both as a flag and in the configuration file: {string.Join(", ", conflicts)}"
            );
        }
    }

    /// <summary>Maps host-gateway-ip, the older key for a single address, to the flag for the list.</summary>
    private static DaemonFlag? FlagOf(string key) =>
        DaemonFlags.All.FirstOrDefault(flag =>
            flag.Key.Length > 0 && (flag.Key == key || (flag.Name == "host-gateway-ip" && key == flag.Name))
        );

    private void Apply(string key, JsonElement value)
    {
        if (key == "builder")
        {
            ApplyBuilder(value);
            return;
        }

        if (FlagOf(key) is not { } flag)
        {
            Remarks.Add($"{key} {DaemonFlags.FileOnly[key]}");
            return;
        }

        if (flag.Name == "add-runtime")
        {
            ApplyRuntimes(value);
            return;
        }

        Values.Mention(flag.Name);
        foreach (var text in Texts(flag, key, value))
        {
            if (flag.FindError(text) is { } error)
            {
                throw new FlagException(UrlPasswords.Mask($"{key}: {error}", text));
            }

            Values.Add(flag.Name, text);
        }
    }

    private static IEnumerable<string> Texts(DaemonFlag flag, string key, JsonElement value) =>
        (flag.Kind, value.ValueKind) switch
        {
            (_, JsonValueKind.Null) => [],
            (FlagKind.Bool, JsonValueKind.True or JsonValueKind.False) => [value.GetBoolean() ? "true" : "false"],
            (FlagKind.Number, JsonValueKind.Number) => [value.GetRawText()],
            (FlagKind.Text, JsonValueKind.Number) when flag.Name is "default-shm-size" or "image-upload-rate" => [value.GetRawText()],
            (FlagKind.Text or FlagKind.Address, JsonValueKind.String) => [value.GetString()!],
            (FlagKind.List, JsonValueKind.String) when key == "host-gateway-ip" => [value.GetString()!],
            (FlagKind.List, JsonValueKind.Array) when flag.Name == "default-address-pool" => value.EnumerateArray().Select(Pool),
            (FlagKind.List, JsonValueKind.Array) => value
                .EnumerateArray()
                .Select(item => item.ValueKind == JsonValueKind.String ? item.GetString()! : throw Mismatch(key, item, "string")),
            (FlagKind.Map, JsonValueKind.Object) when flag.Name == "default-ulimit" => value.EnumerateObject().Select(Ulimit),
            (FlagKind.Map, JsonValueKind.Object) when flag.Name == "default-network-opt" => value
                .EnumerateObject()
                .SelectMany(driver =>
                    driver.Value.ValueKind == JsonValueKind.Object
                        ? driver.Value.EnumerateObject().Select(option => $"{driver.Name}={option.Name}={String(key, option.Value)}")
                        : throw Mismatch(key, driver.Value, "map[string]string")
                ),
            (FlagKind.Map, JsonValueKind.Object) when flag.Name == "feature" => value
                .EnumerateObject()
                .Select(feature =>
                    feature.Value.ValueKind is JsonValueKind.True or JsonValueKind.False
                        ? $"{feature.Name}={GoText(feature.Value)}"
                        : throw Mismatch(key, feature.Value, "bool")
                ),
            (FlagKind.Map, JsonValueKind.Object) => value.EnumerateObject().Select(pair => $"{pair.Name}={String(key, pair.Value)}"),
            _ => throw Mismatch(
                key,
                value,
                flag.Kind switch
                {
                    FlagKind.Bool => "bool",
                    FlagKind.Number => "int",
                    FlagKind.List => "[]string",
                    FlagKind.Map => "map[string]string",
                    _ => "string",
                }
            ),
        };

    private static string Pool(JsonElement pool) =>
        pool.ValueKind == JsonValueKind.Object
        && pool.TryGetProperty("base", out var network)
        && pool.TryGetProperty("size", out var size)
        && size.ValueKind == JsonValueKind.Number
            ? $"base={String("default-address-pools", network)},size={size.GetRawText()}"
            : throw new FlagException(
                "default-address-pools: each pool needs a base and a size, for example {\"base\": \"172.30.0.0/16\", \"size\": 24}"
            );

    private static string Ulimit(JsonProperty limit)
    {
        return limit.Value.ValueKind == JsonValueKind.Object
            ? $"{limit.Name}={Of("Soft")}:{Of("Hard")}"
            : throw Mismatch("default-ulimits", limit.Value, "units.Ulimit");

        string Of(string name) =>
            limit
                .Value.EnumerateObject()
                .Where(field =>
                    field.Name.Equals(name, StringComparison.OrdinalIgnoreCase) && field.Value.ValueKind == JsonValueKind.Number
                )
                .Select(field => field.Value.GetRawText())
                .LastOrDefault()
            ?? "0";
    }

    /// <summary>Earlier versions started with any value, so an invalid one must not stop an upgraded daemon.</summary>
    private void ApplyBuilder(JsonElement builder)
    {
        try
        {
            CacheLimits = CacheLimits.Read(builder);
        }
        catch (FlagException e)
        {
            CacheLimits = new CacheLimits(IsEnabled: false);
            Remarks.Add($"builder.gc is invalid, so nothing limits the build cache: {e.Message}");
        }
    }

    private void ApplyRuntimes(JsonElement runtimes)
    {
        if (runtimes.ValueKind != JsonValueKind.Object)
        {
            throw Mismatch("runtimes", runtimes, "map[string]system.Runtime");
        }

        foreach (var runtime in runtimes.EnumerateObject())
        {
            if (runtime.Value.ValueKind != JsonValueKind.Object)
            {
                throw Mismatch("runtimes", runtime.Value, "system.Runtime");
            }

            Runtimes[runtime.Name] = RuntimeDefinition.Read(runtime.Name, runtime.Value);
        }
    }

    internal static string String(string key, JsonElement value) =>
        value.ValueKind == JsonValueKind.String ? value.GetString()! : throw Mismatch(key, value, "string");

    private static FlagException Mismatch(string key, JsonElement value, string type) =>
        new($"json: cannot unmarshal {GoName(value)} into Go struct field Config.{key} of type {type}");

    private static string GoName(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.True or JsonValueKind.False => "bool",
            JsonValueKind.Number => "number",
            JsonValueKind.String => "string",
            JsonValueKind.Array => "array",
            _ => "object",
        };

    /// <summary>Formats a value as Go's %v prints the decoded value.</summary>
    private static string GoText(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.String => value.GetString()!,
            JsonValueKind.Array => $"[{string.Join(' ', value.EnumerateArray().Select(GoText))}]",
            JsonValueKind.Object =>
                $"map[{string.Join(' ', value.EnumerateObject().OrderBy(pair => pair.Name, StringComparer.Ordinal).Select(GoText))}]",
            JsonValueKind.Null => "<nil>",
            JsonValueKind.True => "true",
            JsonValueKind.False => "false",
            _ => value.GetRawText(),
        };

    private static string GoText(JsonProperty pair) => $"{pair.Name}:{GoText(pair.Value)}";

    private static string Masked(string key, string text) => key is "http-proxy" or "https-proxy" ? UrlPasswords.MaskProxy(text) : text;
}
