using System.Text.RegularExpressions;

namespace Swarm.Manager.Control;

/// <summary>
/// Validates image references by the grammar of distribution/reference: [domain[:port]/]path[:tag][@digest].
/// </summary>
internal static partial class ImageReference
{
    /// <summary>Maximum length of the repository name in characters, including the domain.</summary>
    private const int MaxNameLength = 255;

    private const int MaxLength = 4096;

    /// <summary>Capturing the name takes several times as long as matching, so it is skipped for a short reference.</summary>
    internal static bool IsValid(string reference) =>
        reference.Length <= MaxLength
        && Grammar().IsMatch(reference)
        && !Digest().IsMatch(reference)
        && (reference.Length <= MaxNameLength || Grammar().Match(reference).Groups["name"].Length <= MaxNameLength);

    /// <summary>
    /// Matches a reference. The first segment is a domain only if it contains a dot, a port or capitals, or is
    /// "localhost"; otherwise it is part of the path.
    /// </summary>
    [GeneratedRegex(
        @"^(?<name>(?:(?:localhost|\[[0-9a-fA-F:]+\]"
            + @"|[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?(?:\.[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?)*)(?::[0-9]+)?/)?"
            + @"[a-z0-9]+(?:(?:\.|_|__|-+)[a-z0-9]+)*(?:/[a-z0-9]+(?:(?:\.|_|__|-+)[a-z0-9]+)*)*)"
            + @"(?::[A-Za-z0-9_][A-Za-z0-9_.-]{0,127})?(?:@[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,512})?\z",
        RegexOptions.NonBacktracking
    )]
    private static partial Regex Grammar();

    /// <summary>Matches a bare image id, which is not a valid name.</summary>
    [GeneratedRegex(@"^[a-f0-9]{64}\z", RegexOptions.NonBacktracking)]
    private static partial Regex Digest();
}
