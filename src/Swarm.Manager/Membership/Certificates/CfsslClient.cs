using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Security.Certificates;

namespace Swarm.Manager.Membership.Certificates;

/// <summary>
/// Forwards certificate signing requests to external CAs through CFSSL's sign endpoint, like SwarmKit: a JSON POST over
/// HTTPS, authenticated with this manager's certificate. Returned certificates are verified before use.
/// </summary>
/// <param name="own">Returns this manager's certificate, which is presented to the CA.</param>
public sealed class CfsslClient(Func<NodeCertificate> own, TimeProvider time)
{
    /// <summary>Timeout for one CA, including the connection.</summary>
    internal static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Name of the CFSSL profile that cross-signs CAs.</summary>
    private const string CrossSigningProfile = "CA";

    /// <summary>Maximum size of a response, in bytes.</summary>
    private const int MaxResponseSize = 1 << 20;

    /// <summary>
    /// Requests a node certificate (PEM) issued by <paramref name="issuer"/> from each CA in turn until one signs it.
    /// </summary>
    /// <param name="trusted">CA certificates (PEM) accepted for the HTTPS connection.</param>
    /// <exception cref="ExternalCaException">No CA signed the request. The message lists the reasons.</exception>
    internal async Task<string> SignNodeAsync(
        IEnumerable<ExternalCa> authorities,
        RootCertificate issuer,
        string trusted,
        string request,
        NodeIdentity identity,
        long storeIndex,
        CancellationToken cancellation
    )
    {
        var body = new CfsslRequest(
            request,
            [.. RootCertificate.NamesOf(identity, storeIndex)],
            new CfsslSubject(identity.NodeId, [new CfsslName(NodeIdentity.UnitOf(identity.Role), identity.ClusterId)]),
            null
        );
        using var certificate = await RequestFirstAsync(authorities, trusted, body, cancellation);
        var isValid =
            issuer.HasSigned(certificate)
            && NodeIdentity.TryRead(certificate, out var issued)
            && issued == identity
            && certificate.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(RootCertificate.PublicKeyOf(request))
            && !certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(basic => basic.CertificateAuthority);
        return isValid
            ? certificate.ExportCertificatePem() + "\n"
            : throw new ExternalCaException(
                "the external CA returned a certificate that does not match the node, its key or the cluster's root CA"
            );
    }

    /// <summary>Has the CA of the current root cross-sign the new root.</summary>
    /// <param name="successor">The new root, with its private key.</param>
    /// <exception cref="ExternalCaException">No CA signed the request. The message lists the reasons.</exception>
    internal async Task<string> CrossSignAsync(
        IEnumerable<ExternalCa> authorities,
        RootCertificate current,
        RootCertificate successor,
        CancellationToken cancellation
    )
    {
        var body = new CfsslRequest(successor.CreateRequest(), [], null, CrossSigningProfile);
        using var certificate = await RequestFirstAsync(authorities, current.Pem, body, cancellation);

        // CFSSL encodes the name anew, with other string types. A chain ignores those (RFC 5280 7.1).
        var isValid =
            current.HasSigned(certificate)
            && certificate.Subject == successor.Certificate.Subject
            && certificate.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(successor.PublicKey)
            && certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(basic => basic.CertificateAuthority);
        return isValid
            ? certificate.ExportCertificatePem() + "\n"
            : throw new ExternalCaException("the external CA did not return a cross-signed certificate of the new root");
    }

    private async Task<X509Certificate2> RequestFirstAsync(
        IEnumerable<ExternalCa> authorities,
        string trusted,
        CfsslRequest body,
        CancellationToken cancellation
    )
    {
        var failures = new List<string>();
        foreach (var authority in authorities)
        {
            try
            {
                return X509Certificate2.CreateFromPem(await RequestAsync(authority, trusted, body, cancellation));
            }
            catch (Exception failure)
                when (failure is HttpRequestException or JsonException or CryptographicException or ExternalCaException
                    || (failure is OperationCanceledException && !cancellation.IsCancellationRequested)
                )
            {
                var reason =
                    failure is OperationCanceledException ? $"no response within {Timeout.TotalSeconds:0} s" : Innermost(failure).Message;
                failures.Add($"{authority.Url}: {reason}");
            }
        }

        throw new ExternalCaException(failures.Count > 0 ? string.Join("; ", failures) : "no external CA is configured");
    }

    private async Task<string> RequestAsync(ExternalCa authority, string trusted, CfsslRequest body, CancellationToken cancellation)
    {
        // Use a new connection for each request: requests are rare, and the certificate and the roots change.
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        using var handler = OutgoingHttp.NewHandler(proxy: null, followsRedirects: false);
        handler.SslOptions = new SslClientAuthenticationOptions
        {
            ClientCertificateContext = own().Context,
            EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
            CertificateChainPolicy = TrustIn(trusted + authority.Certificate),
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
        };
        using var http = new HttpClient(handler)
        {
            Timeout = System.Threading.Timeout.InfiniteTimeSpan,
            MaxResponseContentBufferSize = MaxResponseSize,
        };
        using var content = new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(body, CfsslJson.Default.CfsslRequest));
        content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        using var response = await http.PostAsync(new Uri(authority.Url), content, linked.Token);

        // CFSSL explains a refusal in the body of a 400.
        if (!response.IsSuccessStatusCode && response.StatusCode != HttpStatusCode.BadRequest)
        {
            throw new ExternalCaException($"HTTP status {(int)response.StatusCode}");
        }

        var answer = JsonSerializer.Deserialize(await response.Content.ReadAsByteArrayAsync(linked.Token), CfsslJson.Default.CfsslAnswer);
        return answer switch
        {
            { Success: true, Result.Certificate: { Length: > 0 } certificate } => certificate,
            { Errors: [{ Message: { } message }, ..] } => throw new ExternalCaException("refused: " + message),
            _ => throw new ExternalCaException("the response contains no certificate"),
        };
    }

    /// <summary>
    /// Trusts the cluster's roots and the CA's configured certificate, but not the machine's certificate store.
    /// </summary>
    private X509ChainPolicy TrustIn(string pem)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
            VerificationTimeIgnored = false,
            VerificationTime = time.GetUtcNow().UtcDateTime,
        };
        policy.CustomTrustStore.ImportFromPem(pem);
        return policy;
    }

    private static Exception Innermost(Exception exception) => exception.InnerException is { } inner ? Innermost(inner) : exception;
}

/// <summary>An external CA did not sign a request.</summary>
internal sealed class ExternalCaException(string message) : Exception(message);
