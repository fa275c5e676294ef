using System.Text;
using System.Text.RegularExpressions;

namespace Swarm.Api.Images;

/// <summary>
/// The `reference` filter: a shell pattern for the familiar name, with or without the tag. `*` does not match a slash.
/// </summary>
internal sealed class ReferencePattern
{
    private static readonly TimeSpan MaxTime = TimeSpan.FromMilliseconds(100);

    private readonly Regex _regex;

    private ReferencePattern(Regex regex) => _regex = regex;

    public static ReferencePattern Parse(string pattern)
    {
        var regex = new StringBuilder("^");
        foreach (var c in pattern)
        {
            regex.Append(
                c switch
                {
                    '*' => "[^/]*",
                    '?' => "[^/]",
                    _ => Regex.Escape(c.ToString()),
                }
            );
        }

        // NonBacktracking guarantees linear time for any pattern.
        return new ReferencePattern(
            new Regex(regex.Append(@"\z").ToString(), RegexOptions.NonBacktracking | RegexOptions.CultureInvariant, MaxTime)
        );
    }

    /// <param name="name">A name with a tag or a digest, such as busybox:latest.</param>
    public bool Matches(string name)
    {
        var end = name.Contains('@') ? name.IndexOf('@') : name.LastIndexOf(':');
        return _regex.IsMatch(name) || _regex.IsMatch(name.AsSpan(0, end));
    }
}
