using System.Text.RegularExpressions;

namespace Swarm.Chaos.Probes;

/// <summary>Finds the request that the command of a health check sends to its own container.</summary>
internal static partial class HealthAddress
{
    /// <summary>Returns its port and path, such as ":8080/health", or <c>null</c>. Both may be missing.</summary>
    public static string? In(string command) => Local().Match(command) is { Success: true } match ? match.Groups["rest"].Value : null;

    /// <summary>Clients for HTTP need no scheme.</summary>
    [GeneratedRegex(@"(http://|\b(curl|wget)\s([^|&;]*\s)?)(localhost|127\.0\.0\.1)(?!:\$)(?<rest>(:\d+)?(/[^\s""'|&;]*)?)")]
    private static partial Regex Local();
}
