using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Swarm.Model;
using Swarm.Security.Certificates;

namespace Swarm.Proxy.Tls;

/// <summary>Chooses the certificate for a host name. One loop updates it, and any thread may read it.</summary>
internal sealed class CertificateTable(TimeProvider time)
{
    /// <summary>Keeps a heartbeat small. Further hosts go with the next one.</summary>
    private const int MaxReported = 100;

    /// <summary>Self-signed certificates start in the past, for clients whose clock is behind.</summary>
    private static readonly TimeSpan Backdating = TimeSpan.FromDays(1),
        SelfSignedLifetime = TimeSpan.FromDays(365);

    /// <summary>Prepared certificates, by secret id or, for self-signed ones, by host.</summary>
    private readonly ConcurrentDictionary<string, SslStreamCertificateContext> _prepared = new(StringComparer.Ordinal);

    /// <summary>Has only hosts of sites, so visitors cannot make it grow.</summary>
    private readonly ConcurrentDictionary<string, bool> _uncertified = new(StringComparer.Ordinal);
    private volatile List<SiteCertificate> _certificates = [];
    private volatile string _directory = "";

    internal void Update(ProxyConfiguration configuration)
    {
        _directory = configuration.AcmeDirectory;
        var known = _certificates.ToDictionary(one => one.Secret.Id);
        _certificates =
        [
            .. configuration
                .Certificates.Select(secret => known.GetValueOrDefault(secret.Id) ?? SiteCertificate.TryRead(secret, out _))
                .OfType<SiteCertificate>(),
        ];
        var hosts = configuration.Sites.SelectMany(site => site.AllAddresses).Select(address => address.Host);
        foreach (var unused in _prepared.Keys.Except(hosts.Concat(_certificates.Select(one => one.Secret.Id))))
        {
            _prepared.TryRemove(unused, out _);
        }
    }

    /// <summary>Returns the best certificate for a host name, or a self-signed one while there is none.</summary>
    /// <param name="siteHost">The host or wildcard of the site.</param>
    internal SslStreamCertificateContext For(string host, string siteHost)
    {
        var now = time.GetUtcNow();
        var best = SiteCertificate.Best(_certificates, host, now, _directory);
        if (best is null || best.NotAfter <= now)
        {
            _uncertified.TryAdd(siteHost, true);
        }

        return best is null
            ? SelfSignedFor(siteHost)
            : _prepared.GetOrAdd(best.Secret.Id, static (_, certificate) => Prepare(certificate), best);
    }

    internal SslStreamCertificateContext SelfSignedFor(string host) => _prepared.GetOrAdd(host, name => SelfSigned(name, extension: null));

    /// <inheritdoc cref="Agent.INodeProxy.TakeUncertifiedHosts"/>
    internal ImmutableArray<string> TakeUncertified() =>
        [.. _uncertified.Keys.Take(MaxReported).Where(host => _uncertified.TryRemove(host, out _))];

    internal SslStreamCertificateContext SelfSigned(string host, X509Extension? extension)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=Swarm self-signed", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host);
        request.CertificateExtensions.Add(names.Build());
        if (extension is not null)
        {
            request.CertificateExtensions.Add(extension);
        }

        var now = time.GetUtcNow();
        return SslStreamCertificateContext.Create(request.CreateSelfSigned(now - Backdating, now + SelfSignedLifetime), [], offline: true);
    }

    private static SslStreamCertificateContext Prepare(SiteCertificate stored)
    {
        var (certificate, chain) = stored.Load();

        // With the machine's roots, .NET would end the chain at the first one of them, and drop a cross-signed root that old clients need.
        return SslStreamCertificateContext.Create(certificate, chain, offline: true, SslCertificateTrust.CreateForX509Collection(chain));
    }
}
