using System.Net;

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

    /// <summary>Docker stores the label of a limited port without a word, and opens the port to all.</summary>
    /// <exception cref="EngineClientException">A service has that label, and the engine would ignore it.</exception>
    public async Task RequirePortLimitsAsync(IEnumerable<Wire.ServiceSpec> specs, CancellationToken cancellation)
    {
        const string label = "swarm.ingress.allow";
        if (specs.Any(spec => spec.Labels?.ContainsKey(label) == true) && !await LimitsAccessAsync(cancellation))
        {
            throw new EngineClientException(
                HttpStatusCode.NotImplemented,
                $"this engine would ignore the label {label}: use Swarm's daemon"
            );
        }
    }

    private async Task<bool> LimitsAccessAsync(CancellationToken cancellation)
    {
        try
        {
            return (await ProxyAsync(cancellation)).LimitsAccess;
        }
        catch (EngineClientException e) when (e.Status == HttpStatusCode.NotFound)
        {
            return false;
        }
    }
}
