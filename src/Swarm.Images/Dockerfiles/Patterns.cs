using System.Text;

namespace Swarm.Images.Dockerfiles;

/// <summary>Shell patterns for file names, .dockerignore and variable expansion.</summary>
public static class Patterns
{
    public static bool HasWildcards(string path)
    {
        for (var i = 0; i < path.Length; i++)
        {
            if (path[i] == '\\')
            {
                i++;
            }
            else if (path[i] is '*' or '?' or '[')
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Compiles a path pattern, in which `*` and `?` do not match a slash.</summary>
    /// <param name="deep">Lets `**` match slashes.</param>
    /// <exception cref="EngineException">400: malformed pattern.</exception>
    public static Wildcard Path(string pattern, bool deep = false) => Wildcard.Parse(pattern, isPath: true, deep);

    public static string TrimStart(string value, string pattern, bool longest, DockerfileBudget budget) =>
        value[Math.Max(OfText(pattern, budget).MatchStart(value, longest, budget), 0)..];

    public static string TrimEnd(string value, string pattern, bool longest, DockerfileBudget budget)
    {
        var reversed = value.ToCharArray();
        Array.Reverse(reversed);
        return value[..^Math.Max(OfText(pattern, budget).Reversed().MatchStart(reversed, longest, budget), 0)];
    }

    /// <summary>Replaces the first match or all, each as long as possible.</summary>
    public static string Replace(string value, string pattern, string with, bool all, DockerfileBudget budget)
    {
        if (pattern.Length == 0)
        {
            return value;
        }

        var wildcard = OfText(pattern, budget);
        var result = new StringBuilder();
        var at = 0;
        do
        {
            var length = wildcard.MatchStart(value.AsSpan(at), longest: true, budget);
            if (length < 0)
            {
                result.Append(value.AsSpan(at, Math.Min(1, value.Length - at)));
                at++;
                continue;
            }

            // Only stars match nothing, and they do so only in an empty value.
            budget.Keep(with.Length);
            result.Append(with);
            at += length;
            if (!all)
            {
                return result.Append(value.AsSpan(at)).ToString();
            }
        } while (at < value.Length);

        return result.ToString();
    }

    private static Wildcard OfText(string pattern, DockerfileBudget budget)
    {
        budget.Entries(10 + pattern.Length);
        return Wildcard.Parse(pattern, isPath: false);
    }
}
