namespace Swarm.Cli.Output;

/// <summary>The flags that all lists of objects have.</summary>
/// <param name="setting">The entry of config.json with the user's default format.</param>
/// <param name="key">The field that --quiet prints: ID or Name.</param>
internal sealed class ListFlags(FlagSet flags, string setting, string key = "ID")
{
    private readonly Flag<IReadOnlyList<string>> _filter = flags.Filter();
    private readonly Flag<string> _format = flags.Text("format", null, "Format of the output: table, table TEMPLATE, json or TEMPLATE");
    private readonly Flag<bool> _quiet = flags.Switch("quiet", 'q', key == "ID" ? "Print only the IDs" : "Print only the names");

    public KeyValuePair<string, string>[] Filters => Values.Filters(_filter.Value);
    public bool IsQuiet => _quiet.Value;
    public bool HasFormat => _format.Value.Length > 0;

    /// <summary>Returns the format to print, which is empty for the usual table.</summary>
    public string Format(Session session) =>
        _format.Value switch
        {
            "" or "table" when IsQuiet => "{{." + key + "}}",
            "" => session.Configuration.Text(setting) ?? "",
            var format => format,
        };
}
