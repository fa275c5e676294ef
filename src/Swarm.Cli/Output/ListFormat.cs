using Swarm.Model.Templates;

namespace Swarm.Cli.Output;

/// <summary>Prints a list as its usual table, as a table of the user's columns, as lines of JSON, or by a template.</summary>
/// <param name="defaultTable">The template of the usual table, its columns separated by tabs.</param>
internal sealed class ListFormat<T>(FieldList<T> fields, string defaultTable)
{
    private const string Table = "table";

    private readonly Dictionary<string, Field<T>> _fields = fields.ToDictionary(field => field.Name);

    /// <summary>The template of the format `raw`, which has a line for each field.</summary>
    public string Raw { get; init; } = "raw";

    /// <param name="format">The value of --format; empty: the usual table.</param>
    /// <exception cref="CommandException">The format cannot be parsed.</exception>
    /// <exception cref="TemplateException">The format names a field that does not exist.</exception>
    public Task WriteAsync(Session session, string format, IEnumerable<T> items) => session.RawOut.WriteAsync(Print(format, items));

    public string Print(string format, IEnumerable<T> items)
    {
        format = format == "raw" ? Raw : format.Trim(' ');
        if (format == "json")
        {
            return string.Concat(items.Select(item => JsonText.Of(new ItemView<T>(item, _fields)) + "\n"));
        }

        var isTable = format.Length == 0 || format.StartsWith(Table, StringComparison.Ordinal);
        var source =
            !isTable ? format
            : format.Length > Table.Length ? format[Table.Length..].Trim(' ')
            : defaultTable;
        var template = Parse(source.Replace("\\t", "\t", StringComparison.Ordinal).Replace("\\n", "\n", StringComparison.Ordinal));
        var shown = isTable ? _fields.ToDictionary(field => field.Key, field => Printable(field.Value)) : _fields;
        var lines = items.Select(item => template.Execute(new ItemView<T>(item, shown), Functions.All));
        return isTable ? TabWriter.Align(lines.Prepend(Header(template))) : string.Concat(lines.Select(line => line + "\n"));
    }

    /// <summary>Control characters in a value would break the table or drive the terminal. Those of the user's template stay.</summary>
    private static Field<T> Printable(Field<T> field) => field with { Value = item => Printable(field.Value(item)) };

    private static object? Printable(object? value) =>
        value switch
        {
            string text => Model.TerminalText.Printable(text),
            TemplateFunction function => (TemplateFunction)(arguments => Printable(function(arguments))),
            _ => value,
        };

    private static Template Parse(string source)
    {
        try
        {
            return Functions.Parse(source);
        }
        catch (TemplateException e)
        {
            throw new CommandException("failed to parse template: " + e.Message);
        }
    }

    private string Header(Template template)
    {
        var headers = _fields.Values.ToDictionary(field => field.Name, field => (object?)field.Header);
        headers["Label"] = (TemplateFunction)(arguments => LabelHeader(arguments is [string name] ? name : ""));
        return template.Execute(headers, Functions.ForHeaders);
    }

    /// <summary>com.example.build_date becomes "build date".</summary>
    private static string LabelHeader(string label) => label[(label.LastIndexOf('.') + 1)..].Replace('-', ' ').Replace('_', ' ');
}
