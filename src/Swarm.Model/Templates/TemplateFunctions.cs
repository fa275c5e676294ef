using System.Net;
using System.Text;
using System.Text.Json;

namespace Swarm.Model.Templates;

/// <summary>
/// The built-in functions. `and` and `or` are implemented by <see cref="TemplateRun"/>, because they skip arguments.
/// </summary>
internal static class TemplateFunctions
{
    private static readonly Dictionary<string, TemplateFunction> Functions = new()
    {
        ["not"] = arguments => !TemplateValue.IsTrue(Single("not", arguments)),
        ["len"] = arguments => TemplateValue.Length(Single("len", arguments)),
        ["index"] = Index,
        ["slice"] = Slice,
        ["print"] = Print,
        ["println"] = arguments => BoundedText.Join(" ", arguments.Select(TemplateValue.Print)) + "\n",
        ["printf"] = arguments => GoFormat.Sprintf(Text("printf", AtLeast("printf", arguments, 1)[0]), [.. arguments.Skip(1)]),
        ["html"] = arguments => Escape("html", arguments, text => WebUtility.HtmlEncode(text)),
        ["urlquery"] = arguments =>
            Escape("urlquery", arguments, text => Uri.EscapeDataString(text).Replace("%20", "+", StringComparison.Ordinal)),
        ["js"] = arguments => Escape("js", arguments, text => JsonEncodedText.Encode(text).Value),
        ["call"] = arguments =>
            AtLeast("call", arguments, 1)[0] is TemplateFunction function
                ? function([.. arguments.Skip(1)])
                : throw new FormatException("call of a value that is not a function"),
        ["eq"] = arguments => AtLeast("eq", arguments, 2).Skip(1).Any(other => AreEqual(arguments[0], other)),
        ["ne"] = arguments => !AreEqual(Pair("ne", arguments)[0], arguments[1]),
        ["lt"] = arguments => Compare(Pair("lt", arguments)) < 0,
        ["le"] = arguments => Compare(Pair("le", arguments)) <= 0,
        ["gt"] = arguments => Compare(Pair("gt", arguments)) > 0,
        ["ge"] = arguments => Compare(Pair("ge", arguments)) >= 0,
        ["join"] = Join,
    };

    internal static bool IsBuiltIn(string name) => name is "and" or "or" || Functions.ContainsKey(name);

    internal static TemplateFunction? Find(string name) => Functions.GetValueOrDefault(name);

    /// <summary>Writes a Go string literal.</summary>
    internal static string Quote(string text) => $"\"{BoundedText.Escape(text, EscapeLiteral)}\"";

    private static string EscapeLiteral(string text)
    {
        var escaped = new StringBuilder();
        foreach (var letter in text)
        {
            escaped.Append(
                letter switch
                {
                    '"' => "\\\"",
                    '\\' => "\\\\",
                    '\n' => "\\n",
                    '\r' => "\\r",
                    '\t' => "\\t",
                    < ' ' or '\x7F' => $"\\x{(int)letter:x2}",
                    _ => new ReadOnlySpan<char>(in letter),
                }
            );
        }

        return escaped.ToString();
    }

    private static string Escape(string name, IReadOnlyList<object?> arguments, Func<string, string> escape) =>
        BoundedText.Escape(TemplateValue.Print(Single(name, arguments)), escape);

    private static IReadOnlyList<object?> AtLeast(string name, IReadOnlyList<object?> arguments, int count) =>
        arguments.Count >= count
            ? arguments
            : throw new FormatException($"wrong number of args for {name}: want at least {count} got {arguments.Count}");

    private static object? Single(string name, IReadOnlyList<object?> arguments) =>
        arguments.Count == 1 ? arguments[0] : throw new FormatException($"wrong number of args for {name}: want 1 got {arguments.Count}");

    private static IReadOnlyList<object?> Pair(string name, IReadOnlyList<object?> arguments) =>
        arguments.Count == 2 ? arguments : throw new FormatException($"wrong number of args for {name}: want 2 got {arguments.Count}");

    private static string Text(string name, object? value) =>
        value as string
        ?? throw new FormatException($"wrong type for value; expected string; got {TemplateValue.TypeName(value)} in {name}");

    /// <summary>Separates operands by a space if neither is a string, like fmt.Sprint.</summary>
    private static object Print(IReadOnlyList<object?> arguments)
    {
        var result = new BoundedText();
        for (var i = 0; i < arguments.Count; i++)
        {
            if (i > 0 && arguments[i] is not string && arguments[i - 1] is not string)
            {
                result.Append(" ");
            }

            result.Append(TemplateValue.Print(arguments[i]));
        }

