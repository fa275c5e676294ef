using System.Globalization;
using Swarm.Compose;
using Swarm.Compose.Tree;

namespace Swarm.Chaos.Yaml;

/// <summary>
/// A YAML mapping that is read key by key. <see cref="End"/> rejects keys that were not read, except extensions (`x-...`), which
/// hold anchors as in compose files.
/// </summary>
internal sealed class YamlMap(ComposeMap map)
{
    private readonly List<string> _read = [];

    /// <exception cref="YamlMapException">The text is not a single YAML document with a mapping.</exception>
    public static YamlMap Parse(string file, TextReader text)
    {
        IReadOnlyList<ComposeMap> documents;
        try
        {
            documents = YamlTree.Read(file, text);
        }
        catch (ComposeException e)
        {
            throw new YamlMapException(e.Message, e);
        }

        if (documents is not [var root])
        {
            throw new YamlMapException($"{file}: expected a single YAML document with a mapping");
        }

        return new YamlMap(root);
    }

    public string Text(string key) => TextOrNull(key) ?? throw Missing(key);

    public string? TextOrNull(string key) =>
        Take(key) switch
        {
            null => null,
            ComposeScalar { Text.Length: > 0 } scalar => scalar.Text,
            var other => throw Wrong(other.At, $"'{key}' must be a string or a number"),
        };

    public bool Has(string key) => map[key] is not null;

    public bool HasMap(string key) => map[key] is ComposeMap;

    /// <summary>Reads a list of strings. A single string is a list of one.</summary>
    public IReadOnlyList<string>? TextsOrNull(string key) =>
        Take(key) switch
        {
            null => null,
            ComposeScalar { Text.Length: > 0 } scalar => [scalar.Text],
            ComposeList { Items.Count: > 0 } list =>
            [
                .. list.Items.Select(item =>
                    (item as ComposeScalar)?.Text ?? throw Wrong(item.At, $"each item of '{key}' must be a string")
                ),
            ],
            var other => throw Wrong(other.At, $"'{key}' must be a string or a list of strings"),
        };

    public YamlMap Map(string key) => MapOrNull(key) ?? throw Missing(key);

    public YamlMap? MapOrNull(string key) =>
        Take(key) switch
        {
            null => null,
            ComposeMap inner => new YamlMap(inner),
            var other => throw Wrong(other.At, $"'{key}' must be a mapping"),
        };

    /// <summary>Reads a list of mappings, which must not be empty.</summary>
    public IReadOnlyList<YamlMap> Maps(string key) =>
        Take(key) switch
        {
            null => throw Missing(key),
            ComposeList { Items.Count: > 0 } list =>
            [
                .. list.Items.Select(item => new YamlMap(
                    item as ComposeMap ?? throw Wrong(item.At, $"each item of '{key}' must be a mapping")
                )),
            ],
            var other => throw Wrong(other.At, $"'{key}' must be a non-empty list"),
        };

    /// <summary>Reads a list of mappings, a single one or none.</summary>
    public IReadOnlyList<YamlMap> AnyMaps(string key)
    {
        if (map[key] is ComposeList)
        {
            return Maps(key);
        }

        return MapOrNull(key) is { } single ? [single] : [];
    }

    /// <summary>Reads a mapping of names to strings, which may be absent.</summary>
    public Dictionary<string, string> Pairs(string key) => MapOrNull(key)?.Pairs() ?? [];

    /// <summary>Returns what was read from the mapping, after <see cref="End"/>.</summary>
    public T Ended<T>(T value)
    {
        End();
        return value;
    }

    /// <summary>Reads a value with <paramref name="read"/>, which returns <c>null</c> for invalid input.</summary>
    public T Read<T>(string key, Func<string, T?> read, string expected)
        where T : struct
    {
        var text = Text(key);
        return read(text) ?? throw Wrong(key, $"'{key}' must be {expected}, not '{text}'");
    }

    public T Read<T>(string key, Func<string, T?> read, string expected, T otherwise)
        where T : struct => Has(key) ? Read(key, read, expected) : Otherwise(key, otherwise);

    public T? ReadOrNull<T>(string key, Func<string, T?> read, string expected)
        where T : struct => Has(key) ? Read(key, read, expected) : Otherwise<T?>(key, null);

    /// <summary>Reads a key that is absent or has one word as its value, such as `duplicates: allow`.</summary>
    public bool Says(string key, string word) => Read<bool>(key, text => text == word ? true : null, $"'{word}'", otherwise: false);

    public bool IsOn(string key) => Read<bool>(key, text => bool.TryParse(text, out var isOn) ? isOn : null, "true or false", false);

    public int Number(string key, int least, int most) =>
        Read(key, text => ParseInt(text, least, most), $"a number from {least} to {most}");

    public int Number(string key, int least, int most, int otherwise) =>
        Read(key, text => ParseInt(text, least, most), $"a number from {least} to {most}", otherwise);

    /// <summary>Checks that every key has been read.</summary>
    /// <exception cref="YamlMapException">The mapping has an unknown key.</exception>
    public void End()
    {
        if (map.Entries.Keys.FirstOrDefault(name => !_read.Contains(name) && !Section.IsExtension(name)) is { } unknown)
        {
            throw Wrong(unknown, $"unknown key '{unknown}': expected {string.Join(", ", _read.Distinct())}");
        }
    }

    /// <param name="key">The key whose line is reported. <c>null</c> for the start of the mapping.</param>
    public YamlMapException Wrong(string? key, string message) => Wrong((key is null ? null : map[key]?.KeyAt) ?? map.At, message);

    public YamlMapException Missing(string key) =>
        map.Entries.Keys.FirstOrDefault(name => !_read.Contains(name) && IsNear(name, key)) is { } misspelled
            ? Wrong(misspelled, $"unknown key '{misspelled}': did you mean '{key}'?")
            : Wrong(map.At, $"'{key}' is missing");

    /// <summary>Whether one word becomes the other by one edit, or by two if both are long.</summary>
    private static bool IsNear(string word, string other) =>
        Model.Suggestions.Distance(word, other) <= (Math.Min(word.Length, other.Length) <= 4 ? 1 : 2);

    private static YamlMapException Wrong(Origin at, string message) => new($"{at}: {message}");

    private Dictionary<string, string> Pairs() => map.Entries.Keys.ToDictionary(name => name, Text);

    private ComposeValue? Take(string key)
    {
        _read.Add(key);
        return map[key];
    }

    private T Otherwise<T>(string key, T value)
    {
        _read.Add(key);
        return value;
    }

    private static int? ParseInt(string text, int least, int most) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= least && number <= most
            ? number
            : null;
}

/// <summary>The file is invalid. The message names the place, and is meant for the user.</summary>
internal sealed class YamlMapException(string message, Exception? inner = null) : Exception(message, inner);
