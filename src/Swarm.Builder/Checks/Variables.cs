using Swarm.Images.Dockerfiles;

namespace Swarm.Builder.Checks;

/// <summary>Analyzes variable references.</summary>
internal static class Variables
{
    /// <summary>Returns the referenced variables that are not declared.</summary>
    /// <param name="lookup">Returns the value of a variable; <c>null</c> if it is not set.</param>
    /// <param name="isDeclared">Is asked about the variables that are not set.</param>
    public static IReadOnlyCollection<string> Unknown(
        IEnumerable<string> words,
        Func<string, string?> lookup,
        Func<string, bool> isDeclared,
        Dockerfile file
    )
    {
        var unknown = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var word in words)
        {
            file.Expand(word, Lookup);
        }

        return unknown;

        string? Lookup(string name)
        {
            var value = lookup(name);
            if (value is null && !isDeclared(name) && unknown.Add(name))
            {
                BuildWarnings.Pay(name, file.Budget);
            }

            return value;
        }
    }
}
