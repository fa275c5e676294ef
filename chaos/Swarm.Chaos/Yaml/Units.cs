using System.Globalization;
using Swarm.Engine;
using Swarm.Images;

namespace Swarm.Chaos.Yaml;

/// <summary>
/// Parses scenario values such as <c>1.5s</c>, <c>200ms</c>, <c>1s..3s</c>, <c>64MiB</c> and <c>0.25</c>. Each method
/// returns <c>null</c> for invalid input. Durations and sizes are written as in compose files.
/// </summary>
public static class Units
{
    public const string ADuration = "a duration such as 200ms, 1.5s or 1m30s";
    public const string APositive = "a duration above 0s, such as 200ms";
    public const string ASpan = "a duration or a range, such as 2s or 500ms..2s";
    public const string ASize = "a size such as 64MiB";
    public const string AShare = "a number from 0 to 1 or a percentage such as 5%";

    /// <summary>Keeps sums of durations within the range of timers.</summary>
    private const long MaxNanoseconds = 1_000_000 * 1_000_000_000L;

    public static TimeSpan? Duration(string text) =>
        GoDuration.ParseOrNull(text) is { } nanoseconds and < MaxNanoseconds
            ? TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick)
            : null;

    public static TimeSpan? Positive(string text) => Duration(text) is { Ticks: > 0 } duration ? duration : null;

    public static long? Size(string text) => ByteSize.TryParse(text, out var bytes) ? bytes : null;

    public static double? Share(string text) =>
        text.EndsWith('%')
            ? Decimal(text[..^1]) / 100 is { } part and <= 1
                ? part
                : null
            : Decimal(text) is { } number and <= 1
                ? number
                : null;

    /// <summary>Parses a non-negative decimal without an exponent.</summary>
    private static double? Decimal(string text) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number) ? number : null;
}
