using Swarm.Api.Client;
using Swarm.Linux;
using Swarm.Registry;

namespace Swarm.Cli.Sessions;

/// <summary>
/// Sends requests through the proxy that the environment names. Streams of containers connect to the engine directly, as
/// in docker's client.
/// </summary>
/// <param name="direct">Connects to the engine.</param>
public sealed class ProxiedTransport(EngineTransport direct, Uri address, ProxySettings proxies, TlsFiles? tls) : EngineTransport
{
    public override Uri Address { get; } = address;

    /// <summary>Returns `null` if requests to the engine use no proxy.</summary>
    /// <param name="variable">Returns an environment variable, or `null` if it is unset or empty.</param>
    /// <exception cref="CommandException">The proxy's address is invalid.</exception>
    public static ProxiedTransport? Find(EngineEndpoint endpoint, EngineTransport direct, TlsFiles? tls, Func<string, string?> variable)
    {
        // A web server passes the header "Proxy" of a request to its CGI programs as HTTP_PROXY.
        var http = variable("REQUEST_METHOD") is null ? variable("HTTP_PROXY") : null;
        var proxies = new ProxySettings(
            http ?? variable("http_proxy") ?? "",
            variable("HTTPS_PROXY") ?? variable("https_proxy") ?? "",
            variable("NO_PROXY") ?? variable("no_proxy") ?? ""
        );
        var address = new UriBuilder(tls is null ? Uri.UriSchemeHttp : Uri.UriSchemeHttps, endpoint.Host, endpoint.Port).Uri;
        try
        {
            return proxies.Proxy is { } proxy && !proxy.IsBypassed(address) ? new ProxiedTransport(direct, address, proxies, tls) : null;
        }
        catch (UriFormatException e)
        {
            throw new CommandException($"invalid HTTP_PROXY or HTTPS_PROXY: {e.Message}");
        }
    }

    public override SocketsHttpHandler NewHandler()
    {
        var handler = OutgoingHttp.NewHandler(proxies.Proxy, followsRedirects: false);
        if (tls is not null)
        {
            handler.SslOptions = tls.Options(Address.Host);
        }

        return handler;
    }

    public override ValueTask<Stream> OpenAsync(CancellationToken cancellation) => direct.OpenAsync(cancellation);

    public override ValueTask FinishAsync(Stream connection) => direct.FinishAsync(connection);
}
