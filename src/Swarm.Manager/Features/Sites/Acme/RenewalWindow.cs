using System.Buffers.Text;
using System.Security.Cryptography.X509Certificates;
using Swarm.Security.Certificates;

namespace Swarm.Manager.Features.Sites.Acme;

/// <summary>When the CA wants a certificate to be renewed, and when to ask again (RFC 9773, section 4).</summary>
internal sealed record RenewalWindow(DateTimeOffset Start, DateTimeOffset End, TimeSpan RetryAfter)
{
    internal const string Resource = "renewalInfo";

    /// <summary>Returns the name by which the CA knows a certificate, or <c>null</c> if it does not name its issuer's key.</summary>
    internal static string? IdOf(SiteCertificate stored)
    {
        using var certificate = stored.Load().Certificate;
        return certificate.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier is { } key
            ? $"{Base64Url.EncodeToString(key.Span)}.{Base64Url.EncodeToString(certificate.SerialNumberBytes.Span)}"
            : null;
    }

    /// <returns><c>null</c> if the CA gives no such advice.</returns>
    /// <exception cref="AcmeException">The CA sent no valid window.</exception>
    internal static async Task<RenewalWindow?> ReadAsync(AcmeClient client, SiteCertificate certificate, CancellationToken cancellation)
    {
        try
        {
            await client.ReadDirectoryAsync(cancellation);
            if (!client.Offers(Resource) || IdOf(certificate) is not { } id)
            {
                return null;
            }

            var response = await client.GetAsync($"{client.UrlOf(Resource).TrimEnd('/')}/{id}", cancellation);
            var window = response.Json["suggestedWindow"];
            if ((DateTimeOffset?)window?["start"] is not { } start || (DateTimeOffset?)window["end"] is not { } end || end <= start)
            {
                throw new AcmeException("the CA's renewal window is empty");
            }

            return new RenewalWindow(start, end, response.RetryAfter);
        }
        catch (Exception e) when (e is System.Text.Json.JsonException or InvalidOperationException or FormatException)
        {
            throw new AcmeException($"the CA's renewal information is invalid: {e.Message}", e);
        }
    }
}
