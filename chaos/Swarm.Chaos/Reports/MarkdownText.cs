using System.Text.RegularExpressions;

namespace Swarm.Chaos.Reports;

/// <summary>Writes text so that it shows as it is in CommonMark, and in the comments of GitHub and GitLab.</summary>
internal static partial class MarkdownText
{
    /// <summary>Keeps text within its cell or paragraph, and from being read as markup.</summary>
    public static string Plain(string text)
    {
        var lines = ReportText.Printable(text).Split('\n');
        return string.Join("<br>", lines.Select(line => Markup().Replace(line.Trim(), Escaped)));
    }

    /// <summary>Returns a code span, whose fence is longer than any run of backticks in it (CommonMark, section 6.1).</summary>
    public static string Code(string text)
    {
        var fence = new string('`', 1 + Backticks().Matches(text).Select(run => run.Length).DefaultIfEmpty().Max());
        var space = fence.Length > 1 ? " " : "";
        return fence + space + ReportText.Printable(text).Replace('\n', ' ') + space + fence;
    }

    private static string Escaped(Match match) =>
        match.Value switch
        {
            "<" => "&lt;",
            ">" => "&gt;",
            "&" => "&amp;",
            _ when match.Groups["sign"].Success => "\\" + match.Value,
            _ => Code(match.Value),
        };

    /// <summary>
    /// Mentions, references and bare addresses are found after the escapes are resolved, so only a code span keeps them from
    /// notifying someone or becoming links. The signs begin markup anywhere, or a block at the start of a line.
    /// </summary>
    [GeneratedRegex(
        @"(?:[@#!]\w|:[a-z_+-]+:|\b(?:https?|ftp)://|\bwww\.)[^\s|`<>\\]*"
            + @"|(?<sign>[\\`*_\[\]|~$#!@]|^[-+=/]|(?<=^\d{1,9})[.)](?=\s|\z))|[<>&]",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex Markup();

    [GeneratedRegex("`+")]
    private static partial Regex Backticks();
}
