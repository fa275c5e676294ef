namespace Swarm.Cli;

/// <summary>The layout of docker's help, which all commands and the daemon share.</summary>
public sealed class HelpLayout(TextWriter output, int columns)
{
    /// <summary>The narrowest column for descriptions; on a smaller terminal they overflow.</summary>
    private const int LeastWidth = 24;

    /// <summary>Columns that stay free at the right edge.</summary>
    private const int Margin = 2;

    /// <summary>Columns for the name of a command, unless one is longer.</summary>
    private const int NameWidth = 11;

    /// <summary>Spaces between a flag and its description.</summary>
    private const int Gap = 3;

    /// <summary>Returns the answer to an invalid command line.</summary>
    public static string Refusal(string message, string usage, string path, string verb = "Run") =>
        $"{message}\n\nUsage:  {usage}\n\n{verb} '{path} --help' for more information";

    /// <param name="path">The words up to the command, such as swarm lab up.</param>
    public static string Usage(string path, CommandManual command) => $"{path} {command.Arguments}".TrimEnd();

    /// <inheritdoc cref="Usage"/>
    public void Write(string path, CommandManual command)
    {
        WriteHead(Usage(path, command), command.Summary);
        WriteLines("Aliases", command.Aliases.Count > 1 ? [string.Join(", ", command.Aliases)] : []);
        foreach (var section in command.Commands.GroupBy(inner => inner.Section ?? "Commands"))
        {
            WriteCommands(section.Key, section.Select(inner => (inner.Name, inner.Summary)));
        }

        WriteColumns("Arguments", command.Parameters);
        WriteOptions("Options", command.Options);
        WriteLines("Examples", command.Examples);
        if (command.Commands.Count > 0)
        {
            WriteFoot(path);
        }
    }

    public void WriteHead(string usage, string description) => output.WriteLine($"Usage:  {usage}\n\n{description}");

    public void WriteFoot(string path) => output.WriteLine($"\nRun '{path} COMMAND --help' for more information on a command.");

    /// <summary>Writes nothing if there are no commands, as the other sections do.</summary>
    public void WriteCommands(string title, IEnumerable<(string Name, string Summary)> commands)
    {
        var rows = commands.ToList();
        var width = rows.Select(row => row.Name.Length).Append(NameWidth).Max();
        WriteLines(title, [.. rows.Select(row => $"{row.Name.PadRight(width)} {row.Summary}")]);
    }

    /// <param name="options">Names such as "-w, --workers int" or "--offline". The long forms are aligned.</param>
    public void WriteOptions(string title, IEnumerable<(string Name, string Text)> options) =>
        WriteColumns(
            title,
            [.. options.Select(row => (row.Name.StartsWith("--", StringComparison.Ordinal) ? "    " + row.Name : row.Name, row.Text))]
        );

    private void WriteColumns(string title, IReadOnlyList<(string Name, string Text)> rows)
    {
        var width = rows.Select(row => row.Name.Length).DefaultIfEmpty().Max() + Gap;
        var room = Math.Max(columns - width - (2 * Margin), LeastWidth);
        WriteLines(
            title,
            [.. rows.SelectMany(row => Wrap(row.Text, room).Select((line, index) => (index == 0 ? row.Name : "").PadRight(width) + line))]
        );
    }

    private void WriteLines(string title, IReadOnlyList<string> lines)
    {
        if (lines.Count > 0)
        {
            output.WriteLine($"\n{title}:\n  {string.Join("\n  ", lines)}");
        }
    }

    private static List<string> Wrap(string text, int width)
    {
        var lines = new List<string> { "" };
        foreach (var word in text.Split(' '))
        {
            if (lines[^1].Length > 0 && lines[^1].Length + 1 + word.Length > width)
            {
                lines.Add(word);
            }
            else
            {
                lines[^1] += lines[^1].Length > 0 ? " " + word : word;
            }
        }

        return lines;
    }
}
