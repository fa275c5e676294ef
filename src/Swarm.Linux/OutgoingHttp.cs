using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace Swarm.Linux;

/// <summary>
/// The settings of requests to registries, CAs, S3 and web servers. Such servers are tested with Docker, so they follow Go's client.
/// </summary>
/// <remarks>
/// These defaults of .NET stay on purpose: HTTP/1.1, which gives each download its own connection; no decompression, which would change
/// digests; no `Expect: 100-continue`; no limit of connections; no credentials after a redirect; and the system's TLS versions.
/// </remarks>
public static class OutgoingHttp
{
    /// <summary>For the name, a proxy, TCP and TLS together. Each silent name server takes five seconds (resolv.conf(5)).</summary>
    public static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(25);

    /// <param name="proxy"><c>null</c> connects directly, whatever the environment says.</param>
    public static SocketsHttpHandler NewHandler(IWebProxy? proxy, bool followsRedirects) =>
        new()
        {
            ConnectCallback = TcpDialer.OpenAsync,
            ConnectTimeout = ConnectTimeout,
            Proxy = proxy is null ? null : new PasswordProxy(proxy),
            UseProxy = proxy is not null,
            AllowAutoRedirect = followsRedirects,
            MaxAutomaticRedirections = 10,

            // Harbor applies its CSRF check to clients that return its cookie. All users of a daemon would share them, too.
            UseCookies = false,

            // Balancers commonly drop an idle connection after a minute. A busy one must notice a new address at some time.
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(50),
            PooledConnectionLifetime = TimeSpan.FromMinutes(10),

            // The ids of the cluster's traces are not for others.
            ActivityHeadersPropagator = null,
            MaxResponseHeadersLength = 64, // in KiB
            SslOptions = { CertificateRevocationCheckMode = X509RevocationMode.NoCheck },
        };

    /// <summary>.NET tries only the strongest scheme that it has credentials for, and those of Windows domains fail on a server.</summary>
    private sealed class PasswordProxy(IWebProxy inner) : IWebProxy, ICredentials
    {
        public ICredentials? Credentials
        {
            get => this;
            set => inner.Credentials = value;
        }

        public NetworkCredential? GetCredential(Uri uri, string authType) =>
            authType.ToUpperInvariant() is "NEGOTIATE" or "NTLM" ? null : inner.Credentials?.GetCredential(uri, authType);

        public Uri? GetProxy(Uri destination) => inner.GetProxy(destination);

        public bool IsBypassed(Uri host) => inner.IsBypassed(host);
    }
}
