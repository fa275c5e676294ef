using System.Globalization;
using System.Net;
using Swarm.Engine;

namespace Swarm.Daemon.Options;

/// <summary>Converts flag values to their types.</summary>
public static class FlagValueExtensions
{
    public static string Text(this FlagValues values, string name, string defaultValue = "") => values.Last(name) ?? defaultValue;

    /// <summary>Returns `null` if the flag was not given or its value is empty.</summary>
    public static string? Given(this FlagValues values, string name) => values.Last(name) is { Length: > 0 } text ? text : null;

    public static bool Bool(this FlagValues values, string name, bool defaultValue = false) =>
        values.Last(name) is { } text ? GoBool.Parse(text)!.Value : defaultValue;

    /// <summary>Returns an integer. 0 means the default, as in Docker's configuration file.</summary>
    public static int Number(this FlagValues values, string name, int defaultValue = 0) =>
        values.Last(name) is { } text && long.Parse(text, CultureInfo.InvariantCulture) is var number and not 0
            ? checked((int)number)
            : defaultValue;

    public static IPAddress? Address(this FlagValues values, string name) => values.Given(name) is { } text ? IPAddress.Parse(text) : null;

    /// <summary>Returns the last value of each key.</summary>
    public static Dictionary<string, string> Map(this FlagValues values, string name)
    {
        var map = new Dictionary<string, string>();
        foreach (var pair in values.All(name).Select(text => text.Split('=', 2)))
        {
            map[pair[0]] = pair.ElementAtOrDefault(1) ?? "";
        }

        return map;
    }

    /// <summary>Parses a size such as 64m and returns bytes.</summary>
    /// <exception cref="FlagException">The text is not a size.</exception>
    public static long Bytes(string text) =>
        ByteSize.TryParse(text, out var bytes) ? bytes : throw new FlagException($"invalid size: '{text}'");
}
