using System.Text.RegularExpressions;

namespace Swarm.Engine.Build.Checks;

/// <summary>Lint options of a Dockerfile: `# check=skip=RULE,RULE;experimental=RULE;error=true`.</summary>
/// <param name="Skipped">Names of disabled rules, or "all".</param>
/// <param name="Experimental">Names of enabled experimental rules, or "all".</param>
/// <param name="AreErrors">Warnings fail the build.</param>
internal sealed partial record CheckOptions(IReadOnlyList<string> Skipped, IReadOnlyList<string> Experimental, bool AreErrors)
{
    private const string All = "all";

    /// <exception cref="EngineException">400: malformed.</exception>
    public static CheckOptions Parse(string text) =>
        PartsOf(text)
            .Aggregate(new CheckOptions([], [], AreErrors: false), static (options, part) =>
                options.With(part) ?? throw EngineException.BadRequest($"invalid check option \"{part}\"")
            );

    /// <summary>Returns whether a rule applies to an instruction. A `# check=` comment above it adds to these options.</summary>
    /// <param name="comment">The comment lines above the instruction. Those that are no valid options are ordinary comments.</param>
    public bool Applies(CheckRule rule, IReadOnlyList<string> comment)
    {
        var options = comment
            .SelectMany(line => PartsOf(Comment().Match(line).Groups[1].Value))
            .Aggregate(this, static (options, part) => options.With(part) ?? options);
        return rule.IsExperimental ? Names(options.Experimental) : !Names(options.Skipped);

        bool Names(IReadOnlyList<string> names) => names.Contains(All) || names.Contains(rule.Name);
    }

    /// <summary>Returns whether a comment line holds options.</summary>
    public static bool IsComment(string line) => Comment().IsMatch(line);

    private static string[] PartsOf(string text) => text.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>Returns <c>null</c> if the option is malformed.</summary>
    private CheckOptions? With(string option) =>
        option.Split('=', 2, StringSplitOptions.TrimEntries) switch
        {
            ["skip", var names] => this with { Skipped = [.. Skipped, .. names.Split(',', StringSplitOptions.TrimEntries)] },
            ["experimental", var names] => this with
            {
                Experimental = [.. Experimental, .. names.Split(',', StringSplitOptions.TrimEntries)],
            },
            ["error", var value] when bool.TryParse(value, out var areErrors) => this with { AreErrors = areErrors },
            _ => null,
        };

    /// <summary>Text after the options may give the reason for them.</summary>
    [GeneratedRegex(@"^check\s*=\s*(\S+)", RegexOptions.IgnoreCase)]
    private static partial Regex Comment();
}
