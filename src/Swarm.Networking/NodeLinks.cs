namespace Swarm.Networking;

/// <summary>
/// Recognises the links that networks have in the host's namespace. Their addresses are not the node's own.
/// </summary>
public static class NodeLinks
{
    internal const string IngressPrefix = "si",
        GatePrefix = "sg",
        GateReturnPrefix = "sr",
        BridgePrefix = "br-",
        GatewayBridge = "docker_gwbridge";

    private const int IdLength = 12;

    /// <summary>
    /// Returns whether a link is the bridge of a network or a veth of published ports. The default bridge has
    /// a configurable name and is not recognised.
    /// </summary>
    public static bool IsOurs(string link) =>
        link == GatewayBridge || Array.Exists([BridgePrefix, IngressPrefix, GatePrefix, GateReturnPrefix], prefix => HasId(link, prefix));

    /// <summary>Returns whether a link is the host's end of a container's veth, and thus a port of a bridge.</summary>
    public static bool IsOfContainer(string link) => HasId(link, Sandboxes.BridgeEndpoint.HostLinkPrefix);

    private static bool HasId(string link, string prefix) =>
        link.Length == prefix.Length + IdLength
        && link.StartsWith(prefix, StringComparison.Ordinal)
        && link[prefix.Length..].All(char.IsAsciiHexDigitLower);
}
