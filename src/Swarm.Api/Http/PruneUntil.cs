using System.Globalization;
using Microsoft.AspNetCore.Http;
using Swarm.Images;

namespace Swarm.Api.Http;

/// <summary>The `until` filter of prune requests: a point in time or an age, such as 24h or 1h30m.</summary>
internal static class PruneUntil
{
    /// <summary>About 95 years, in nanoseconds.</summary>
    private const long MaxAge = 3_000_000_000_000_000_000;

    /// <summary>Returns the time limit, or <c>null</c> if the filter is not set.</summary>
    /// <exception cref="EngineException">400: the value is malformed, or the filter has several values.</exception>
    public static DateTimeOffset? Of(Filters filters, DateTimeOffset now)
    {
        if (!filters.Has("until"))
        {
            return null;
        }

        if (filters["until"].Count > 1)
        {
            throw EngineException.BadRequest("more than one until filter specified");
        }

        var text = filters["until"].FirstOrDefault() ?? "";
        return Moment(text, now)
            ?? throw EngineException.BadRequest($"invalid filter 'until={text}': failed to parse value as time or duration: \"{text}\"");
    }

    /// <summary>Reads the same format in a parameter of the query. Returns <c>null</c> if it is missing or 0.</summary>
    /// <exception cref="EngineException">400: the value is malformed.</exception>
    public static DateTimeOffset? OfQuery(HttpContext context, string name, DateTimeOffset now)
    {
        var text = context.QueryString(name);
        if (text is "" or "0")
        {
            return null;
        }

        return Moment(text, now)
            ?? throw EngineException.BadRequest($"invalid value for \"{name}\": failed to parse value as time or duration: \"{text}\"");
    }

    /// <summary>
    /// Parses Unix seconds with an optional fraction, RFC 3339, a date, or a duration before <paramref name="now"/>.
    /// </summary>
    private static DateTimeOffset? Moment(string text, DateTimeOffset now)
    {
        if (
            decimal.TryParse(
                text,
                NumberStyles.AllowDecimalPoint | NumberStyles.AllowLeadingSign,
                CultureInfo.InvariantCulture,
                out var seconds
            )
        )
        {
            const long latest = 253_402_300_799,
                earliest = -62_135_596_800;
            return seconds is >= earliest and <= latest
                ? DateTimeOffset.UnixEpoch.AddTicks((long)(seconds * TimeSpan.TicksPerSecond))
                : null;
        }

        if (GoDuration.ParseOrNull(text) is <= MaxAge and var ago)
        {
            return now.AddTicks(-ago / TimeSpan.NanosecondsPerTick);
        }

        return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) ? time : null;
    }
}
