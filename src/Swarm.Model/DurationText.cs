using System.Globalization;

namespace Swarm.Model;

public enum DurationUnits
{
    /// <summary>Those of Go, from nanoseconds to hours, with fractions: 300ms, 1.5h, 1m30s. Zero needs no unit.</summary>
    Go,

    /// <summary>Whole seconds, minutes, hours and days: 90s, 1h30m, 7d.</summary>
    SecondsToDays,
}

/// <summary>Reads durations that consist of numbers with units, and have no sign.</summary>
public static class DurationText
{
    private const string Digits = "0123456789.";

    /// <inheritdoc cref="Nanoseconds(ReadOnlySpan{char}, DurationUnits, out string)"/>
    public static decimal? Nanoseconds(ReadOnlySpan<char> text, DurationUnits units) => Nanoseconds(text, units, out _);

    /// <summary>Returns <c>null</c> if the text is no duration. A result above <see cref="long.MaxValue"/> only means "too long".</summary>
    /// <param name="refusal">Why the text would be refused, in the words of Go.</param>
    public static decimal? Nanoseconds(ReadOnlySpan<char> text, DurationUnits units, out string refusal)
    {
        refusal = "invalid duration";
        if (text is "0" && units == DurationUnits.Go)
        {
            return 0;
        }

        var styles = units == DurationUnits.Go ? NumberStyles.AllowDecimalPoint : NumberStyles.None;
        var total = 0m;
        do
        {
            var digits = text.IndexOfAnyExcept(Digits);
            if (digits < 0 && !text.IsEmpty)
            {
                refusal = "missing unit in duration";
            }

            if (digits <= 0 || !decimal.TryParse(text[..digits], styles, CultureInfo.InvariantCulture, out var count))
            {
                return null;
            }

            text = text[digits..];
            var unit = text.IndexOfAny(Digits) is >= 0 and var end ? text[..end] : text;
            if (SizeOf(unit, units) is not { } size)
            {
                refusal = $"unknown unit \"{unit}\" in duration";
                return null;
            }

            total += Math.Min(count, long.MaxValue / size + 1) * size;
            text = text[unit.Length..];
        } while (!text.IsEmpty);

        return total;
    }

    private static decimal? SizeOf(ReadOnlySpan<char> unit, DurationUnits units) =>
        (units, unit.ToString()) switch
        {
            (DurationUnits.Go, "ns") => 1m,
            (DurationUnits.Go, "us" or "µs" or "μs") => 1e3m,
            (DurationUnits.Go, "ms") => 1e6m,
            (_, "s") => 1e9m,
            (_, "m") => 60e9m,
            (_, "h") => 3600e9m,
            (DurationUnits.SecondsToDays, "d") => 86_400e9m,
            _ => null,
        };
}
