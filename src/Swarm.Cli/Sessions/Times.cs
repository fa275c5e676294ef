using System.Globalization;

namespace Swarm.Cli.Sessions;

/// <summary>The times of --since and --until.</summary>
internal static class Times
{
    /// <summary>
    /// Converts a date, a Unix time, or a duration before now to Unix seconds. Returns `null` for an empty text.
    /// </summary>
    /// <exception cref="CommandException">The text is none of these.</exception>
    public static string? Parse(string flag, string text, TimeProvider time)
    {
        if (text.Length == 0)
        {
            return null;
        }

        try
        {
            return text == "0" ? text : Seconds(time.GetUtcNow() - Values.Duration(text));
        }
        catch (FormatException)
        {
            // Not a duration.
        }

        if (decimal.TryParse(text, NumberStyles.AllowDecimalPoint | NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _))
        {
            return text;
        }

        if (
            DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeLocal, out var date)
            || DateTimeOffset.TryParseExact(text, "yyyy-MM-dd'T'HHK", CultureInfo.InvariantCulture, DateTimeStyles.AssumeLocal, out date)
        )
        {
            return Seconds(date);
        }

        throw new CommandException($"invalid value for \"{flag}\": failed to parse value as time or duration: \"{text}\"");
    }

    private static string Seconds(DateTimeOffset time)
    {
        var ticks = time.UtcTicks - DateTimeOffset.UnixEpoch.Ticks;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{ticks / TimeSpan.TicksPerSecond}.{ticks % TimeSpan.TicksPerSecond * 100:000000000}"
        );
    }
}
