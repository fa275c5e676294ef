using System.Globalization;

namespace Swarm.Contracts.Values;

/// <summary>Prints sizes and ages as Docker does.</summary>
public static class HumanUnits
{
    private static readonly string[] Decimal = ["B", "kB", "MB", "GB", "TB", "PB"],
        Binary = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

    /// <summary>Decimal units with three digits: 4.26MB.</summary>
    public static string Size(long bytes) => Scaled(bytes, 1000, Decimal, "G3");

    /// <summary>Decimal units with four digits, as totals have them: 4.263MB.</summary>
    public static string PreciseSize(double bytes) => Scaled(bytes, 1000, Decimal, "G4");

    /// <summary>Decimal units with two places, as the progress of a build has them: 4.20MB.</summary>
    public static string FixedSize(long bytes) => Scaled(bytes, 1000, Decimal, bytes < 1000 ? "F0" : "F2");

    /// <summary>Binary units: 1.5MiB.</summary>
    public static string BinarySize(double bytes) => Scaled(bytes, 1024, Binary, "G4");

    /// <summary>Returns a length of time in its largest unit, such as "About an hour" or "3 days".</summary>
    public static string Duration(TimeSpan duration)
    {
        var seconds = (long)duration.TotalSeconds;
        var minutes = (long)duration.TotalMinutes;
        var hours = (long)(duration.TotalHours + 0.5);
        return seconds switch
        {
            < 1 => "Less than a second",
            1 => "1 second",
            < 60 => $"{seconds} seconds",
            _ when minutes == 1 => "About a minute",
            _ when minutes < 60 => $"{minutes} minutes",
            _ when hours == 1 => "About an hour",
            _ when hours < 48 => $"{hours} hours",
            _ when hours < 24 * 7 * 2 => $"{hours / 24} days",
            _ when hours < 24 * 30 * 2 => $"{hours / 24 / 7} weeks",
            _ when hours < 24 * 365 * 2 => $"{hours / 24 / 30} months",
            _ => $"{(long)duration.TotalHours / 24 / 365} years",
        };
    }

    private static string Scaled(double size, int step, string[] units, string format)
    {
        var unit = 0;
        for (; size >= step && unit < units.Length - 1; unit++)
        {
            size /= step;
        }

        return size.ToString(format, CultureInfo.InvariantCulture) + units[unit];
    }
}
