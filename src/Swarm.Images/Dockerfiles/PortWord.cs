using System.Globalization;

namespace Swarm.Images.Dockerfiles;

/// <summary>A word of EXPOSE.</summary>
internal static class PortWord
{
    /// <summary>Parses 80, 80/udp or 8000-8010/tcp. The host part before a colon is ignored.</summary>
    public static IEnumerable<string> Ports(string word)
    {
        var parts = word.Split('/', 2);
        var protocol = parts.ElementAtOrDefault(1)?.ToLowerInvariant() ?? "tcp";
        var range = parts[0][(parts[0].LastIndexOf(':') + 1)..].Split('-', 2);
        if (protocol is not ("tcp" or "udp" or "sctp"))
        {
            throw EngineException.BadRequest($"invalid proto: {protocol}");
        }

        if (!TryPort(range[0], out var first) || !TryPort(range[^1], out var last) || last < first)
        {
            throw EngineException.BadRequest($"invalid containerPort: {parts[0]}");
        }

        return Enumerable.Range(first, last - first + 1).Select(port => $"{port.ToString(CultureInfo.InvariantCulture)}/{protocol}");
    }

    private static bool TryPort(string text, out int port) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out port) && port is > 0 and <= 65535;
}
