using System.Security.Cryptography;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Security.Certificates;

namespace Swarm.Manager.Membership.Certificates;

/// <summary>A root CA provided by the user (PEM). Both strings are empty if there is none.</summary>
/// <param name="Key">Private key; empty if an external CA holds it.</param>
public sealed record ProvidedRoot(string Certificate, string Key)
{
    public static readonly ProvidedRoot None = new("", "");

    public override string ToString() => nameof(ProvidedRoot);
}

/// <summary>
/// Decides whether an update of the cluster's spec starts, redirects or cancels a root CA rotation. Follows SwarmKit's
/// rules.
/// </summary>
public sealed class RootRotationPolicy(CfsslClient? external, TimeProvider time)
{
    /// <summary>Minimum remaining lifetime of a provided root.</summary>
    private static readonly TimeSpan MinRootLifetime = TimeSpan.FromDays(365);

    /// <exception cref="ControlException">The provided root or the external CAs are not usable.</exception>
    internal async Task<RootCa> DecideAsync(RootCa current, ClusterSpec spec, ProvidedRoot provided, CancellationToken cancellation)
    {
        EnsureReadable(spec);
        if (provided == ProvidedRoot.None)
        {
            if (spec.ForceRotate == current.LastForcedRotation)
            {
                EnsureSignable(current, spec);
                return current;
            }

            using var created = RootCertificate.Create(time);
            return await BeginAsync(current, spec, created, cancellation);
        }

        using var root = Read(provided);
        if (!root.CanIssue && !ClusterRoots.ExternalFor(spec, current, root.Digest).Any())
        {
            throw NoExternal("desired");
        }

        var key = root.CanIssue ? root.ExportKeyPem() : "";
        if (root.Digest == current.Digest)
        {
            // The rotation is cancelled, or only the root's key is added or removed.
            return current with { Key = key, Rotation = null, LastForcedRotation = spec.ForceRotate };
        }

        return current.Rotation?.Digest == root.Digest
            ? current with
            {
                Rotation = current.Rotation with { Key = key },
                LastForcedRotation = spec.ForceRotate,
            }
            : await BeginAsync(current, spec, root, cancellation);
    }

    /// <summary>Makes the checks that need no cluster.</summary>
    /// <inheritdoc cref="DecideAsync" path="/exception"/>
    public void Check(ClusterSpec spec, ProvidedRoot provided)
    {
        EnsureReadable(spec);
        if (provided != ProvidedRoot.None)
        {
            Read(provided).Dispose();
        }
    }

    private async Task<RootCa> BeginAsync(RootCa current, ClusterSpec spec, RootCertificate successor, CancellationToken cancellation)
    {
        using var root = RootCertificate.Parse(current.Certificate, current.Key);
        if (!successor.IsDistinctFrom(root))
        {
            throw ControlException.Invalid(
                "the desired CA certificate has the subject of the current one, and one of them has no subject "
                    + "key identifier: nodes could not tell them apart"
            );
        }

        return current with
        {
            Rotation = new RootRotation
            {
                Certificate = successor.Pem,
                Key = successor.CanIssue ? successor.ExportKeyPem() : "",
                Digest = successor.Digest,
                CrossSigned = root.CanIssue
                    ? root.CrossSign(successor, time)
                    : await CrossSignExternallyAsync(current, spec, root, successor, cancellation),
            },
            LastForcedRotation = spec.ForceRotate,
        };
    }

    private async Task<string> CrossSignExternallyAsync(
        RootCa current,
        ClusterSpec spec,
        RootCertificate root,
        RootCertificate successor,
        CancellationToken cancellation
    )
    {
        var authorities = ClusterRoots.ExternalFor(spec, current, current.Digest).ToList();
        if (authorities.Count == 0 || external is null)
        {
            throw NoExternal("current");
        }

        if (!successor.CanIssue)
        {
            throw ControlException.Invalid(
                "neither the current nor the desired CA's key is known here, so the new CA cannot be "
                    + "cross-signed: rotate to a CA with a key first"
            );
        }

        try
        {
            return await external.CrossSignAsync(authorities, root, successor, cancellation);
        }
        catch (ExternalCaException refused)
        {
            throw ControlException.Invalid($"the external CA of the current root could not cross-sign the new one: {refused.Message}");
        }
    }

    /// <summary>Ensures that the roots in use can still sign with the new spec.</summary>
    private static void EnsureSignable(RootCa current, ClusterSpec spec)
    {
        if (current.Key.Length == 0 && !ClusterRoots.ExternalFor(spec, current, current.Digest).Any())
        {
            throw NoExternal("current");
        }

        if (current.Rotation is { Key.Length: 0 } rotation && !ClusterRoots.ExternalFor(spec, current, rotation.Digest).Any())
        {
            throw NoExternal("next");
        }
    }

    private static void EnsureReadable(ClusterSpec spec)
    {
        foreach (var authority in spec.ExternalCas)
        {
            if (!Uri.TryCreate(authority.Url, UriKind.Absolute, out var url) || url.Scheme != Uri.UriSchemeHttps)
            {
                throw ControlException.Invalid($"invalid external CA URL \"{authority.Url}\": only https URLs are supported");
            }

            if (authority.Certificate.Length > 0)
            {
                using var certificate = Parse(authority.Certificate, "", $"the CA certificate of the external CA {authority.Url}");
            }
        }
    }

    private RootCertificate Read(ProvidedRoot provided)
    {
        const string description = "the desired CA certificate";
        if (provided.Certificate.Length == 0)
        {
            throw ControlException.Invalid("if a signing CA key is provided, the signing CA cert must also be provided");
        }

        if (provided.Certificate.Split("-----BEGIN CERTIFICATE-----").Length > 2)
        {
            throw ControlException.Invalid("the desired CA certificate cannot contain multiple certificates");
        }

        var root = Parse(provided.Certificate, provided.Key, description);
        if (root.Certificate.NotAfter.ToUniversalTime() < (time.GetUtcNow() + MinRootLifetime).UtcDateTime)
        {
            root.Dispose();
            throw ControlException.Invalid("CA certificate expires too soon");
        }

        return root;
    }

    private static RootCertificate Parse(string certificate, string key, string description)
    {
        try
        {
            return RootCertificate.Parse(certificate, key);
        }
        catch (CryptographicException refused)
        {
            throw ControlException.Invalid($"could not use {description}: {refused.Message}");
        }
    }

    private static ControlException NoExternal(string which) =>
        ControlException.Invalid($"there must be at least one valid, reachable external CA corresponding to the {which} CA certificate");
}
