using System.Globalization;

namespace Swarm.Lab.Network;

/// <summary>A TCP port of this machine's loopback address that leads to a port of the lab's nodes.</summary>
/// <param name="Port">Port at 127.0.0.1.</param>
/// <param name="Target">Port of the nodes, such as one that a service publishes.</param>
public sealed record PublishedPort(int Port, int Target)
{
    /// <summary>The node that gets the connections while it accepts them. Without one, that is the node that got the last.</summary>
    public string? Node { get; init; }

    /// <summary>Parses `8080:80`, or `8080` for the same port on both sides.</summary>
    /// <exception cref="LabException">The text is not a port or a pair of ports.</exception>
    public static PublishedPort Parse(string text) =>
        text.Split(':') is { Length: 1 or 2 } parts && ParsePort(parts[0]) is { } port && ParsePort(parts[^1]) is { } target
            ? new PublishedPort(port, target)
            : throw new LabException($"invalid port '{text}': use 8080, or 8080:80 for port 80 of the lab. Only TCP is possible");

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Port}:{Target}");

    private static int? ParsePort(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0 ? port : null;
}
