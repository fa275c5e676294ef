using System.Globalization;
using System.Text.RegularExpressions;
using Swarm.Model.Templates;

namespace Swarm.Cli.Output;

/// <summary>The types of docker's client that templates call methods of.</summary>
internal static partial class GoScalars
{
    private const string RfcTime = "yyyy-MM-ddTHH:mm:ss.FFFFFFFK";

    public static TemplateScalar Duration(long nanoseconds)
    {
        var time = TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick);
        return new TemplateScalar(nanoseconds, "time.Duration", Units.GoDuration(time), name => name switch
            {
                "Hours" => time.TotalHours,
                "Minutes" => time.TotalMinutes,
                "Seconds" => time.TotalSeconds,
                "Milliseconds" => nanoseconds / 1_000_000,
                "Microseconds" => nanoseconds / 1_000,
                "Nanoseconds" => nanoseconds,
                _ => null,
            });
    }

    /// <param name="port">Such as 80/tcp.</param>
    public static TemplateScalar Port(string port) => new(port, "nat.Port", port, name => name switch
            {
                "Port" => port.Split('/')[0],
                "Proto" => port.Split('/').ElementAtOrDefault(1) ?? "tcp",
                "Int" => long.TryParse(port.Split('/')[0], out var number) ? number : 0,
                _ => null,
            });

    public static TemplateScalar NetworkMode(string mode)
    {
        var container = mode.Split(':', 2) is ["container", var id] ? id : null;
        var isUserDefined = container is null && mode is not ("default" or "bridge" or "host" or "none");
        return new TemplateScalar(mode, "container.NetworkMode", mode, name => name switch
            {
                "IsBridge" => mode == "bridge",
                "IsDefault" => mode == "default",
                "IsHost" => mode == "host",
                "IsNone" => mode == "none",
                "IsContainer" => container is not null,
                "IsPrivate" => container is null && mode != "host",
                "IsUserDefined" => isUserDefined,
                "ConnectedContainer" => container ?? "",
                "NetworkName" => container is null ? mode : "container",
                "UserDefined" => isUserDefined ? mode : "",
                _ => null,
            });
    }

    /// <param name="local">The zone of this machine. A time that the engine wrote in UTC is shown in UTC.</param>
    public static TemplateScalar Time(DateTimeOffset time, TimeZoneInfo local) =>
        Time(time, time.Offset == TimeSpan.Zero ? TimeZoneInfo.Utc : local, local);

    private static TemplateScalar Time(DateTimeOffset instant, TimeZoneInfo zone, TimeZoneInfo local)
    {
        var time = TimeZoneInfo.ConvertTime(instant, zone);
        var json = time.ToString(RfcTime, CultureInfo.InvariantCulture).Replace("+00:00", "Z", StringComparison.Ordinal);
        return new TemplateScalar(json, "time.Time", Units.PreciseTime(time, zone), name => name switch
            {
                "Unix" => time.ToUnixTimeSeconds(),
                "UnixMilli" => time.ToUnixTimeMilliseconds(),
                "UnixNano" => unchecked((time - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick),
                "IsZero" => time == DateTimeOffset.MinValue,
                "UTC" => Time(time, TimeZoneInfo.Utc, local),
                "Local" => Time(time, local, local),
                "Year" => time.Year,
                "Month" => time.ToString("MMMM", CultureInfo.InvariantCulture),
                "Day" => time.Day,
                "Weekday" => time.DayOfWeek.ToString(),
                "Hour" => time.Hour,
                "Minute" => time.Minute,
                "Second" => time.Second,
                "Format" => (TemplateFunction)(arguments => Format(time, zone, arguments)),
                _ => null,
            });
    }

    /// <summary>A layout is Go's reference time, Mon Jan 2 15:04:05 MST 2006, in the form that the result should have.</summary>
    private static string Format(DateTimeOffset time, TimeZoneInfo zone, IReadOnlyList<object?> arguments)
    {
        if (arguments is not [string layout])
        {
            throw new FormatException("error calling Format: it takes a layout");
        }

        var fraction = Part("fffffff") + "00";
        return LayoutPart()
            .Replace(layout, match => match.Value switch
                {
                    "2006" => Part("yyyy"),
                    "06" => Part("yy"),
                    "January" => Part("MMMM"),
                    "Jan" => Part("MMM"),
                    "01" => Part("MM"),
                    "1" => Part("%M"),
                    "Monday" => Part("dddd"),
                    "Mon" => Part("ddd"),
                    "02" => Part("dd"),
                    "_2" => $"{time.Day, 2}",
                    "2" => Part("%d"),
                    "15" => Part("HH"),
                    "03" => Part("hh"),
                    "3" => Part("%h"),
                    "04" => Part("mm"),
                    "4" => Part("%m"),
                    "05" => Part("ss"),
                    "5" => Part("%s"),
                    "PM" => Part("tt"),
                    "pm" => Part("tt").ToLowerInvariant(),
                    "MST" => Units.ZoneName(zone, time),
                    ['Z', ..] when time.Offset == TimeSpan.Zero => "Z",
                    ['Z' or '-', .. "07:00"] => Part("zzz"),
                    ['Z' or '-', .. "0700"] => Part("zzz").Replace(":", "", StringComparison.Ordinal),
                    ['Z' or '-', ..] => Part("zz"),
                    [var mark, '0', ..] digits => mark + fraction[..(digits.Length - 1)],
                    var digits => (digits[0] + fraction[..(digits.Length - 1)]).TrimEnd('0').TrimEnd('.', ','),
                });

        string Part(string format) => time.ToString(format, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(@"January|Jan|Monday|Mon|MST|2006|[Z-]07(:?00)?|[.,](0{1,9}|9{1,9})(?!\d)|0[1-6]|15|_2(?!006)|[1-5]|PM|pm")]
    private static partial Regex LayoutPart();
}
