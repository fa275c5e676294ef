using System.Collections.Immutable;
using System.Security;
using Swarm.Model;

namespace Swarm.Manager.Labels;

/// <summary>Reads the settings of one feature: the labels NAME.SETTING. Every method throws <see cref="FormatException"/>.</summary>
internal readonly struct LabelGroup(ImmutableSortedDictionary<string, string> labels, string name)
{
    /// <summary>Rejects labels of the group that are none of its settings, because a typing error would go unnoticed.</summary>
    internal void EnsureOnly(params string[] settings)
    {
        var prefix = name + ".";
        foreach (var key in labels.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)))
        {
            if (!settings.Contains(key[prefix.Length..]))
            {
                throw new FormatException($"unknown label {key}: the settings of {name} are {string.Join(", ", settings)}");
            }
        }
    }

    /// <summary>Returns <c>null</c> if the label is missing or empty.</summary>
    internal string? Text(string setting) => labels.GetValueOrDefault($"{name}.{setting}")?.Trim() is { Length: > 0 } text ? text : null;

    /// <summary>Reads a duration such as 90s or 1h30m.</summary>
    internal TimeSpan? Duration(string setting, TimeSpan minimum)
    {
        if (Text(setting) is not { } text)
        {
            return null;
        }

        if (LabelDuration.Parse(text) is { } duration && duration >= minimum)
        {
            return duration;
        }

        throw Invalid(setting, $"a duration such as 90s, 15m or 1h30m, from {minimum.TotalSeconds}s to {LabelDuration.Max.TotalDays}d");
    }

    /// <summary>Reads a name of the IANA time zone database. The default is UTC, so that all managers agree.</summary>
    internal TimeZoneInfo Zone(string setting)
    {
        if (Text(setting) is not { } text || text == "UTC")
        {
            return TimeZoneInfo.Utc;
        }

        const string expected = "a time zone such as Europe/Berlin that is installed on the managers (package tzdata)";
        if (!char.IsAsciiLetterUpper(text[0]) || !text.All(one => char.IsAsciiLetterOrDigit(one) || one is '/' or '_' or '-' or '+'))
        {
            throw Invalid(setting, expected);
        }

        try
        {
            return TimeZoneInfo.FindSystemTimeZoneById(text);
        }
        catch (Exception e) when (e is TimeZoneNotFoundException or InvalidTimeZoneException or SecurityException)
        {
            throw Invalid(setting, expected);
        }
    }

    internal FormatException Invalid(string setting, string expected) =>
        new($"invalid value of label {name}.{setting}: expected {expected}");
}
