using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Swarm.Security.Certificates;

/// <summary>
/// Validates certificates against the cluster's roots only. The machine's certificate store is not used.
/// </summary>
internal static class PeerTrust
{
    /// <summary>
    /// Returns the policy for <see cref="System.Net.Security.SslStream"/>, which trusts nothing and downloads nothing.
    /// A chain policy has a fixed verification time, but the TLS options are reused. The validation callback therefore
    /// calls <see cref="Check"/> instead.
    /// </summary>
    internal static X509ChainPolicy TrustNothing() => Policy([], default);

    /// <summary>
    /// Validates a peer's certificate at the given time. Its start time is ignored: the cluster never issues
    /// certificates for the future, so such a start only means that this node's clock is behind or the issuer's was
    /// ahead.
    /// </summary>
    /// <param name="usage">Required extended key usage.</param>
    /// <returns><see cref="X509ChainStatusFlags.NoError"/>, or all errors of the certificate.</returns>
    internal static X509ChainStatusFlags Check(
        TrustRoots trust,
        X509Certificate2 certificate,
        X509Certificate2Collection intermediates,
        string usage,
        DateTimeOffset now
    )
    {
        var youngest = intermediates.Append(certificate).Concat(trust.Roots.Select(root => root.Certificate)).Max(one => one.NotBefore);
        using var chain = new X509Chain { ChainPolicy = Policy(trust.Roots, now > youngest ? now : new DateTimeOffset(youngest)) };
        chain.ChainPolicy.ExtraStore.AddRange(intermediates);
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(usage));
        return chain.Build(certificate)
            ? X509ChainStatusFlags.NoError
            : chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, (all, status) => all | status.Status);
    }

    /// <summary>Returns the policy for validating a certificate at the given time.</summary>
    internal static X509ChainPolicy Policy(ImmutableArray<RootCertificate> roots, DateTimeOffset now)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
            VerificationTimeIgnored = false,
            VerificationTime = now.UtcDateTime,
        };
        foreach (var root in roots)
        {
            policy.CustomTrustStore.Add(root.Certificate);
        }

        return policy;
    }

    /// <summary>
    /// Returns whether the certificate chains to one of the roots, ignoring expiry: an expired certificate still
    /// identifies its own node.
    /// </summary>
    internal static bool ChainsTo(TrustRoots trust, X509Certificate2 certificate, X509Certificate2Collection intermediates)
    {
        // A chain is valid once its newest certificate is. That may be the root itself: node certificates are backdated
        // by an hour, and a root provided by the user may be newer than that.
        var start = intermediates.Select(one => one.NotBefore).Append(certificate.NotBefore).Max();
        return ChainsTo(trust, certificate, intermediates, start)
            || ChainsTo(trust, certificate, intermediates, trust.Roots.Select(root => root.Certificate.NotBefore).Append(start).Max());
    }

    private static bool ChainsTo(TrustRoots trust, X509Certificate2 certificate, X509Certificate2Collection intermediates, DateTime at)
    {
        using var chain = new X509Chain { ChainPolicy = Policy(trust.Roots, new DateTimeOffset(at)) };
        chain.ChainPolicy.ExtraStore.AddRange(intermediates);
        return chain.Build(certificate);
    }
}
