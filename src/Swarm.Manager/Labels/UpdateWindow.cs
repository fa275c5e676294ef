using System.Globalization;

namespace Swarm.Manager.Labels;

/// <summary>
/// A time of day on some days of the week: `[DAYS ]HH:MM-HH:MM`, such as `Mon-Fri 22:00-02:00`. A window that passes
/// midnight belongs to the day on which it opens.
/// </summary>
internal sealed record UpdateWindow(IReadOnlySet<DayOfWeek> Days, TimeSpan Opens, TimeSpan Closes)
{
    private static readonly string[] DayNames = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];

    /// <summary>Returns <c>null</c> if the text does not have the format.</summary>
    internal static UpdateWindow? TryParse(string text)
    {
        var words = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return
            words.Length is 1 or 2
            && ParseDays(words.Length == 2 ? words[0] : "sun-sat") is { } days
            && words[^1].Split('-') is [var from, var to]
            && ParseTime(from) is { Days: 0 } opens
            && ParseTime(to) is { } closes
            && opens != closes
            ? new UpdateWindow(days, opens, closes)
            : null;
    }

    internal bool Contains(DateTimeOffset local) =>
        Opens < Closes ? Days.Contains(local.DayOfWeek) && local.TimeOfDay >= Opens && local.TimeOfDay < Closes
        : local.TimeOfDay >= Opens ? Days.Contains(local.DayOfWeek)
        : local.TimeOfDay < Closes && Days.Contains(local.AddDays(-1).DayOfWeek);

    private static TimeSpan? ParseTime(string text) =>
        text == "24:00" ? TimeSpan.FromDays(1)
        : TimeSpan.TryParseExact(text, @"h\:mm", CultureInfo.InvariantCulture, out var time) ? time
        : null;

    private static HashSet<DayOfWeek>? ParseDays(string text)
    {
        var days = new HashSet<DayOfWeek>();
        foreach (var range in text.ToLowerInvariant().Split(','))
        {
            var ends = range.Split('-').Select(name => Array.IndexOf(DayNames, name)).ToList();
            if (ends.Count > 2 || ends.Contains(-1))
            {
                return null;
            }

            days.Add((DayOfWeek)ends[^1]);
            for (var day = ends[0]; day != ends[^1]; day = (day + 1) % DayNames.Length)
            {
                days.Add((DayOfWeek)day);
            }
        }

        return days;
    }
}
