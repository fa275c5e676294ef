namespace Swarm.BuildKit.Connections;

internal static class MessageLimits
{
    /// <summary>Maximum size of a message in bytes, the same as in BuildKit's clients and servers.</summary>
    public const int MaxSize = 16 << 20;

    /// <summary>
    /// An error travels in the headers of a response, with the whole Dockerfile in two layers of Base64. Its text and the Dockerfile are
    /// limited in characters, so that they fit into the kibibytes of the headers.
    /// </summary>
    public const int MaxErrorLength = 16 << 10,
        MaxSourceLength = 256 << 10,
        MaxHeaderKibibytes = 2 << 10;
}
