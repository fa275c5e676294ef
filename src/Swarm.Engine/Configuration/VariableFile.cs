using Swarm.Linux;

namespace Swarm.Engine.Configuration;

/// <summary>
/// Reads docker's files of variables and labels. A line is NAME=value, a name alone, or a comment after #. The value is everything
/// after the sign, including quotes and spaces.
/// </summary>
public static class VariableFile
{
    /// <summary>Returns the lines that have a name, without their indentation.</summary>
    /// <param name="name">The file's name in messages.</param>
    /// <exception cref="TextFileException">A name is empty or contains white space.</exception>
    public static IReadOnlyList<string> Parse(string text, string name)
    {
        var variables = new List<string>();
        foreach (var (index, whole) in text.Split('\n').Index())
        {
            var line = (whole.EndsWith('\r') ? whole[..^1] : whole).TrimStart();
            if (line is "" or ['#', ..])
            {
                continue;
            }

            if (line[0] == '=')
            {
                throw new TextFileException(name, index + 1, "invalid variable: no variable name");
            }

            if (line.Split('=', 2)[0].Any(char.IsWhiteSpace))
            {
                throw new TextFileException(name, index + 1, "invalid variable: the name contains whitespaces");
            }

            variables.Add(line);
        }

        return variables;
    }
}
