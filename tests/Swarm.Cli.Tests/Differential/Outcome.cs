using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.WebUtilities;

namespace Swarm.Cli.Tests.Differential;

/// <summary>What a command line did: its exit status, and one fact for each value in its requests that is not a default.</summary>
internal sealed partial record Outcome(ClientRun Run, IReadOnlySet<string> Facts)
{
    /// <summary>Lists whose order has no meaning. Docker's client builds some of them from maps, in a random order.</summary>
    private static readonly string[] Sets =
    [
        .. "Binds Env Hosts Mounts Groups Constraints Ports Networks Secrets Configs Ulimits GenericResources".Split(' '),
        .. "Nameservers Search Options Aliases".Split(' '),
    ];

    /// <summary>What an engine uses for a field that is missing, where that is not the zero value.</summary>
    private static readonly (string Field, string Value)[] Defaults =
    [
        (".MemorySwappiness", "-1"),
        (".StopTimeout", "none"),
        (".StopGracePeriod", "none"),
        (".HostConfig.Init", "none"),
        (".HostConfig.RestartPolicy.Name", "no"),
        (".RestartPolicy.Condition", "any"),
        (".RestartPolicy.Delay", "5000000000"),
        (".Monitor", "5000000000"),
        (".Protocol", "tcp"),
        (".FailureAction", "pause"),
        (".Order", "stop-first"),
        (".EndpointSpec.Mode", "vip"),
        (".Replicas", "1"),
        (".MaxConcurrent", "1"),
        ("?registryAuthFrom", "spec"),
    ];

    public static Outcome Of(ClientRun run, IEnumerable<(string Method, string PathAndQuery, string Body)> requests)
    {
        var facts = new SortedSet<string>(StringComparer.Ordinal) { $"status {run.Status}" };
        foreach (var (method, target, body) in requests.Where(request => request.Method is not ("GET" or "HEAD")))
        {
            var parts = RecordingEngine.Unversioned(target).Split('?', 2);
            if (parts[0].EndsWith("/wait", StringComparison.Ordinal))
            {
                continue;
            }

            var request = $"{method} {parts[0]}";
            facts.Add(request);
            foreach (var (name, value) in QueryHelpers.ParseQuery(parts.ElementAtOrDefault(1)))
            {
                facts.UnionWith(Fact($"{request}?{name}", value == "true" ? "1" : value.ToString().Replace("docker.io/library/", "")));
            }

            facts.UnionWith(body.StartsWith('{') ? Flatten(request + " ", JsonElement.Parse(body)) : []);
        }

        return new Outcome(run, facts);
    }

    private static IEnumerable<string> Flatten(string path, JsonElement json)
    {
        switch (json.ValueKind)
        {
            case JsonValueKind.Object when path.EndsWith(".ReplicatedJob", StringComparison.Ordinal):
                var concurrent = json.TryGetProperty("MaxConcurrent", out var most) ? most.GetInt64() : 1;
                return
                [
                    $"{path}: {concurrent} of {(json.TryGetProperty("TotalCompletions", out var total) ? total.GetInt64() : concurrent)}",
                ];
            case JsonValueKind.Object
                when path.EndsWith(".Global", StringComparison.Ordinal) || path.EndsWith(".GlobalJob", StringComparison.Ordinal):
                return [path];
            case JsonValueKind.Object when Map().IsMatch(path):
                return json.EnumerateObject().Select(entry => $"{path}[{entry.Name}] = {Inline(entry.Value)}");
            case JsonValueKind.Object:
                return json.EnumerateObject().SelectMany(field => Flatten($"{path}.{field.Name}", field.Value));
            case JsonValueKind.Array when path.EndsWith(".Env", StringComparison.Ordinal):
                var variables = json.EnumerateArray().Select(item => item.GetString()!).GroupBy(text => text.Split('=')[0]);
                return variables.Select(variable => $"{path} has {variable.Last()}");
            case JsonValueKind.Array when path.Contains(".Capability", StringComparison.Ordinal):
                return json.EnumerateArray().Select(item => $"{path} has {item.GetString()!.ToUpperInvariant().Replace("CAP_", "")}");
            case JsonValueKind.Array when Sets.Contains(path.Split('.')[^1]):
                return json.EnumerateArray().Select(item => $"{path} has {Inline(item)}");
            case JsonValueKind.Array when path.EndsWith(".ConsoleSize", StringComparison.Ordinal):
            case JsonValueKind.Null:
                return [];
            case JsonValueKind.Array:
                return json.EnumerateArray().Select((item, index) => $"{path}[{index}] = {Inline(item)}");
            default:
                return Fact(path, json.ValueKind == JsonValueKind.String ? json.GetString()! : json.GetRawText());
        }
    }

    private static string Inline(JsonElement json) => string.Join(", ", Flatten("", json).Order(StringComparer.Ordinal));

    private static IEnumerable<string> Fact(string path, string value)
    {
        var usual = Array.Find(Defaults, known => path.EndsWith(known.Field, StringComparison.Ordinal)).Value;
        var isZeroUsual = path.Length > 0 && (usual is null || path.EndsWith(".Monitor", StringComparison.Ordinal));
        var isDefault = value == "" || value == usual || (isZeroUsual && value is "0" or "false");
        return isDefault ? [] : [path.Length == 0 ? value : $"{path} = {value}"];
    }

    /// <summary>Objects whose keys count even if their values are empty.</summary>
    [GeneratedRegex(@"\.(Labels|Annotations|Sysctls|Tmpfs|Volumes|ExposedPorts|PortBindings|StorageOpt|Options|Config|DriverOpts)$")]
    private static partial Regex Map();
}
