namespace Swarm.Lab.Nodes;

/// <summary>
/// Lets a node read this machine's root certificates once. Before its first handshake, even with the cluster's own root, .NET parses
/// their bundle, and then each of them again from the directory.
/// </summary>
internal static class NodeRoots
{
    private const string Bundle = "/etc/ssl/certs/ca-certificates.crt";

    /// <summary>Where Debian and Ubuntu have the roots that the machine's owner has added.</summary>
    private const string OwnRoots = "/usr/local/share/ca-certificates";

    /// <param name="isOnline">The nodes of an offline lab reach no public server, so they skip the public roots.</param>
    public static IReadOnlyList<string> Variables(bool isOnline)
    {
        if (!isOnline && Directory.Exists(OwnRoots))
        {
            var folders = Directory.GetDirectories(OwnRoots, "*", new EnumerationOptions { RecurseSubdirectories = true });
            return ["SSL_CERT_FILE=/dev/null", $"SSL_CERT_DIR={string.Join(':', [OwnRoots, .. folders])}"];
        }

        return File.Exists(Bundle) ? [$"SSL_CERT_FILE={Bundle}", "SSL_CERT_DIR="] : [];
    }
}