        return result.ToString();
    }

    private static object? Index(IReadOnlyList<object?> arguments)
    {
        var value = AtLeast("index", arguments, 1)[0];
        foreach (var key in arguments.Skip(1))
        {
            value = Index(value, key);
        }

        return value;
    }

    /// <summary>A missing key of a map yields the map's zero value; an index out of range is an error.</summary>
    private static object? Index(object? value, object? key)
    {
        switch (value, key)
        {
            case (null, _):
                throw new FormatException("index of untyped nil");
            case (TemplateMap map, string name):
                return TemplateValue.Normalize(map.Find(name, map.Zero));
            case (IReadOnlyDictionary<string, string> map, string name):
                return map.GetValueOrDefault(name, "");
            case (IReadOnlyDictionary<string, object?> fields, string name):
                return TemplateValue.Normalize(fields.GetValueOrDefault(name));
            case (JsonElement { ValueKind: JsonValueKind.Object } json, string name):
                return json.TryGetProperty(name, out var found) ? TemplateValue.Normalize(found) : AbsentValue(json);
            case (string text, long at):
                var bytes = Encoding.UTF8.GetBytes(text);
                return at >= 0 && at < bytes.Length ? (long)bytes[at] : throw new FormatException($"index out of range: {at}");
            case (IReadOnlyList<object?> list, long at) when at >= 0 && at < list.Count:
                return TemplateValue.Normalize(list[(int)at]);
            case (not (string or long or TemplateMap or IReadOnlyDictionary<string, string>), long at):
                var item = TemplateValue.Entries(value).Skip((int)Math.Clamp(at, 0, int.MaxValue)).Take(1).ToArray();
                return at >= 0 && item.Length == 1 ? item[0].Value : throw new FormatException($"index out of range: {at}");
            default:
                throw new FormatException($"can't index item of type {TemplateValue.TypeName(value)}");
        }
    }

    /// <summary>
    /// Returns the zero value of a map. Unlike Go, it has to be inferred from the existing values: a map of strings
    /// yields "".
    /// </summary>
    private static string? AbsentValue(JsonElement map) =>
        map.EnumerateObject().All(property => property.Value.ValueKind == JsonValueKind.String) ? "" : null;

    private static object Slice(IReadOnlyList<object?> arguments)
    {
        var value = AtLeast("slice", arguments, 1)[0];
        var length = TemplateValue.Length(value);
        var from = arguments.Count > 1 ? arguments[1] as long? ?? -1 : 0;
        var to = arguments.Count > 2 ? arguments[2] as long? ?? -1 : length;
        if (from < 0 || to < from || to > length || arguments.Count > 4)
        {
            throw new FormatException($"index out of range: {(from < 0 || from > length ? from : to)}");
        }

        return value is string text
            ? Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text).AsSpan((int)from, (int)(to - from)))
            : TemplateValue.Entries(value).Skip((int)from).Take((int)(to - from)).Select(entry => entry.Value).ToArray();
    }

    /// <summary>docker's `join LIST SEPARATOR`, and SwarmKit's `join SEPARATOR TEXT...` in the templates of tasks.</summary>
    private static object Join(IReadOnlyList<object?> arguments)
    {
        if (arguments is [not (null or string or long), string separator])
        {
            return BoundedText.Join(separator, TemplateValue.Entries(arguments[0]).Select(entry => TemplateValue.Print(entry.Value)));
        }

        return BoundedText.Join(Text("join", AtLeast("join", arguments, 1)[0]), arguments.Skip(1).Select(TemplateValue.Print));
    }

    private static bool AreEqual(object? left, object? right) =>
        (left, right) switch
        {
            (TemplateValue.Missing, _) or (_, TemplateValue.Missing) => false,
            (null, _) or (_, null) => left is null && right is null,
            _ when left.GetType() != right.GetType() => throw new FormatException("error calling eq: incompatible types for comparison"),
            (string or bool or long or double, _) => left.Equals(right),
            _ => throw new FormatException("error calling eq: non-comparable type"),
        };

    private static int Compare(IReadOnlyList<object?> pair) =>
        (pair[0], pair[1]) switch
        {
            (string left, string right) => string.CompareOrdinal(left, right),
            (long left, long right) => left.CompareTo(right),
            (double left, double right) => left.CompareTo(right),
            _ => throw new FormatException("incompatible types for comparison"),
        };
}
