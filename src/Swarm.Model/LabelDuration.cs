using System.Globalization;

namespace Swarm.Model;

/// <summary>Reads the durations in the labels of services, such as 90s, 1h30m or 7d.</summary>
internal static class LabelDuration
{
    /// <summary>Keeps sums with a date within the range of dates.</summary>
    internal static readonly TimeSpan Max = TimeSpan.FromDays(366);

    /// <summary>Returns <c>null</c> if the text is no duration, or too long a one.</summary>
    internal static TimeSpan? Parse(ReadOnlySpan<char> text)
    {
        long seconds = 0;
        do
        {
            var end = text.IndexOfAny("smhd");
            if (end < 0 || !int.TryParse(text[..end], NumberStyles.None, CultureInfo.InvariantCulture, out var count))
            {
                return null;
            }

            seconds +=
                count
                * text[end] switch
                {
                    's' => 1,
                    'm' => TimeSpan.SecondsPerMinute,
                    'h' => TimeSpan.SecondsPerHour,
                    _ => TimeSpan.SecondsPerDay,
                };
            if (seconds > Max.TotalSeconds)
            {
                return null;
            }

            text = text[(end + 1)..];
        } while (!text.IsEmpty);

        return TimeSpan.FromSeconds(seconds);
    }
}
