using System.Globalization;
using System.Text;
using Spectre.Console.Ansi;

namespace Swarm.Model;

/// <summary>Prepares text that others have chosen, such as host names and the errors of tasks, for a terminal.</summary>
public static class TerminalText
{
    /// <summary>The first and the last character of each range that is Wide or Fullwidth (Unicode Standard Annex 11), ascending.</summary>
    // csharpier-ignore
    private static ReadOnlySpan<int> WideRanges =>
    [
        0x1100, 0x115F, 0x231A, 0x231B, 0x2329, 0x232A, 0x23E9, 0x23EC, 0x23F0, 0x23F0, 0x23F3, 0x23F3, 0x25FD, 0x25FE,
        0x2614, 0x2615, 0x2648, 0x2653, 0x267F, 0x267F, 0x2693, 0x2693, 0x26A1, 0x26A1, 0x26AA, 0x26AB, 0x26BD, 0x26BE,
        0x26C4, 0x26C5, 0x26CE, 0x26CE, 0x26D4, 0x26D4, 0x26EA, 0x26EA, 0x26F2, 0x26F3, 0x26F5, 0x26F5, 0x26FA, 0x26FA,
        0x26FD, 0x26FD, 0x2705, 0x2705, 0x270A, 0x270B, 0x2728, 0x2728, 0x274C, 0x274C, 0x274E, 0x274E, 0x2753, 0x2755,
        0x2757, 0x2757, 0x2795, 0x2797, 0x27B0, 0x27B0, 0x27BF, 0x27BF, 0x2B1B, 0x2B1C, 0x2B50, 0x2B50, 0x2B55, 0x2B55,
        0x2E80, 0x303E, 0x3041, 0x3247, 0x3250, 0x4DBF, 0x4E00, 0xA4C6, 0xA960, 0xA97C, 0xAC00, 0xD7A3, 0xF900, 0xFAD9,
        0xFE10, 0xFE6B, 0xFF01, 0xFF60, 0xFFE0, 0xFFE6, 0x16FE0, 0x1B2FB, 0x1F004, 0x1F004, 0x1F0CF, 0x1F0CF, 0x1F18E, 0x1F18E,
        0x1F191, 0x1F19A, 0x1F200, 0x1F320, 0x1F32D, 0x1F335, 0x1F337, 0x1F37C, 0x1F37E, 0x1F393, 0x1F3A0, 0x1F3CA, 0x1F3CF, 0x1F3D3,
        0x1F3E0, 0x1F3F0, 0x1F3F4, 0x1F3F4, 0x1F3F8, 0x1F43E, 0x1F440, 0x1F440, 0x1F442, 0x1F4FC, 0x1F4FF, 0x1F53D, 0x1F54B, 0x1F54E,
        0x1F550, 0x1F567, 0x1F57A, 0x1F57A, 0x1F595, 0x1F596, 0x1F5A4, 0x1F5A4, 0x1F5FB, 0x1F64F, 0x1F680, 0x1F6C5, 0x1F6CC, 0x1F6CC,
        0x1F6D0, 0x1F6D2, 0x1F6D5, 0x1F6DF, 0x1F6EB, 0x1F6EC, 0x1F6F4, 0x1F6FC, 0x1F7E0, 0x1F7F0, 0x1F90C, 0x1F93A, 0x1F93C, 0x1F945,
        0x1F947, 0x1F9FF, 0x1FA70, 0x1FAF6, 0x20000, 0x3FFFD,
    ];

    /// <summary>Replaces control characters, which would begin a line or an escape sequence, by spaces.</summary>
    public static string Printable(string text) =>
        text.Any(char.IsControl) ? string.Concat(text.Select(letter => char.IsControl(letter) ? ' ' : letter)) : text;

    /// <summary>Like <see cref="Printable"/>, but keeps line feeds and tabs, which lay out a message.</summary>
    public static string PrintableLines(string text)
    {
        if (!text.Any(Acts))
        {
            return text;
        }

        return string.Concat(text.Replace("\r\n", "\n", StringComparison.Ordinal).Select(letter => Acts(letter) ? ' ' : letter));

        static bool Acts(char letter) => char.IsControl(letter) && letter is not ('\n' or '\t');
    }

    /// <summary>
    /// Returns the text that a terminal shows of a program's output, without its escape sequences. Nothing but a backspace erases, so a
    /// carriage return within a line becomes a space.
    /// </summary>
    public static string Visible(string output) => string.Join('\n', output.TrimEnd('\r', '\n').Split('\n').Select(VisibleLine));

    /// <summary>Masks twice, because a colour code may stand within a secret, and a secret may have control characters itself.</summary>
    public static string Visible(string output, Func<string, string> mask) => mask(Visible(mask(output)));

    /// <summary>Each line has its own parser, so that an unfinished sequence does not swallow the next ones.</summary>
    private static string VisibleLine(string line)
    {
        if (!line.Any(char.IsControl))
        {
            return line;
        }

        List<Rune> shown = [];
        var parser = new AnsiParser(Show, AnsiParserMode.Output);
        parser.Next(line.TrimEnd('\r'));
        parser.Flush();
        return string.Concat(shown);

        void Show(AnsiToken token)
        {
            switch (token)
            {
                case AnsiToken.Print letter:
                    shown.Add(new Rune(letter.Codepoint));
                    break;
                case AnsiToken.Execute { Function: '\t' or '\r' } space:
                    shown.Add(new Rune(space.Function == '\t' ? '\t' : ' '));
                    break;
                case AnsiToken.Execute { Function: '\b' } when shown.Count > 0:
                    shown.RemoveAt(shown.Count - 1);
                    break;
            }
        }
    }

    /// <summary>Returns the number of columns that a text takes: two for a wide character, and none for a combining one.</summary>
    public static int Width(string text) => Ascii.IsValid(text) ? text.Length : text.EnumerateRunes().Sum(Width);

    private static int Width(Rune letter)
    {
        if (Rune.GetUnicodeCategory(letter) is UnicodeCategory.NonSpacingMark or UnicodeCategory.EnclosingMark or UnicodeCategory.Format)
        {
            return 0;
        }

        // A character inside a range would be inserted before the range's end, which has an odd index.
        var index = WideRanges.BinarySearch(letter.Value);
        return index >= 0 || ~index % 2 == 1 ? 2 : 1;
    }
}
