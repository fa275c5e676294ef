namespace Swarm.Cli.Builds;

/// <summary>Reads flags such as --output type=local,dest=out.</summary>
internal static class FlagFields
{
    /// <summary>Returns the fields by their names in lower case. A field in double quotes may contain commas.</summary>
    /// <param name="known">Names of the fields, or `null` to accept any.</param>
    /// <exception cref="CommandException">A field is unknown or has no value.</exception>
    public static Dictionary<string, string> Parse(string text, params IReadOnlyList<string> known)
    {
        var fields = new Dictionary<string, string>();
        foreach (var field in Csv.Fields(text))
        {
            if (field.Split('=', 2) is not [var name, var value])
            {
                throw new CommandException($"invalid field '{field}' must be a key=value pair");
            }

            name = name.Trim().ToLowerInvariant();
            if (known.Count > 0 && !known.Contains(name))
            {
                throw new CommandException($"unexpected key '{name}' in '{field}'");
            }

            fields[name] = value;
        }

        return fields;
    }
}
