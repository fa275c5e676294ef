using Swarm.Model;

namespace Swarm.Images;

/// <summary>Parses durations in Go's format: 1m30s, 1.5h, 300ms.</summary>
public static class GoDuration
{
    /// <returns>Nanoseconds, or <c>null</c> if the text is not a duration.</returns>
    public static long? ParseOrNull(string text) =>
        DurationText.Nanoseconds(text, DurationUnits.Go) is <= long.MaxValue and var nanoseconds ? (long)nanoseconds : null;

    /// <returns>Nanoseconds.</returns>
    /// <exception cref="EngineException">400: the text is not a duration.</exception>
    public static long Parse(string text) => ParseOrNull(text) ?? throw EngineException.BadRequest($"time: invalid duration \"{text}\"");
}
