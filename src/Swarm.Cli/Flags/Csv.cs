using System.Text;

namespace Swarm.Cli.Flags;

/// <summary>Reads flags whose value is a line of CSV (RFC 4180), such as type=volume,"volume-opt=o=size=1m,uid=1".</summary>
internal static class Csv
{
    /// <summary>Splits a line at the commas outside of quoted fields. A quote within a field that is not quoted is text.</summary>
    /// <exception cref="FormatException">A quoted field does not end with its quote.</exception>
    public static List<string> Fields(string line)
    {
        var fields = new List<string>();
        for (var at = 0; at <= line.Length; at++)
        {
            if (at < line.Length && line[at] == '"')
            {
                fields.Add(ReadQuoted(line, ref at));
                continue;
            }

            var end = line.IndexOf(',', at) is >= 0 and var comma ? comma : line.Length;
            fields.Add(line[at..end]);
            at = end;
        }

        return fields;
    }

    /// <summary>Returns the fields as pairs with names in lower case. The value is `null` if a field has no equals sign.</summary>
    /// <inheritdoc cref="Fields"/>
    public static List<(string Name, string? Value)> Pairs(string line) =>
        [
            .. Fields(line)
                .Select(field => field.Split('=', 2))
                .Select(pair => (pair[0].Trim().ToLowerInvariant(), pair.ElementAtOrDefault(1))),
        ];

    /// <param name="at">The opening quote. Afterwards, the comma after the field or the end of the line.</param>
    private static string ReadQuoted(string line, ref int at)
    {
        var field = new StringBuilder();
        for (at++; at < line.Length; at++)
        {
            if (line[at] != '"')
            {
                field.Append(line[at]);
            }
            else if (++at == line.Length || line[at] == ',')
            {
                return field.ToString();
            }
            else if (line[at] == '"')
            {
                field.Append('"');
            }
            else
            {
                break;
            }
        }

        throw new FormatException("extraneous or missing \" in quoted-field");
    }
}
