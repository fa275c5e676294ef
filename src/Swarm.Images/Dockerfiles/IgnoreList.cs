using System.Text;

namespace Swarm.Images.Dockerfiles;

/// <summary>
/// Patterns of a .dockerignore or of COPY --exclude. The last matching pattern decides; a leading `!` re-includes a
/// path.
/// </summary>
public sealed class IgnoreList
{
    public const string FileName = ".dockerignore";

    /// <summary>Maximum size of a .dockerignore in bytes.</summary>
    public const int MaxSize = 1 << 20;

    private const int MaxPatterns = 20_000;

    /// <summary>Steps of matching one path against all patterns.</summary>
    private const int MaxSteps = 5_000_000;

    public static readonly IgnoreList Empty = new();

    private readonly List<(Wildcard Pattern, bool Excludes)> _rules = [];
    private readonly List<string> _lines = [];

    public bool IsEmpty => _rules.Count == 0;

    /// <summary>The patterns in order, without comments, surrounding white space and slashes.</summary>
    public IReadOnlyList<string> Lines => _lines;

    /// <summary>Reads the patterns of a context. NAME.dockerignore next to the Dockerfile takes precedence over .dockerignore.</summary>
    public static string? TextOf(string context, string dockerfile) =>
        new[] { dockerfile + FileName, Path.Combine(context, FileName) }.FirstOrDefault(File.Exists) is { } file
            ? File.ReadAllText(file)
            : null;

    /// <exception cref="EngineException">400: a pattern is malformed, or there are too many.</exception>
    public static IgnoreList Parse(string text)
    {
        if (Encoding.UTF8.GetByteCount(text) > MaxSize)
        {
            throw EngineException.BadRequest($"the patterns of excluded files are longer than the limit of {MaxSize} bytes");
        }

        var list = new IgnoreList();
        foreach (var line in text.TrimStart('\uFEFF').Split('\n').Select(line => line.Trim()))
        {
            if (line.Length == 0 || line.StartsWith('#'))
            {
                continue;
            }

            if (list._rules.Count == MaxPatterns)
            {
                throw EngineException.BadRequest($"the patterns of excluded files exceed the limit of {MaxPatterns} patterns");
            }

            var negated = line.StartsWith('!');
            var path = (negated ? line[1..] : line).Trim();
            if (path.Length == 0)
            {
                throw EngineException.BadRequest("illegal exclusion pattern: \"!\"");
            }

            var parts = path.Split('/').Where(part => part is not ("" or ".")).ToList();
            if (parts.Count > 0)
            {
                path = string.Join('/', parts);
                list._rules.Add((Patterns.Path(path, deep: true), !negated));
                list._lines.Add(negated ? "!" + path : path);
            }
        }

        return list;
    }

    /// <summary>Returns whether a path can be skipped together with everything below it.</summary>
    public bool Skips(ReadOnlySpan<byte> path, bool isFolder) =>
        _rules.Count > 0 && Excludes(Encoding.UTF8.GetString(path)) && !(isFolder && _rules.Exists(rule => !rule.Excludes));

    /// <param name="path">Path relative to the context, without a leading slash.</param>
    /// <exception cref="EngineException">400: the patterns are too complex.</exception>
    public bool Excludes(string path) => _rules.Count > 0 && Excludes(path, BudgetOfPath());

    public static DockerfileBudget BudgetOfPath() => new("matching a path against the patterns", MaxSteps);

    public bool Excludes(string path, DockerfileBudget budget)
    {
        // Each pattern is first searched for its plain part.
        budget.Step(_rules.Count * (4L + (path.Length / 32)));
        var excluded = false;
        foreach (var (pattern, excludes) in _rules)
        {
            if (excludes != excluded && pattern.IsMatch(path, budget, orParent: true))
            {
                excluded = excludes;
            }
        }

        return excluded;
    }
}
