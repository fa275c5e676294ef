using YamlDotNet.Core;

namespace Swarm.Compose.Tree;

/// <summary>
/// Compose lets a string in double quotes continue at any indentation, and YAML only below its key. Spaces at the start of such a line are
/// not part of the string, so adding some changes neither a value nor a line's number.
/// </summary>
internal static class QuotedLines
{
    /// <summary>Returns the text with that string indented, or <c>null</c> if the error is not at the start of one of its lines.</summary>
    /// <param name="maxLength">A longer result is not built.</param>
    internal static string? Indent(string text, YamlException error, long maxLength)
    {
        var (start, stop, width) = ((int)error.Start.Index, (int)error.End.Index, (int)error.Start.Column);
        if (error.End.Line <= error.Start.Line || error.End.Column > width || stop >= text.Length || text[start] != '"')
        {
            return null;
        }

        // The scanner also knows other line breaks, such as U+0085, after which nothing would be indented.
        if (text.AsSpan(0, stop).TrimEnd(" \t") is not [.., '\n'])
        {
            return null;
        }

        var end = start + 1;
        while (end < text.Length && text[end] != '"')
        {
            end += text[end] == '\\' ? 2 : 1;
        }

        if (end < stop || end >= text.Length || text.Length + ((long)text.AsSpan(start..end).Count('\n') * width) > maxLength)
        {
            return null;
        }

        return text[..start] + text[start..end].Replace("\n", "\n" + new string(' ', width), StringComparison.Ordinal) + text[end..];
    }
}
