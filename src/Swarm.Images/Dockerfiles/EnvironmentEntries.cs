namespace Swarm.Images.Dockerfiles;

/// <summary>Finds variables among the NAME=value entries of an image, and pays for the search.</summary>
public static class EnvironmentEntries
{
    /// <summary>Returns the position of a variable; -1 if there is none.</summary>
    public static int IndexOf(IReadOnlyList<string> environment, string name, DockerfileBudget budget)
    {
        budget.Step(environment.Count * (2L + (name.Length / 16)));
        for (var i = 0; i < environment.Count; i++)
        {
            var entry = environment[i];
            if (entry.StartsWith(name, StringComparison.Ordinal) && (entry.Length == name.Length || entry[name.Length] == '='))
            {
                return i;
            }
        }

        return -1;
    }

    /// <summary>Returns the position of each variable by its name.</summary>
    public static Dictionary<string, int> PositionsOf(IReadOnlyList<string> environment, DockerfileBudget budget)
    {
        var positions = new Dictionary<string, int>();
        foreach (var (index, entry) in environment.Index())
        {
            var name = NameOf(entry);
            budget.Entries(1 + (name.Length / 32));
            positions.TryAdd(name, index);
        }

        return positions;
    }

    /// <summary>Returns the name of a variable that is given as NAME=value.</summary>
    public static string NameOf(string entry) => entry.IndexOf('=') is >= 0 and var sign ? entry[..sign] : entry;
}
