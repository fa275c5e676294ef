using System.Globalization;
using Swarm.Images;

namespace Swarm.BuildKit.Builds;

/// <summary>The time of a reproducible build, in seconds since 1970 (reproducible-builds.org/specs/source-date-epoch).</summary>
internal static class SourceDate
{
    /// <summary>Names of the frontend's option, and of the attribute that overrides it for one output.</summary>
    public const string Option = "build-arg:SOURCE_DATE_EPOCH",
        Attribute = "source-date-epoch";

    /// <summary>Returns <c>null</c> if the value is missing or empty.</summary>
    /// <exception cref="EngineException">400: the value is not a time.</exception>
    public static DateTimeOffset? Read(IReadOnlyDictionary<string, string> values, string name) =>
        values.GetValueOrDefault(name) is not { Length: > 0 } text ? null
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
        && seconds <= DateTimeOffset.MaxValue.ToUnixTimeSeconds()
            ? DateTimeOffset.FromUnixTimeSeconds(seconds)
        : throw EngineException.BadRequest($"invalid SOURCE_DATE_EPOCH \"{text}\": use the number of seconds since 1970");
}
