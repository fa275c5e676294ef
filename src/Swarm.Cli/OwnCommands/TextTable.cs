using System.CommandLine;
using System.Diagnostics.CodeAnalysis;
using Swarm.Cli.Output;
using Swarm.Model;
using Swarm.Model.Templates;

namespace Swarm.Cli.OwnCommands;

/// <summary>Collects the rows of a table, and prints them as docker's commands do. Control characters become spaces.</summary>
public sealed class TextTable(params string[] header)
{
    private readonly List<string[]> _rows = [header];

    /// <param name="cells">One cell per column of the header.</param>
    public void Add(params string[] cells)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(cells.Length, _rows[0].Length);
        _rows.Add(cells);
    }

    /// <summary>Returns the flag --format of a list.</summary>
    public static Option<string?> FormatOption(string description = "Format of the output: table, table TEMPLATE, json or TEMPLATE") =>
        new("--format") { Description = description };

    /// <summary>Returns whether the output is for people, and so may have more than the rows.</summary>
    public static bool IsUsual([NotNullWhen(false)] string? format) => format is null or "" or "table";

    /// <param name="format">The value of --format. The column LAST UPDATE is the field LastUpdate.</param>
    /// <exception cref="CommandException">The format is invalid.</exception>
    public void Write(TextWriter output, string? format)
    {
        if (IsUsual(format))
        {
            Write(output);
            return;
        }

        var fields = new FieldList<string[]>();
        foreach (var (column, title) in _rows[0].Index())
        {
            fields.Add(FieldOf(title), title, row => row[column]);
        }

        try
        {
            output.Write(new ListFormat<string[]>(fields, defaultTable: "").Print(format, _rows.Skip(1)));
        }
        catch (TemplateException e)
        {
            throw new CommandException($"{e.Message}: the fields are {string.Join(", ", fields.Select(field => field.Name))}");
        }
    }

    public void Write(TextWriter output)
    {
        var aligned = TabWriter.Align(_rows.Select(row => string.Join('\t', row.Select(TerminalText.Printable))));
        foreach (var line in aligned.Split('\n').SkipLast(1))
        {
            // Spaces before an empty last cell would wrap in a terminal.
            output.WriteLine(line.TrimEnd());
        }
    }

    private static string FieldOf(string title) =>
        string.Concat(title.Split('(')[0].Split([' ', '_'], StringSplitOptions.RemoveEmptyEntries).Select(Capitalized));

    private static string Capitalized(string word) => word is "ID" or "PID" ? word : word[0] + word[1..].ToLowerInvariant();
}
