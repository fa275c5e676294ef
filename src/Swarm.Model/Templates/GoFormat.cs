using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Swarm.Model.Templates;

/// <summary>
/// The verbs of Go's fmt.Sprintf that apply to template values: v s q d x X o b c f e g t T, with flags, width and
/// precision.
/// </summary>
internal static class GoFormat
{
    /// <summary>Larger widths and precisions are capped at this value.</summary>
    private const int MaxWidth = 10_000;

    internal static string Sprintf(string format, IReadOnlyList<object?> arguments)
    {
        var result = new BoundedText();
        var next = 0;
        for (var i = 0; i < format.Length; i++)
        {
            if (format[i] != '%')
            {
                result.Append(format.AsSpan(i, 1));
                continue;
            }

            var start = ++i;
            while (i < format.Length && format[i] is '-' or '+' or '#' or ' ' or '0')
            {
                i++;
            }

            var flags = string.Concat(format[start..i].Distinct());
            var width = ReadNumber(format, ref i);
            int? precision = null;
            if (i < format.Length && format[i] == '.')
            {
                i++;
                precision = ReadNumber(format, ref i) ?? 0;
            }

            if (i == format.Length)
            {
                result.Append("%!(NOVERB)");
            }
            else if (format[i] == '%')
            {
                result.Append("%");
            }
            else if (next == arguments.Count)
            {
                result.Append("%!").Append(format.AsSpan(i, 1)).Append("(MISSING)");
            }
            else
            {
                result.Append(Pad(Format(format[i], flags, precision, arguments[next++]), flags, width ?? 0));
            }
        }

        if (next < arguments.Count)
        {
            var extra = arguments.Skip(next).Select(one => $"{TemplateValue.TypeName(one)}={TemplateValue.Print(one)}");
            result.Append("%!(EXTRA ").Append(BoundedText.Join(", ", extra)).Append(")");
        }

        return result.ToString();
    }

    /// <summary>Prints a floating-point number as %v does: the shortest form, with an exponent below 1e-4 and from 1e21 on.</summary>
    internal static string Real(double number)
    {
        var magnitude = Math.Abs(number);
        return magnitude is 0 or (>= 1e-4 and < 1e21)
            ? number.ToString("0.#################", CultureInfo.InvariantCulture)
            : Exponent(number, null);
    }

    private static string Exponent(double number, int? precision) =>
        number.ToString(
            precision is { } digits ? $"0.{new string('0', digits)}e+00" : "0.################e+00",
            CultureInfo.InvariantCulture
        );

    private static int? ReadNumber(string format, ref int at)
    {
        var start = at;
        while (at < format.Length && char.IsAsciiDigit(format[at]))
        {
            at++;
        }

        return at == start ? null
            : int.TryParse(format.AsSpan(start, at - start), CultureInfo.InvariantCulture, out var number) ? Math.Min(number, MaxWidth)
            : MaxWidth;
    }

    private static string Format(char verb, string flags, int? precision, object? value)
    {
        var plus = flags.Contains('+', StringComparison.Ordinal);
        switch (verb)
        {
            case 'T':
                return TemplateValue.TypeName(value);
            case 's' or 'q' when value is byte[] bytes:
                return Format(verb, flags, precision, verb == 's' ? ByteText.Decode(bytes) : Encoding.UTF8.GetString(bytes));
            case 'x' when value is byte[] bytes:
                return Convert.ToHexStringLower(bytes);
            case not ('v' or 's' or 'q') when value is TemplateScalar scalar:
                return Format(verb, flags, precision, scalar.Value);
            case not 'v' when value is IReadOnlyList<object?> or byte[] or JsonElement { ValueKind: JsonValueKind.Array }:
                var items = TemplateValue.Entries(value).Select(item => Format(verb, flags, precision, item.Value));
                return $"[{BoundedText.Join(" ", items)}]";
            case not 'v' when value is TemplateMap:
                var entries = TemplateValue
                    .Entries(value)
                    .Select(entry => $"{Format(verb, flags, precision, entry.Key)}:{Format(verb, flags, precision, entry.Value)}");
                return $"map[{BoundedText.Join(" ", entries)}]";
            case 'v' or 's':
                var text = value is null ? "<nil>" : TemplateValue.Print(value);
                return precision is { } length && length < text.Length ? text[..length] : text;
            case 'q':
                return TemplateFunctions.Quote(TemplateValue.Print(value));
            case 't' when value is bool truth:
                return truth ? "true" : "false";
            case 'c' when value is long code && Rune.IsValid((int)code):
                return new Rune((int)code).ToString();
            case 'd' when value is long number:
                return (plus && number >= 0 ? "+" : "") + number.ToString(CultureInfo.InvariantCulture);
            case 'x' or 'X' when value is long number:
                return number.ToString(verb.ToString(), CultureInfo.InvariantCulture);
            case 'x' or 'X' when value is string characters:
                var hex = Convert.ToHexStringLower(Encoding.UTF8.GetBytes(characters));
                return verb == 'x' ? hex : hex.ToUpperInvariant();
            case 'o' when value is long number:
                return Convert.ToString(number, 8);
            case 'b' when value is long number:
                return Convert.ToString(number, 2);
            case 'f' or 'F' when value is double number:
                return (plus && number >= 0 ? "+" : "") + number.ToString("F" + (precision ?? 6), CultureInfo.InvariantCulture);
            case 'e' when value is double number:
                return Exponent(number, precision ?? 6);
            case 'g' when value is double number:
                return precision is { } digits ? number.ToString("G" + digits, CultureInfo.InvariantCulture) : Real(number);
            default:
                return $"%!{verb}({TemplateValue.TypeName(value)}={TemplateValue.Print(value)})";
        }
    }

    private static string Pad(string text, string flags, int width)
    {
        var missing = width - text.EnumerateRunes().Take(width).Count();
        if (missing <= 0)
        {
            return text;
        }

        if (flags.Contains('-', StringComparison.Ordinal))
        {
            return text + new string(' ', missing);
        }

        if (!flags.Contains('0', StringComparison.Ordinal))
        {
            return new string(' ', missing) + text;
        }

        var sign = text is ['-' or '+', ..] ? 1 : 0;
        return text[..sign] + new string('0', missing) + text[sign..];
    }
}
