using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using Swarm.Linux;

namespace Swarm.Registry;

/// <summary>
/// Provides a separate HTTP client for each registry with its own TLS settings, and a shared one for all others.
/// </summary>
/// <param name="additionalRoots">Returns root certificates to trust for all registries, besides those of the system.</param>
internal sealed class HostClients(Func<X509Certificate2Collection> additionalRoots) : IDisposable
{
    private readonly ConcurrentDictionary<(string Host, long Stamp, RegistryOptions Options), HttpClient> _clients = [];

    /// <param name="host">host[:port] of the registry that the request belongs to.</param>
    public HttpClient Of(string host, RegistryOptions options)
    {
        var folder = Path.Combine(options.CertificatesFolder, host);
        var (stamp, insecure) = (HostTrust.Stamp(folder), options.IsInsecure(host));
        var key = stamp == 0 && !insecure ? ("", 0, options) : (host, stamp, options);
        return _clients.TryGetValue(key, out var existing) ? existing : _clients.GetOrAdd(key, Create(folder, insecure, options));
    }

    public void Dispose()
    {
        foreach (var client in _clients.Values)
        {
            client.Dispose();
        }
    }

    private HttpClient Create(string folder, bool insecure, RegistryOptions options)
    {
        var handler = OutgoingHttp.NewHandler(options.Proxies.Proxy ?? HttpClient.DefaultProxy, followsRedirects: false);
        (handler.ConnectTimeout, handler.SslOptions) = (options.ConnectTimeout, HostTrust.Options(folder, insecure, additionalRoots));
        var client = new HttpClient(new RedirectHandler(handler)) { Timeout = Timeout.InfiniteTimeSpan };
        client.DefaultRequestHeaders.UserAgent.ParseAdd("swarm/1");
        return client;
    }
}
