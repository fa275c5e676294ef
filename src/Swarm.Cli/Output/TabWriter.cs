using System.Text;
using Swarm.Model;

namespace Swarm.Cli.Output;

/// <summary>Aligns the tables of all commands, whose cells are separated by tabs, in the widths of docker's tables.</summary>
internal static class TabWriter
{
    private const int LeastWidth = 10,
        Padding = 3;

    public static string Align(IEnumerable<string> lines)
    {
        var rows = lines.Select(line => line.Split('\t')).ToList();
        var widths = new List<int>();
        foreach (var row in rows)
        {
            // The last cell of a line ends it and has no width.
            for (var i = 0; i < row.Length - 1; i++)
            {
                if (i == widths.Count)
                {
                    widths.Add(LeastWidth);
                }

                widths[i] = Math.Max(widths[i], TerminalText.Width(row[i]) + Padding);
            }
        }

        var output = new StringBuilder();
        foreach (var row in rows)
        {
            for (var i = 0; i < row.Length - 1; i++)
            {
                output.Append(row[i]).Append(' ', widths[i] - TerminalText.Width(row[i]));
            }

            output.Append(row[^1]).Append('\n');
        }

        return output.ToString();
    }
}
