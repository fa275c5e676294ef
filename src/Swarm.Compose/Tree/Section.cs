using System.Globalization;
using Swarm.Engine;
using Swarm.Images;

namespace Swarm.Compose.Tree;

/// <summary>
/// Reads a map key by key. <see cref="End"/> rejects keys that have not been read. Extensions (`x-...`) are ignored.
/// </summary>
/// <param name="problems">Collects unknown and rejected keys, which are otherwise thrown.</param>
public sealed class Section(ComposeMap map, string path, ICollection<string> warnings, Action<ComposeException>? problems = null)
{
    private readonly HashSet<string> _read = new(StringComparer.Ordinal);

    internal string Path => path;

    internal Origin At => map.At;

    internal string Place => $"{map.KeyAt ?? map.At}: {path}";

    public IEnumerable<string> Keys => map.Entries.Keys.Where(key => !IsExtension(key));

    /// <summary>Returns whether the key exists and its value is not null.</summary>
    internal bool Has(string key) => map[key] is not (null or ComposeScalar { IsNull: true });

    internal ComposeValue? Value(string key)
    {
        _read.Add(key);
        return Has(key) ? map[key] : null;
    }

    public string? Text(string key) =>
        Value(key) switch
        {
            null => null,
            ComposeScalar scalar => scalar.Text,
            var other => throw Error(other, key, "must be a string or a number"),
        };

    public bool? Flag(string key) =>
        Read<bool>(
            key,
            text =>
                text.ToLowerInvariant() switch
                {
                    "true" or "yes" or "on" or "y" or "1" => true,
                    "false" or "no" or "off" or "n" or "0" => false,
                    _ => null,
                },
            "true or false"
        );

    internal long? Whole(string key) =>
        Read<long>(
            key,
            text => long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : null,
            "an integer"
        );

    internal ulong? Count(string key) =>
        Read<ulong>(
            key,
            text => ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null,
            "a non-negative integer"
        );

