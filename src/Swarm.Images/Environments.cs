namespace Swarm.Images;

/// <summary>Lists of NAME=VALUE, as images and containers have them.</summary>
public static class Environments
{
    /// <summary>
    /// Merges two environments. The upper one takes precedence, and a name without a value unsets the variable.
    /// </summary>
    public static IReadOnlyList<string> Overlay(IReadOnlyList<string> lower, IReadOnlyList<string> upper)
    {
        var result = new List<string>(lower);
        foreach (var entry in upper)
        {
            var equals = entry.IndexOf('=', StringComparison.Ordinal);
            var name = equals < 0 ? entry : entry[..equals];
            var index = result.FindIndex(e =>
                e.StartsWith(name, StringComparison.Ordinal) && (e.Length == name.Length || e[name.Length] == '=')
            );
            if (equals < 0)
            {
                if (index >= 0)
                {
                    result.RemoveAt(index);
                }
            }
            else if (index >= 0)
            {
                result[index] = entry;
            }
            else
            {
                result.Add(entry);
            }
        }

        return result;
    }
}
