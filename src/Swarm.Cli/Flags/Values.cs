using System.Globalization;
using Swarm.Engine;
using Swarm.Model;

namespace Swarm.Cli.Flags;

/// <summary>Parses flag values. Error messages match docker's client.</summary>
internal static class Values
{
    /// <summary>The resources of setrlimit(2).</summary>
    private static readonly string[] UlimitNames =
        "as core cpu data fsize locks memlock msgqueue nice nofile nproc rss rtprio rttime sigpending stack".Split(' ');

    /// <exception cref="FormatException"/>
    public static bool Boolean(string text) =>
        text switch
        {
            "1" or "t" or "T" or "true" or "TRUE" or "True" => true,
            "0" or "f" or "F" or "false" or "FALSE" or "False" => false,
            _ => throw new FormatException($"strconv.ParseBool: parsing \"{text}\": invalid syntax"),
        };

    /// <param name="type">Go's name of the range: int, int32, uint, uint16 or uint32.</param>
    /// <exception cref="FormatException"/>
    public static long Integer(string text, string type = "int")
    {
        var (function, least, most) = type switch
        {
            "int32" => ("ParseInt", int.MinValue, int.MaxValue),
            "uint" => ("ParseUint", 0, long.MaxValue),
            "uint16" => ("ParseUint", 0, ushort.MaxValue),
            "uint32" => ("ParseUint", 0, uint.MaxValue),
            _ => ("ParseInt", long.MinValue, long.MaxValue),
        };
        var styles = least < 0 ? NumberStyles.AllowLeadingSign : NumberStyles.None;
        var isNumber = Int128.TryParse(text, styles, CultureInfo.InvariantCulture, out var number);
        Checks.Require(isNumber, $"strconv.{function}: parsing \"{text}\": invalid syntax");
        Checks.Require(number >= least && number <= most, $"strconv.{function}: parsing \"{text}\": value out of range");
        return (long)number;
    }

    /// <exception cref="FormatException"/>
    public static long Size(string text)
    {
        Checks.Require(ByteSize.TryParse(text, out var bytes), $"invalid size: '{text}'");
        return bytes;
    }

    /// <summary>Parses a number of CPUs, such as 1.5 or 1/4, into billionths.</summary>
    /// <exception cref="FormatException"/>
    public static long Cpus(string text)
    {
        var (parts, refusal) = (text.Split('/', 2), $"failed to parse {text} as a rational number");
        var divisor = 1u;
        Checks.Require(decimal.TryParse(parts[0], NumberStyles.Float, CultureInfo.InvariantCulture, out var cpus), refusal);
        Checks.Require(parts.Length == 1 || (uint.TryParse(parts[1], CultureInfo.InvariantCulture, out divisor) && divisor > 0), refusal);
        Checks.Require(Math.Abs(cpus) <= int.MaxValue, "value is out of range");
        var billionths = cpus * 1_000_000_000 / divisor;
        Checks.Require(billionths % 1 == 0, "value is too precise");
        return (long)billionths;
    }

    /// <summary>Parses the permissions of a file, such as 0440.</summary>
    /// <exception cref="FormatException"/>
    public static uint Mode(string text, string refusal)
    {
        Checks.Require(text.Length is > 0 and < 11 && text.All(digit => digit is >= '0' and <= '7'), refusal);
        return Convert.ToUInt32(text, 8);
    }

    /// <summary>Parses NAME:IP or NAME=IP. An IPv6 address may be in brackets.</summary>
    /// <exception cref="FormatException"/>
    public static (string Name, string Address) Host(string text)
    {
        var pair = text.Split(text.Contains('=') ? '=' : ':', 2);
        Checks.Require(pair.Length == 2 && pair[0].Length > 0 && !pair[0].Contains(':'), $"bad format for add-host: \"{text}\"");
        var address = pair[1] is ['[', .. var inside, ']'] ? inside : pair[1];
        Checks.Require(address == "host-gateway" || Checks.IsAddress(address), $"invalid IP address in add-host: \"{address}\"");
        return (pair[0], address);
    }

    /// <summary>Parses NAME=SOFT[:HARD], where -1 is unlimited.</summary>
    /// <exception cref="FormatException"/>
    public static (string Name, long Soft, long Hard) Ulimit(string text)
    {
        var pair = text.Split('=', 2);
        Checks.Require(pair.Length == 2, $"invalid ulimit argument: {text}");
        Checks.Require(UlimitNames.Contains(pair[0]), $"invalid ulimit type: {pair[0]}");
        var limits = pair[1].Split(':');
        Checks.Require(limits.Length <= 2, $"too many limit value arguments - {pair[1]}, can only have up to two, `soft[:hard]`");
        var (soft, hard) = (Integer(limits[0]), Integer(limits[^1]));
        var isOrdered = hard == -1 || (soft != -1 && soft <= hard);
        Checks.Require(isOrdered, $"ulimit soft limit must be less than or equal to hard limit: {soft} > {hard}");
        return (pair[0], soft, hard);
    }

    /// <summary>Reads Go's durations: 300ms, 1.5h, 2h45m.</summary>
    /// <exception cref="FormatException"/>
    public static TimeSpan Duration(string text)
    {
        var nanoseconds = DurationText.Nanoseconds(text.AsSpan().TrimStart("+-"), DurationUnits.Go, out var refusal);
        Checks.Require(nanoseconds <= long.MaxValue, $"time: {refusal} \"{text}\"");
        var length = TimeSpan.FromTicks((long)nanoseconds.GetValueOrDefault() / TimeSpan.NanosecondsPerTick);
        return text[0] == '-' ? -length : length;
    }

    /// <exception cref="FormatException"/>
    public static void CheckFilter(string text)
    {
        if (text.Length > 0 && !text.Contains('=', StringComparison.Ordinal))
        {
            throw new FormatException("bad format of filter (expected name=value)");
        }
    }

    /// <summary>Turns KEY=value texts into a map; a key alone gets an empty value.</summary>
    public static Dictionary<string, string> Map(IEnumerable<string> pairs)
    {
        var map = new Dictionary<string, string>();
        foreach (var pair in pairs)
        {
            var end = pair.IndexOf('=', StringComparison.Ordinal);
            map[end < 0 ? pair : pair[..end]] = end < 0 ? "" : pair[(end + 1)..];
        }

        return map;
    }

    /// <summary>Turns the texts of <see cref="FlagSet.Filter"/> into the pairs that the API takes. An empty one is no filter.</summary>
    public static KeyValuePair<string, string>[] Filters(IEnumerable<string> filters) =>
        [
            .. filters
                .Where(filter => filter.Length > 0)
                .Select(filter =>
                {
                    var end = filter.IndexOf('=', StringComparison.Ordinal);
                    return KeyValuePair.Create(filter[..end].Trim().ToLowerInvariant(), filter[(end + 1)..].Trim());
                }),
        ];
}
