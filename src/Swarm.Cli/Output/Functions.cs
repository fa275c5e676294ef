using System.Globalization;
using System.Text.RegularExpressions;
using Swarm.Model.Templates;

namespace Swarm.Cli.Output;

/// <summary>The functions that docker's client adds to the templates of --format.</summary>
internal static partial class Functions
{
    public static readonly IReadOnlyDictionary<string, TemplateFunction> All = new Dictionary<string, TemplateFunction>
    {
        ["json"] = arguments => Json(One("json", arguments)),
        ["split"] = arguments =>
            arguments is [string text, string separator] ? text.Split(separator) : throw Wrong("split", "a text and a separator"),
        ["title"] = arguments => CultureInfo.InvariantCulture.TextInfo.ToTitleCase(Text("title", arguments)),
        ["lower"] = arguments => Text("lower", arguments).ToLowerInvariant(),
        ["upper"] = arguments => Text("upper", arguments).ToUpperInvariant(),
        ["pad"] = arguments =>
            arguments is [string text, long before, long after]
                ? text.Length == 0
                    ? ""
                    : Spaces(before) + text + Spaces(after)
                : throw Wrong("pad", "a text and two widths"),
        ["truncate"] = arguments =>
            arguments is [string text, long length]
                ? text.Length <= length
                    ? text
                    : text[..(int)Math.Max(length, 0)]
                : throw Wrong("truncate", "a text and a length"),
    };

    /// <summary>Functions for the header of a table, which leave its column names unchanged.</summary>
    public static readonly IReadOnlyDictionary<string, TemplateFunction> ForHeaders = All
        .Keys.Where(name => name != "pad")
        .Append("join")
        .ToDictionary(name => name, _ => (TemplateFunction)(arguments => arguments.Count > 0 ? arguments[0] : ""))
        .Append(KeyValuePair.Create("pad", All["pad"]))
        .ToDictionary();

    /// <exception cref="TemplateException">The text is not a template.</exception>
    public static Template Parse(string source, string name = "") => Template.Parse(source, All.ContainsKey, name);

    /// <summary>Returns whether a template names a field, or passes its whole object on. Some fields are expensive to get.</summary>
    public static bool MayUse(string source, string field) =>
        source.Contains("." + field, StringComparison.OrdinalIgnoreCase) || WholeObject().IsMatch(source);

    [GeneratedRegex(@"[{\s(][.$][\s)|}]")]
    private static partial Regex WholeObject();

    private static string Json(object? value)
    {
        // A control character becomes up to six, so a text that would be refused afterwards is not written first.
        if (value is string text && text.Length + (5L * text.Count(letter => letter is < '\b' or (> '\r' and < ' '))) > Template.MaxLength)
        {
            throw new FormatException($"the result is longer than {Template.MaxLength} characters");
        }

        return JsonText.WithoutHtmlEscapes(JsonText.Of(value));
    }

    private static object? One(string name, IReadOnlyList<object?> arguments) =>
        arguments is [var one] ? one : throw Wrong(name, "one value");

    private static string Text(string name, IReadOnlyList<object?> arguments) =>
        One(name, arguments) as string ?? throw Wrong(name, "a text");

    private static string Spaces(long count) => new(' ', (int)Math.Clamp(count, 0, Template.MaxLength));

    private static FormatException Wrong(string name, string wanted) => new($"error calling {name}: it takes {wanted}");
}
