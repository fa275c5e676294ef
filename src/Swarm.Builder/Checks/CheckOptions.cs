using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Swarm.Images;

namespace Swarm.Builder.Checks;

/// <summary>Lint options of a Dockerfile: `# check=skip=RULE,RULE;experimental=RULE;error=true`.</summary>
/// <param name="Skipped">Names of disabled rules, or "all".</param>
/// <param name="Experimental">Names of enabled experimental rules, or "all".</param>
/// <param name="AreErrors">Warnings fail the build.</param>
internal sealed partial record CheckOptions(ImmutableHashSet<string> Skipped, ImmutableHashSet<string> Experimental, bool AreErrors)
{
    private const string All = "all";

    /// <summary>A line that names every rule has less than a quarter of this.</summary>
    private const int MaxLength = 4096;

    /// <exception cref="EngineException">400: malformed.</exception>
    public static CheckOptions Parse(string text) =>
        PartsOf(text)
            .Aggregate(new CheckOptions([], [], AreErrors: false), static (options, part) =>
                options.With(part) ?? throw EngineException.BadRequest($"invalid check option \"{part}\"")
            );

    /// <summary>Returns the options of an instruction, to which a `# check=` comment above it adds.</summary>
    /// <param name="comment">The comment lines above the instruction. Those that are no valid options are ordinary comments.</param>
    public CheckOptions With(IReadOnlyList<string> comment) =>
        comment
            .SelectMany(line => PartsOf(Comment().Match(line).Groups[1].Value))
            .Aggregate(this, static (options, part) => options.With(part) ?? options);

    public bool Applies(CheckRule rule)
    {
        return rule.IsExperimental ? Names(Experimental) : !Names(Skipped);

        bool Names(ImmutableHashSet<string> names) => names.Contains(All) || names.Contains(rule.Name);
    }

    /// <summary>Returns whether a comment line holds options.</summary>
    public static bool IsComment(string line) => Comment().IsMatch(line);

    /// <summary>A text that is too long is one part, which is no option.</summary>
    private static string[] PartsOf(string text)
    {
        if (text.Length > MaxLength)
        {
            return [$"longer than the limit of {MaxLength} characters"];
        }

        return text.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
    }

    private static IEnumerable<string> NamesOf(string text) => text.Split(',', StringSplitOptions.TrimEntries).Distinct();

    /// <summary>Returns <c>null</c> if the option is malformed.</summary>
    private CheckOptions? With(string option) =>
        option.Split('=', 2, StringSplitOptions.TrimEntries) switch
        {
            ["skip", var names] => this with { Skipped = Skipped.Union(NamesOf(names)) },
            ["experimental", var names] => this with { Experimental = Experimental.Union(NamesOf(names)) },
            ["error", var value] when bool.TryParse(value, out var areErrors) => this with { AreErrors = areErrors },
            _ => null,
        };

    /// <summary>Text after the options may give the reason for them.</summary>
    [GeneratedRegex(@"^check\s*=\s*(\S+)", RegexOptions.IgnoreCase)]
    private static partial Regex Comment();
}
