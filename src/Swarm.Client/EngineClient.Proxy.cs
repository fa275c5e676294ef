namespace Swarm.Api.Client;

/// <summary>Manages the HTTP proxy.</summary>
public sealed partial class EngineClient
{
    /// <summary>Returns the settings, and the addresses of all sites.</summary>
    public Task<Wire.ProxyInfo> ProxyAsync(CancellationToken cancellation) =>
        GetAsync("/proxy", Wire.SwarmJson.Default.ProxyInfo, cancellation);

    /// <summary>Replaces all settings.</summary>
    public Task UpdateProxyAsync(Wire.ProxySpec spec, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/proxy/update", Json(spec, Wire.SwarmJson.Default.ProxySpec), cancellation);

    /// <summary>Makes the leader request a new certificate for a host. Returns before the certificate is there.</summary>
    public Task RenewCertificateAsync(string host, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, $"/proxy/certificates/{ApiPath.Segment(host)}/renew", null, cancellation);
}
