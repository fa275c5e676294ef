using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Swarm.Cli.Sessions;

/// <summary>PEM files for a connection by TLS, each of which may be missing.</summary>
public sealed record TlsPaths(string? Authority, string? Certificate, string? Key)
{
    /// <summary>Returns the files of a folder under their usual names.</summary>
    public static TlsPaths In(string folder)
    {
        return new TlsPaths(Find("ca.pem"), Find("cert.pem"), Find("key.pem"));

        string? Find(string name) => Path.Combine(folder, name) is var path && File.Exists(path) ? path : null;
    }
}

/// <summary>The certificates of a connection by TLS.</summary>
/// <param name="Authorities">Trusted CAs, or `null` for the system's.</param>
/// <param name="Certificate">The client's certificate, if any.</param>
public sealed record TlsFiles(X509Certificate2Collection? Authorities, X509Certificate2? Certificate, bool Verifies)
{
    /// <exception cref="CommandException">A file is not a certificate or a key.</exception>
    public static TlsFiles Load(TlsPaths paths, bool verifies)
    {
        try
        {
            X509Certificate2Collection? authorities = null;
            if (paths.Authority is not null)
            {
                authorities = [];
                authorities.ImportFromPemFile(paths.Authority);
            }

            return new TlsFiles(
                authorities,
                paths.Certificate is null ? null : X509Certificate2.CreateFromPemFile(paths.Certificate, paths.Key),
                verifies
            );
        }
        catch (Exception e) when (e is CryptographicException or IOException)
        {
            var files = new[] { paths.Authority, paths.Certificate, paths.Key }.Where(path => path is not null);
            throw new CommandException($"cannot load the TLS files {string.Join(", ", files)}: {e.Message}");
        }
    }

    public SslClientAuthenticationOptions Options(string host)
    {
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = host,
            ClientCertificates = Certificate is null ? null : [Certificate],
        };
        if (!Verifies)
        {
            options.RemoteCertificateValidationCallback = (_, _, _, _) => true;
        }
        else if (Authorities is not null)
        {
            var policy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            policy.CustomTrustStore.AddRange(Authorities);
            options.CertificateChainPolicy = policy;
        }

        return options;
    }
}
