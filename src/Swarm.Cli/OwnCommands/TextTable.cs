using Swarm.Cli.Output;
using Swarm.Model;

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

    public void Write(TextWriter output)
    {
        var aligned = TabWriter.Align(_rows.Select(row => string.Join('\t', row.Select(TerminalText.Printable))));
        foreach (var line in aligned.Split('\n').SkipLast(1))
        {
            // Spaces before an empty last cell would wrap in a terminal.
            output.WriteLine(line.TrimEnd());
        }
    }
}
