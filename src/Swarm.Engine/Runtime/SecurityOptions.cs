using Swarm.Engine.Configuration;
using Swarm.Images;

namespace Swarm.Engine.Runtime;

/// <summary>
/// Parsed SecurityOpt of HostConfig. Options of SELinux are accepted without effect, like Docker does on hosts that lack it.
/// </summary>
/// <param name="Seccomp">JSON of a profile, or "unconfined"; empty for the default profile.</param>
/// <param name="AppArmor">Name of a profile, or "unconfined"; empty for the default profile.</param>
internal sealed record SecurityOptions(string Seccomp, string AppArmor, bool NoNewPrivileges, bool WritableCgroups)
{
    public const string Unconfined = "unconfined";
    private const string Builtin = "builtin";

    /// <exception cref="EngineException">400, with Docker's message.</exception>
    public static SecurityOptions Parse(IReadOnlyList<string>? options) => Parse(options, new SecurityOptions("", "", false, false));

    /// <summary>Parses the options over the daemon's defaults.</summary>
    public static SecurityOptions Parse(IReadOnlyList<string>? options, ContainerDefaults defaults) =>
        Parse(options, new SecurityOptions(defaults.SeccompProfile, "", defaults.NoNewPrivileges, false));

    private static SecurityOptions Parse(IReadOnlyList<string>? options, SecurityOptions result)
    {
        foreach (var option in options ?? [])
        {
            if (option is "no-new-privileges")
            {
                result = result with { NoNewPrivileges = true };
                continue;
            }

            if (option is "writable-cgroups")
            {
                result = result with { WritableCgroups = true };
                continue;
            }

            if (option is "disable")
            {
                continue;
            }

            var separator = option.Contains('=', StringComparison.Ordinal)
                ? option.IndexOf('=', StringComparison.Ordinal)
                : option.IndexOf(':', StringComparison.Ordinal);
            if (separator < 0)
            {
                throw EngineException.BadRequest($"invalid --security-opt 1: \"{option}\"");
            }

            var value = option[(separator + 1)..];
            result = option[..separator] switch
            {
                "label" => result,
                "apparmor" => result with { AppArmor = value },
                "seccomp" => result with { Seccomp = value == Builtin ? "" : value },
                "no-new-privileges" => result with { NoNewPrivileges = ParseBool(value, option) },
                "writable-cgroups" => result with { WritableCgroups = ParseBool(value, option) },
                _ => throw EngineException.BadRequest($"invalid --security-opt 2: \"{option}\""),
            };
        }

        return result;
    }

    private static bool ParseBool(string value, string option) =>
        value switch
        {
            "1" or "t" or "T" or "TRUE" or "true" or "True" => true,
            "0" or "f" or "F" or "FALSE" or "false" or "False" => false,
            _ => throw EngineException.BadRequest($"invalid --security-opt 2: \"{option}\""),
        };
}