    internal decimal? Number(string key) =>
        Read<decimal>(
            key,
            text => decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number) ? number : null,
            "a non-negative number"
        );

    /// <summary>Reads a duration. Returns nanoseconds.</summary>
    internal long? Duration(string key) => Read(key, GoDuration.ParseOrNull, "a duration such as 10s or 1m30s");

    /// <summary>Reads a size. Returns bytes.</summary>
    public long? Bytes(string key) => Read<long>(key, text => ByteSize.TryParse(text, out var bytes) ? bytes : null, "a size such as 64m");

    /// <summary>Reads a file mode. Strings are octal. Numbers follow YAML 1.1: 0440 is octal, 440 is decimal.</summary>
    internal uint? Mode(string key) =>
        Value(key) switch
        {
            null => null,
            ComposeScalar scalar when ModeOf(scalar) is { } mode => mode,
            var other => throw Error(other, key, "must be a file mode such as 0440"),
        };

    /// <summary>Reads one of the given words. The comparison is case-sensitive.</summary>
    internal string? Word(string key, params string[] words) =>
        Text(key) is not { } text ? null
        : words.Contains(text, StringComparer.Ordinal) ? text
        : throw Error(key, $"'{text}' is not one of {string.Join(", ", words)}");

    /// <summary>Reads a list of strings or a single string. Returns <c>null</c> if the key is missing.</summary>
    public IReadOnlyList<string>? Texts(string key) =>
        Value(key) switch
        {
            null => null,
            ComposeScalar scalar => [scalar.Text],
            ComposeList list =>
            [
                .. list.Items.Select(
                    (item, index) => item is ComposeScalar scalar ? scalar.Text : throw Error(item, $"{key}[{index}]", "must be a string")
                ),
            ],
            var other => throw Error(other, key, "must be a list"),
        };

    /// <summary>Reads a map of strings, whose values may be null. Returns <c>null</c> if the key is missing.</summary>
    internal IReadOnlyDictionary<string, string?>? Pairs(string key) =>
        Value(key) switch
        {
            null => null,
            ComposeMap pairs => pairs.Entries.ToDictionary(
                pair => pair.Key,
                string? (pair) =>
                    pair.Value is ComposeScalar scalar
                        ? (scalar.IsNull ? null : scalar.Text)
                        : throw Error(pair.Value, $"{key}.{pair.Key}", "must be a string"),
                StringComparer.Ordinal
            ),
            var other => throw Error(other, key, "must be a mapping"),
        };

    public Section? Map(string key) =>
        Value(key) switch
        {
            null => null,
            ComposeMap inner => new Section(inner, PathOf(key), warnings, problems),
            var other => throw Error(other, key, "must be a mapping"),
        };

    /// <summary>Reads a list of maps. Returns an empty list if the key is missing.</summary>
    public IEnumerable<Section> Maps(string key) =>
        Value(key) switch
        {
            null => [],
            ComposeList list => list.Items.Select(
                (item, index) =>
                    item is ComposeMap inner
                        ? new Section(inner, PathOf($"{key}[{index}]"), warnings, problems)
                        : throw Error(item, $"{key}[{index}]", "must be a mapping")
            ),
            var other => throw Error(other, key, "must be a list"),
        };

    /// <summary>Returns every entry as a section. A null value becomes an empty section.</summary>
    public IEnumerable<(string Name, Section Section)> Entries()
    {
        foreach (var name in Keys)
        {
            yield return (name, Map(name) ?? new Section(ComposeMap.Empty(map.At), PathOf(name), warnings, problems));
        }
    }

    /// <summary>Ignores keys that have no effect in a cluster, and adds a warning for each.</summary>
    /// <param name="reason">Why, or what to write instead.</param>
    internal void Ignore(string[] keys, string reason)
    {
        foreach (var key in keys)
        {
            if (Value(key) is { } value)
            {
                var place = path.Length == 0 ? "" : path + ": ";
                warnings.Add($"{value.KeyAt ?? value.At}: {place}ignoring {key}: {reason}");
            }
        }
    }

    internal void Warn(string text) => warnings.Add($"{Place}: {text}");

    /// <exception cref="ComposeException">The key is set.</exception>
    internal void Reject(string key, string reason)
    {
        if (Value(key) is { } value and not ComposeList { Items.Count: 0 } and not ComposeScalar { Text: "false" })
        {
            Report(KeyError(value, key, reason));
        }
    }

    /// <summary>Completes the section.</summary>
    /// <exception cref="ComposeException">A key has not been read and is therefore unknown.</exception>
    public void End()
    {
        foreach (var (key, value) in map.Entries.Where(entry => !_read.Contains(entry.Key) && !IsExtension(entry.Key)))
        {
            Report(KeyError(value, key, "unknown key"));
        }
    }

    public ComposeException Error(string key, string message) => Error(map[key] ?? map, key, message);

    public ComposeException Error(string message) => new($"{map.At}: {path}: {message}");

    public static bool IsExtension(string key) => key.StartsWith("x-", StringComparison.Ordinal);

    private ComposeException Error(ComposeValue at, string key, string message) => new($"{at.At}: {PathOf(key)}: {message}");

    private ComposeException KeyError(ComposeValue value, string key, string message) =>
        new($"{value.KeyAt ?? value.At}: {PathOf(key)}: {message}");

    private void Report(ComposeException problem) => (problems ?? throw problem)(problem);

    private string PathOf(string key) => path.Length == 0 ? key : $"{path}.{key}";

    private T? Read<T>(string key, Func<string, T?> read, string expected)
        where T : struct => Text(key) is { } text ? read(text) ?? throw Error(key, $"invalid value '{text}': expected {expected}") : null;

    private static uint? ModeOf(ComposeScalar scalar)
    {
        var text = scalar.Text.StartsWith("0o", StringComparison.Ordinal) ? "0" + scalar.Text[2..] : scalar.Text;
        var isOctal = scalar.IsQuoted || text.StartsWith('0');
        if (text.Length is 0 or > 9 || !text.All(isOctal ? c => c is >= '0' and <= '7' : char.IsAsciiDigit))
        {
            return null;
        }

        return isOctal ? Convert.ToUInt32(text, 8) : uint.Parse(text, CultureInfo.InvariantCulture);
    }
}
