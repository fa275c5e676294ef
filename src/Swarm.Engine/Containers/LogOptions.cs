using System.Globalization;
using Swarm.Engine.Configuration;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Logs.Forwarding;
using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <summary>Validates and reads the options of log drivers.</summary>
public static class LogOptions
{
    public const string JsonFile = "json-file",
        Local = "local",
        None = "none";

    /// <summary>Defaults of Docker's local driver, which rotates its files.</summary>
    private const string LocalMaximumSize = "20m",
        LocalMaximumFiles = "5",
        Unlimited = "-1";

    private const string CachePrefix = "cache-";

    private static readonly string[] FileOptions = ["max-size", "max-file", "compress"];
    private static readonly string[] AttributeOptions = ["labels", "labels-regex", "env", "env-regex", "tag"];

    /// <summary>
    /// Options that every driver accepts. Most have no effect: containers never wait for a slow driver, and a local
    /// copy of forwarded logs is always kept.
    /// </summary>
    private static readonly string[] CommonOptions =
    [
        "mode",
        "max-buffer-size",
        "cache-disabled",
        "cache-max-size",
        "cache-max-file",
        "cache-compress",
    ];

    /// <exception cref="EngineException">400: the driver or an option is unknown, or a value is invalid.</exception>
    public static void Check(string driver, IReadOnlyDictionary<string, string>? options)
    {
        ResourceChecks.Require(
            driver is JsonFile or Local or None || ForwardingDrivers.Has(driver),
            $"logger: no log driver named '{driver}' is registered"
        );
        if (driver == None)
        {
            return;
        }

        options ??= new Dictionary<string, string>();
        var isForwarded = ForwardingDrivers.Has(driver);
        foreach (var (name, value) in options)
        {
            var known =
                CommonOptions.Contains(name)
                || (FileOptions.Contains(name) && !isForwarded)
                || (AttributeOptions.Contains(name) && driver != Local)
                || ForwardingDrivers.Supports(driver, name);
            ResourceChecks.Require(known, $"unknown log opt '{name}' for {driver} log driver");
            switch (name)
            {
                case "max-size" or "cache-max-size":
                    ParseSize(value);
                    break;
                case "max-file" or "cache-max-file":
                    ParseFiles(value);
                    break;
                case "compress" or "cache-compress":
                    ParseBool(value);
                    break;
                case "mode":
                    ResourceChecks.Require(value is "" or "blocking" or "non-blocking", $"logger: logging mode not supported: {value}");
                    break;
                case "labels-regex" or "env-regex":
                    LogAttributes.Pattern(value);
                    break;
            }
        }

        if (isForwarded)
        {
            ForwardingDrivers.Read(driver, options);
        }

        var log = new LogConfig { Type = driver, Config = new Dictionary<string, string>(options) };
        if (Compresses(log))
        {
            var (size, files) = Rotation(log);
            ResourceChecks.Require(
                files > 1 && size > 0,
                driver != JsonFile
                    ? "compression cannot be enabled when max file count is 1"
                    : "compress cannot be true when max-file is less than 2 or max-size is not set"
            );
        }
    }

    /// <summary>
    /// Merges the container's log options with the daemon's, which apply only to the daemon's default driver.
    /// </summary>
    public static LogConfig Merge(LogConfig? asked, ContainerDefaults defaults)
    {
        var driver = string.IsNullOrEmpty(asked?.Type) ? defaults.LogDriver : asked.Type;
        var options = driver == defaults.LogDriver ? new Dictionary<string, string>(defaults.LogOptions) : [];
        foreach (var (name, value) in asked?.Config ?? [])
        {
            options[name] = value;
        }

        return new LogConfig { Type = driver, Config = options };
    }

    /// <summary>Returns the maximum size of a log file in bytes (0 for unlimited) and the maximum number of files.</summary>
    internal static (long Size, int Files) Rotation(LogConfig log)
    {
        var isJsonFile = log.Type == JsonFile;
        return (
            ParseSize(OfFile(log, "max-size") ?? (isJsonFile ? Unlimited : LocalMaximumSize)),
            ParseFiles(OfFile(log, "max-file") ?? (isJsonFile ? null : LocalMaximumFiles))
        );
    }

    /// <summary>Returns whether rotated files are compressed, which is the default of Docker's local driver.</summary>
    internal static bool Compresses(LogConfig log) => OfFile(log, "compress") is { } text ? ParseBool(text) : log.Type != JsonFile;

    /// <summary>
    /// Returns an option of the local log file. For forwarding drivers the file is a cache, and the option has a
    /// prefix.
    /// </summary>
    private static string? OfFile(LogConfig log, string option) =>
        log.Config?.GetValueOrDefault(ForwardingDrivers.Has(log.Type!) ? CachePrefix + option : option);

    /// <summary>Parses a boolean like Go's strconv.ParseBool.</summary>
    private static bool ParseBool(string text) =>
        text switch
        {
            "1" or "t" or "T" or "TRUE" or "true" or "True" => true,
            "0" or "f" or "F" or "FALSE" or "false" or "False" => false,
            _ => throw EngineException.BadRequest($"error parsing compress: strconv.ParseBool: parsing \"{text}\": invalid syntax"),
        };

    /// <summary>Parses a size with an optional unit (k, m, g) to bytes. Returns 0 for unlimited.</summary>
    internal static long ParseSize(string text)
    {
        if (text == Unlimited)
        {
            return 0;
        }

        return ByteSize.TryParse(text, out var bytes) && bytes > 0
            ? bytes
            : throw EngineException.BadRequest($"invalid value for max-size: invalid size: '{text}'");
    }

    /// <summary>Parses the number of log files, which is at least 1.</summary>
    internal static int ParseFiles(string? text) =>
        text is null ? 1
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count >= 1 ? count
        : throw EngineException.BadRequest("max-file cannot be less than 1");
}
