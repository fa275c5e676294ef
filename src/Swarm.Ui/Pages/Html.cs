using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text;

namespace Swarm.Ui.Pages;

/// <summary>Markup. Only an interpolated string creates it, and every value in that string is escaped unless it is markup itself.</summary>
[InterpolatedStringHandler]
internal sealed class Html(int literalLength, int formattedCount)
{
    private readonly StringBuilder _text = new(literalLength + formattedCount);

    internal static Html Empty => new(0, 0);

    internal bool IsEmpty => _text.Length == 0;

    /// <summary>Gives an interpolated string this type where the compiler would choose string.</summary>
    internal static Html Of(Html html) => html;

    public void AppendLiteral(string markup) => _text.Append(markup);

    public void AppendFormatted(Html html) => _text.Append(html._text);

    public void AppendFormatted(IEnumerable<Html> parts)
    {
        foreach (var part in parts)
        {
            AppendFormatted(part);
        }
    }

    public void AppendFormatted(string? text) => _text.Append(WebUtility.HtmlEncode(text));

    public void AppendFormatted(IFormattable? value, string? format = null) =>
        AppendFormatted(value?.ToString(format, CultureInfo.InvariantCulture));

    public override string ToString() => _text.ToString();
}
