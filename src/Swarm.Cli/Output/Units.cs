using System.Globalization;
using Swarm.Contracts.Values;
using Swarm.Model;

namespace Swarm.Cli.Output;

/// <summary>Times, IDs and texts as docker prints them.</summary>
internal static class Units
{
    /// <summary>Prints a length of time as Go does: 1m30s, 250ms.</summary>
    public static string GoDuration(TimeSpan duration)
    {
        if (duration < TimeSpan.FromSeconds(1))
        {
            return duration == TimeSpan.Zero ? "0s" : $"{Significant(duration.TotalMilliseconds, 9)}ms";
        }

        var seconds = Significant(duration.TotalSeconds % 60, 11) + "s";
        var hours = (long)duration.TotalHours;
        return hours > 0 ? $"{hours}h{duration.Minutes}m{seconds}"
            : duration.Minutes > 0 ? $"{duration.Minutes}m{seconds}"
            : seconds;
    }

    /// <summary>
    /// Prints a number with at most this many significant digits and without trailing zeros, like %.4g in Go.
    /// </summary>
    private static string Significant(double number, int digits) => number.ToString("G" + digits, CultureInfo.InvariantCulture);

    /// <summary>Prints a time with its zone, like Go: 2024-05-01 12:00:00 +0000 UTC.</summary>
    public static string Time(DateTimeOffset time, TimeZoneInfo zone)
    {
        var local = TimeZoneInfo.ConvertTime(time, zone);
        var offset = local.Offset;
        var sign = offset < TimeSpan.Zero ? '-' : '+';
        return $"{local.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture)} {sign}{offset:hhmm} {ZoneName(zone, local)}";
    }

    /// <summary>Prints a time with its fraction of a second, as Go prints a time.</summary>
    public static string PreciseTime(DateTimeOffset time, TimeZoneInfo zone) =>
        Time(time, zone).Insert("yyyy-MM-dd HH:mm:ss".Length, time.ToString(".FFFFFFF", CultureInfo.InvariantCulture));

    /// <summary>Prints how long ago a time was: 3 days ago.</summary>
    public static string Age(DateTimeOffset then, TimeProvider time) => HumanUnits.Duration(time.GetUtcNow() - then) + " ago";

    /// <summary>Returns the first twelve characters of an id, without its algorithm.</summary>
    public static string ShortId(string id)
    {
        var start = id.IndexOf(':', StringComparison.Ordinal) + 1;
        return id.Length - start > 12 ? id[start..(start + 12)] : id[start..];
    }

    /// <summary>Truncates a text to a number of columns. Its last character is then an ellipsis.</summary>
    public static string Ellipsis(string text, int columns)
    {
        if (TerminalText.Width(text) <= columns)
        {
            return text;
        }

        var width = 0;
        return string.Concat(text.EnumerateRunes().TakeWhile(letter => (width += TerminalText.Width(letter.ToString())) < columns)) + "…";
    }

    public static string ZoneName(TimeZoneInfo zone, DateTimeOffset time) =>
        zone.BaseUtcOffset == TimeSpan.Zero && !zone.SupportsDaylightSavingTime ? "UTC"
        : zone.IsDaylightSavingTime(time) ? zone.DaylightName
        : zone.StandardName;
}
