using System.Text;

namespace Swarm.Chaos.Reports;

/// <summary>Prepares stories, commands and their output, which may contain anything, for every format of report.</summary>
internal static class ReportText
{
    /// <summary>
    /// Replaces control characters, such as the escapes of colours, by spaces, except for line feeds and tabs. The result is also
    /// valid in XML 1.0 (section 2.2): enumerating runes replaces halves of surrogate pairs.
    /// </summary>
    public static string Printable(string text) =>
        string.Concat(
            text.ReplaceLineEndings("\n")
                .EnumerateRunes()
                .Where(letter => letter.Value is not (0xFFFE or 0xFFFF))
                .Select(letter => Rune.IsControl(letter) && letter.Value is not ('\n' or '\t') ? new Rune(' ') : letter)
        );
}
