using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>Normalizes registry names from client configurations: a host, or a URL such as https://index.docker.io/v1/.</summary>
public static class RegistryHost
{
    /// <summary>Returns the host as used in references: docker.io or HOST[:PORT].</summary>
    public static string Of(string name)
    {
        var scheme = name.IndexOf("://", StringComparison.Ordinal);
        var host = (scheme < 0 ? name : name[(scheme + 3)..]).Split('/')[0];
        return host is "" or "index.docker.io" or "registry-1.docker.io" or "registry.hub.docker.com" ? RegistryClient.DockerHub : host;
    }
}
