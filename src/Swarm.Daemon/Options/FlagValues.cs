namespace Swarm.Daemon.Options;

/// <summary>Given flags with their values as text, in order. The values are valid but not yet converted.</summary>
public sealed class FlagValues
{
    private readonly Dictionary<string, List<string>> _values = [];

    public bool Has(string name) => _values.ContainsKey(name);

    public void Add(string name, string value)
    {
        if (!_values.TryGetValue(name, out var values))
        {
            _values[name] = values = [];
        }

        values.Add(value);
    }

    /// <summary>Records a flag without a value, such as an empty list in the configuration file.</summary>
    public void Mention(string name) => _values.TryAdd(name, []);

    public IReadOnlyList<string> All(string name) => _values.GetValueOrDefault(name) ?? [];

    /// <summary>Returns `null` if the flag was not given.</summary>
    public string? Last(string name) => All(name) is [.., var last] ? last : null;

    /// <summary>Formats a flag's value as Docker does in its messages.</summary>
    public string Show(DaemonFlag flag) =>
        flag.Kind switch
        {
            FlagKind.List => $"[{string.Join(' ', All(flag.Name))}]",
            FlagKind.Map => $"map[{string.Join(' ', All(flag.Name).Select(pair => string.Join(':', pair.Split('=', 2))))}]",
            FlagKind.Bool => GoBool.Parse(Last(flag.Name)!) == true ? "true" : "false",
            _ => Last(flag.Name) ?? "",
        };

    /// <summary>Merges these values over those of the configuration file. Values of a flag that both may set are combined.</summary>
    public FlagValues Over(FlagValues file)
    {
        var merged = new FlagValues();
        foreach (var values in new[] { file, this })
        {
            foreach (var (name, list) in values._values)
            {
                merged.Mention(name);
                list.ForEach(value => merged.Add(name, value));
            }
        }

        return merged;
    }
}

/// <summary>Parses a bool as Go's strconv.ParseBool does.</summary>
internal static class GoBool
{
    /// <returns>`null` if the text is not a bool.</returns>
    public static bool? Parse(string text) =>
        text switch
        {
            "1" or "t" or "T" or "TRUE" or "true" or "True" => true,
            "0" or "f" or "F" or "FALSE" or "false" or "False" => false,
            _ => null,
        };
}
