using System.Globalization;
using System.Net;

namespace Swarm.Daemon.Options;

/// <summary>A flag of the daemon, and usually a key of its configuration file.</summary>
/// <param name="Name">Name without the dashes.</param>
/// <param name="Placeholder">Name of the value in the help. Empty for a bool.</param>
public sealed record DaemonFlag(string Name, FlagKind Kind, string Placeholder, string Help)
{
    /// <summary>One-letter form, or `null` if there is none.</summary>
    public char? Short { get; init; }

    /// <summary>Key in the configuration file if it differs from the flag's name. Empty if the file cannot have it.</summary>
    public string? FileKey { get; init; }

    /// <summary>Returns why a value is invalid, or `null` if it is valid. Called for each value of a list.</summary>
    public Func<string, string?>? Check { get; init; }

    /// <summary>Limitation compared with Docker. Logged if the flag is given.</summary>
    public string? Remark { get; init; }

    /// <summary>Omitted from the help: deprecated, or meant for the configuration file.</summary>
    public bool Hidden { get; init; }

    /// <summary>The flag may be given both on the command line and in the file. The values are combined.</summary>
    public bool Merges { get; init; }

    public string Key => FileKey ?? Name;

    /// <summary>Returns why the value is invalid for this flag, or `null` if it is valid.</summary>
    public string? FindError(string value) =>
        Kind switch
        {
            FlagKind.Bool when GoBool.Parse(value) is null => $"strconv.ParseBool: parsing \"{value}\": invalid syntax",
            FlagKind.Number when !long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _) =>
                $"strconv.ParseInt: parsing \"{value}\": invalid syntax",
            FlagKind.Address when value.Length > 0 && !IPAddress.TryParse(value, out _) => $"failed to parse IP: \"{value}\"",
            FlagKind.Map when Name != "feature" && value.IndexOf('=', StringComparison.Ordinal) <= 0 =>
                $"invalid value '{value}': must be KEY=VALUE",
            _ => Check?.Invoke(value),
        };
}
