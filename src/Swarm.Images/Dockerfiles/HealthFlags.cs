using System.Globalization;

namespace Swarm.Images.Dockerfiles;

/// <summary>The flags of HEALTHCHECK. Zero selects the default, so it is left out of the configuration.</summary>
internal static class HealthFlags
{
    private const long MinimumInterval = 1_000_000;

    /// <summary>Returns a duration in nanoseconds.</summary>
    /// <exception cref="EngineException">400: malformed or too short.</exception>
    public static long? Interval(IReadOnlyDictionary<string, string> flags, string name) =>
        flags.GetValueOrDefault(name, "") is not "" and var text
            ? GoDuration.Parse(text) switch
            {
                0 => null,
                >= MinimumInterval and var duration => duration,
                _ => throw EngineException.BadRequest($"Interval \"{name}\" cannot be less than 1ms"),
            }
            : null;

    /// <exception cref="EngineException">400: malformed or negative.</exception>
    public static int? Retries(IReadOnlyDictionary<string, string> flags)
    {
        if (!flags.TryGetValue("retries", out var text) || text.Length == 0)
        {
            return null;
        }

        return !int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var retries)
                ? throw EngineException.BadRequest($"strconv.ParseInt: parsing \"{text}\": invalid syntax")
            : retries < 0 ? throw EngineException.BadRequest($"--retries cannot be negative ({retries})")
            : retries == 0 ? null
            : retries;
    }
}
