namespace Swarm.Lab.Nodes;

/// <summary>
/// Lets a node read this machine's root certificates once. Before its first handshake, even with the cluster's own root, .NET parses
/// their bundle, and then each of them again from the directory.
/// </summary>
internal static class NodeRoots
{
    private const string Bundle = "/etc/ssl/certs/ca-certificates.crt";

    public static IReadOnlyList<string> Variables => File.Exists(Bundle) ? [$"SSL_CERT_FILE={Bundle}", "SSL_CERT_DIR="] : [];
}
