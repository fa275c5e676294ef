using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Swarm.Engine.Containers;
using Swarm.Images;

namespace Swarm.Api.Http;

/// <summary>
/// The `filters` parameter: a set of values for each key. An object matches if, for every key, it matches any of the values.
/// </summary>
internal sealed class Filters
{
    private readonly Dictionary<string, HashSet<string>> _values = new(StringComparer.Ordinal);

    private Filters() { }

    /// <exception cref="EngineException">400: the parameter has neither of Docker's JSON formats, or a key is not in
    /// <paramref name="allowed"/>.</exception>
    public static Filters Read(HttpContext context, params ReadOnlySpan<string> allowed)
    {
        var filters = Parse(context.QueryString("filters"));
        foreach (var key in filters._values.Keys)
        {
            if (!allowed.Contains(key))
            {
                throw EngineException.BadRequest($"invalid filter '{key}'");
            }
        }

        return filters;
    }

    internal static Filters Parse(string json)
    {
        var filters = new Filters();
        if (json is "" or "null")
        {
            return filters;
        }

        try
        {
            using var document = JsonDocument.Parse(json);
            foreach (var key in document.RootElement.EnumerateObject())
            {
                filters._values[key.Name] =
                    key.Value.ValueKind == JsonValueKind.Array
                        ? [.. key.Value.EnumerateArray().Select(value => value.GetString() ?? "")]
                        : [.. key.Value.EnumerateObject().Select(value => value.Name)];
            }

            return filters;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new EngineException(StatusCodes.Status400BadRequest, "invalid filter", e);
        }
    }

    public bool Has(string key) => _values.ContainsKey(key);

    public IReadOnlyCollection<string> this[string key] => _values.TryGetValue(key, out var values) ? values : [];

    /// <summary>Returns <c>true</c> if the filter is not set or contains <paramref name="value"/>.</summary>
    public bool Exact(string key, string value) => !_values.TryGetValue(key, out var expected) || expected.Contains(value);

    /// <summary>Returns <c>true</c> if the filter is not set or contains a prefix of <paramref name="value"/>.</summary>
    public bool Prefix(string key, string value) =>
        !_values.TryGetValue(key, out var expected) || expected.Any(prefix => value.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>
    /// Returns <c>true</c> if <paramref name="labels"/> has every `name` or `name=value` of the filter. `name=` matches any value.
    /// </summary>
    public bool Labels<TValue>(string key, IReadOnlyDictionary<string, TValue> labels)
        where TValue : class? => HasLabels(this[key], labels);

    /// <inheritdoc cref="Labels"/>
    public static bool HasLabels<TValue>(IEnumerable<string> all, IReadOnlyDictionary<string, TValue> labels)
        where TValue : class? => all.All(label => HasLabel(label.IndexOf('=') == label.Length - 1 ? label.TrimEnd('=') : label, labels));

    /// <summary>Like <see cref="Labels"/>, but `name=` needs an empty value, as for the objects of Docker's engine.</summary>
    internal bool ExactLabels<TValue>(string key, IReadOnlyDictionary<string, TValue> labels)
        where TValue : class? => this[key].All(label => HasLabel(label, labels));

    /// <summary>Returns <c>true</c> if <paramref name="labels"/> has none of the labels of the filter.</summary>
    public bool WithoutLabels<TValue>(string key, IReadOnlyDictionary<string, TValue> labels)
        where TValue : class? => !this[key].Any(label => HasLabel(label, labels));

    /// <summary>Returns <c>true</c> if the filter is not set, or has the value or a regular expression that matches it.</summary>
    internal bool Pattern(string key, string value) => Exact(key, value) || this[key].Any(pattern => IsMatch(value, pattern));

    /// <summary>Reads a boolean filter, such as dangling. Returns <c>null</c> if it is not set.</summary>
    /// <exception cref="EngineException">400: a value is not true, false, 1 or 0, or the values contradict each other.</exception>
    public bool? Bool(string key)
    {
        if (!_values.TryGetValue(key, out var values))
        {
            return null;
        }

        var isTrue = values.Contains("1") || values.Contains("true");
        var isFalse = values.Contains("0") || values.Contains("false");
        return isTrue != isFalse ? isTrue : throw EngineException.BadRequest($"invalid filter '{key}=[{string.Join(' ', values)}]'");
    }

    private static bool HasLabel<TValue>(string label, IReadOnlyDictionary<string, TValue> labels)
        where TValue : class?
    {
        var equals = label.IndexOf('=');
        if (equals < 0)
        {
            return labels.ContainsKey(label);
        }

        return labels.TryGetValue(label[..equals], out var value) && label.AsSpan(equals + 1).SequenceEqual(value?.ToString() ?? "");
    }

    private static bool IsMatch(string value, string pattern)
    {
        try
        {
            return Regex.IsMatch(value, GoPattern.Translate(pattern), RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return false; // as in Docker, an invalid expression matches nothing
        }
    }
}
