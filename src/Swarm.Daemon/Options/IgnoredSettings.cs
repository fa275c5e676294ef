using System.Text.Json;

namespace Swarm.Daemon.Options;

/// <summary>Finds the values of daemon.json that the daemon would ignore. It starts with them, but `--validate` fails.</summary>
internal static class IgnoredSettings
{
    private static readonly string[] Sizes = ["ReservedSpace", "KeepStorage", "MaxUsedSpace", "MinFreeSpace"];

    /// <summary>The switches whose remark says that they are always on.</summary>
    private static readonly string[] AlwaysOn = ["live-restore", "raw-logs"];

    /// <summary>Returns a sentence for each key inside an object that nothing reads. None quotes a value.</summary>
    internal static IEnumerable<string> InObjects(IReadOnlyList<(string Key, JsonElement Value)> settings)
    {
        var repeated = settings.CountBy(setting => setting.Key).Where(key => key.Value > 1).Select(key => $"{key.Key} is given twice");
        return repeated.Concat(settings.SelectMany(setting => Unread(setting.Key, setting.Key, setting.Value)));
    }

    /// <summary>Returns a sentence for each setting of the file that asks for something else than the daemon does.</summary>
    /// <param name="all">Also has the command line.</param>
    internal static IEnumerable<string> InValues(FlagValues file, FlagValues all, DaemonTls? tls)
    {
        foreach (var flag in DaemonFlags.All.Where(flag => file.Last(flag.Name) is [_, ..]))
        {
            var reason = flag.Name switch
            {
                "tlscert" or "tlskey" when tls is null => "has no effect without tls or tlsverify",
                "tlscacert" when tls is not { VerifiesClients: true } => "has no effect without tlsverify",
                "feature" when file.Map("feature").Any(feature => !IsFulfilled(feature.Key, isOn: feature.Value == "true")) =>
                    "can switch only cdi: buildkit is always on, and the others are off",
                _ => IsFulfilled(flag, all) ? null : flag.Remark,
            };
            if (reason is not null)
            {
                yield return $"{flag.Key} {reason}";
            }
        }
    }

    private static bool IsFulfilled(string feature, bool isOn) => feature == "cdi" || isOn == (feature == "buildkit");

    private static bool IsFulfilled(DaemonFlag flag, FlagValues values) =>
        flag switch
        {
            { Name: "graph" } => values.Given("data-root") is null,
            { Name: "ip6tables" } => values.Bool(flag.Name) == (values.Last("iptables") is null || values.Bool("iptables")),
            { Kind: FlagKind.Bool } => values.Bool(flag.Name) == AlwaysOn.Contains(flag.Name),
            _ => values.Last(flag.Name) == "0",
        };

    /// <param name="path">The keys that lead to the value.</param>
    /// <param name="shape">The same, with * for the names that the user chooses.</param>
    private static IEnumerable<string> Unread(string path, string shape, JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.Array)
        {
            return value.EnumerateArray().SelectMany(item => Unread(path, shape, item));
        }

        if (value.ValueKind != JsonValueKind.Object)
        {
            return [];
        }

        var keys = value.EnumerateObject().ToList();
        var repeated = keys.CountBy(key => key.Name).Where(key => key.Value > 1).Select(key => $"{path}.{key.Key} is given twice");
        return repeated.Concat(keys.SelectMany(OfKey));

        IEnumerable<string> OfKey(JsonProperty key)
        {
            var (inner, innerShape) = (
                $"{path}.{key.Name}",
                shape is "runtimes" or "default-ulimits" ? $"{shape}.*" : $"{shape}.{key.Name}"
            );
            return ProblemOf(shape, key) is { } problem ? [$"{inner} {problem}"] : Unread(inner, innerShape, key.Value);
        }
    }

    private static string? ProblemOf(string shape, JsonProperty key)
    {
        var isLimit = shape == "default-ulimits.*" && key.Name.ToLowerInvariant() is "soft" or "hard";
        if (isLimit && key.Value.ValueKind != JsonValueKind.Number)
        {
            return "is read as 0, because it is no number";
        }

        var areArguments = shape == "runtimes.*" && key.Name == "runtimeArgs";
        if (areArguments && key.Value.ValueKind is not (JsonValueKind.Array or JsonValueKind.Null))
        {
            return "has no effect, because it is no list";
        }

        string[]? known = shape.ToLowerInvariant() switch
        {
            "builder" => ["gc"],
            "builder.gc" => ["enabled", "policy", .. Sizes.Select(size => "default" + size)],
            "builder.gc.policy" => ["all", "filter", "keepDuration", .. Sizes],
            "default-ulimits.*" => ["Name", "Soft", "Hard"],
            "default-address-pools" => ["base", "size"],
            "runtimes.*" => ["path", "runtimeArgs", "runtimeType", "options"],
            "runtimes.*.options" => ["BinaryName"],
            _ => null,
        };
        var comparer = shape.StartsWith("runtimes", StringComparison.Ordinal) ? StringComparer.Ordinal : StringComparer.OrdinalIgnoreCase;
        return known?.Contains(key.Name, comparer) == false ? $"has no effect: the keys are {string.Join(", ", known)}" : null;
    }
}
