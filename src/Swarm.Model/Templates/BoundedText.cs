using System.Text;

namespace Swarm.Model.Templates;

/// <summary>Builds a text, and refuses it before it grows beyond <see cref="Template.MaxLength"/>.</summary>
internal sealed class BoundedText
{
    private readonly StringBuilder _text = new();

    /// <exception cref="FormatException">The text is too long.</exception>
    internal static string Join(string separator, IEnumerable<string> parts)
    {
        var text = new BoundedText();
        var before = "";
        foreach (var part in parts)
        {
            text.Append(before).Append(part);
            before = separator;
        }

        return text.ToString();
    }

    /// <summary>Escapes a text piece by piece, because the escapes of a character are up to nine times as long.</summary>
    /// <exception cref="FormatException">The result is too long.</exception>
    internal static string Escape(string text, Func<string, string> escape)
    {
        const int piece = 4096;
        var result = new BoundedText();
        for (int start = 0, end; start < text.Length; start = end)
        {
            end = Math.Min(start + piece, text.Length);
            end += end < text.Length && char.IsLowSurrogate(text[end]) ? 1 : 0;

            // A precision of printf can cut a surrogate pair, which the encoders refuse. UTF-8 replaces the half.
            result.Append(escape(Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text, start, end - start))));
        }

        return result.ToString();
    }

    /// <exception cref="FormatException">The text is too long.</exception>
    internal BoundedText Append(ReadOnlySpan<char> part)
    {
        if (part.Length > Template.MaxLength - _text.Length)
        {
            throw new FormatException($"the result is longer than {Template.MaxLength} characters");
        }

        _text.Append(part);
        return this;
    }

    public override string ToString() => _text.ToString();
}
