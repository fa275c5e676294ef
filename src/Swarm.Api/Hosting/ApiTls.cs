using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Swarm.Security.Strangers;

namespace Swarm.Api.Hosting;

/// <summary>
/// TLS 1.2 and later for TCP endpoints. If <see cref="_authorities"/> is set, clients must present a certificate signed by one of them.
/// </summary>
public sealed class ApiTls : IDisposable
{
    /// <summary>Extended key usage: TLS web client authentication (RFC 5280, 4.2.1.12).</summary>
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    private readonly X509Certificate2 _certificate;
    private readonly X509Certificate2Collection _intermediates;
    private readonly X509Certificate2Collection? _authorities;

    private ApiTls(X509Certificate2 certificate, X509Certificate2Collection intermediates, X509Certificate2Collection? authorities) =>
        (_certificate, _intermediates, _authorities) = (certificate, intermediates, authorities);

    /// <param name="certificate">PEM file with the server's certificate, followed by the intermediate certificates.</param>
    /// <param name="key">PEM file with the private key.</param>
    /// <param name="authority">PEM file with the CAs that sign client certificates, or <c>null</c> if clients need no certificate.</param>
    /// <exception cref="IOException">A file is missing or malformed. The message is one line for the user.</exception>
    public static ApiTls Load(string certificate, string key, string? authority)
    {
        try
        {
            var chain = new X509Certificate2Collection();
            chain.ImportFromPemFile(EnsureExists(certificate));
            var own = X509Certificate2.CreateFromPemFile(certificate, EnsureExists(key));
            X509Certificate2Collection? authorities = null;
            if (authority is not null)
            {
                authorities = [];
                authorities.ImportFromPemFile(EnsureExists(authority));
                if (authorities.Count == 0)
                {
                    throw new IOException($"could not read CA certificate \"{authority}\": the file contains no certificate");
                }
            }

            return new ApiTls(own, [.. chain.Skip(1)], authorities);
        }
        catch (CryptographicException e)
        {
            throw new IOException($"could not load X509 key pair (cert: \"{certificate}\", key: \"{key}\"): {e.Message}", e);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new IOException($"could not load X509 key pair: {e.Message}", e);
        }
    }

    public void Dispose() => _certificate.Dispose();

    internal TlsHandshakeCallbackOptions Options(FailedLogins failures)
    {
        var certificate = SslStreamCertificateContext.Create(_certificate, _intermediates, offline: true);
        return new() { OnConnection = context => new(OptionsFor((context.Connection.RemoteEndPoint as IPEndPoint)?.Address)) };

        SslServerAuthenticationOptions OptionsFor(IPAddress? address) =>
            new()
            {
                ServerCertificateContext = certificate,
                EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
                ClientCertificateRequired = _authorities is not null,
                CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
                RemoteCertificateValidationCallback = (_, client, chain, _) => Admits(client as X509Certificate2, chain, address),
            };

        bool Admits(X509Certificate2? client, X509Chain? chain, IPAddress? address)
        {
            if (_authorities is null || (client is not null && IsTrusted(client, chain)))
            {
                return true;
            }

            failures.Add(address, "", client is null ? "no certificate" : $"certificate with SHA-1 {client.Thumbprint}");
            return false;
        }
    }

    private static string EnsureExists(string path) =>
        File.Exists(path)
            ? path
            : throw new IOException($"could not read \"{path}\": no such file or directory (see --tlscacert, --tlscert and --tlskey)");

    private bool IsTrusted(X509Certificate2 client, X509Chain? received)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(_authorities!);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(ClientAuthentication));
        foreach (var element in received?.ChainElements ?? Enumerable.Empty<X509ChainElement>())
        {
            chain.ChainPolicy.ExtraStore.Add(element.Certificate);
        }

        return chain.Build(client);
    }
}
