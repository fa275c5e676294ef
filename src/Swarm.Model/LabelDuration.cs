namespace Swarm.Model;

/// <summary>Reads the durations in the labels of services, such as 90s, 1h30m or 7d.</summary>
public static class LabelDuration
{
    /// <summary>Keeps sums with a date within the range of dates.</summary>
    public static readonly TimeSpan Max = TimeSpan.FromDays(366);

    /// <summary>Returns <c>null</c> if the text is no duration, or too long a one.</summary>
    public static TimeSpan? Parse(ReadOnlySpan<char> text) =>
        DurationText.Nanoseconds(text, DurationUnits.SecondsToDays) / TimeSpan.NanosecondsPerTick is { } ticks && ticks <= Max.Ticks
            ? TimeSpan.FromTicks((long)ticks)
            : null;
}
