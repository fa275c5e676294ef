using Swarm.Model;
using Swarm.Security.Certificates;

namespace Swarm.Manager.Membership.Certificates;

/// <summary>Reads the root CAs from the cluster's record: one, or two during a rotation.</summary>
public static class ClusterRoots
{
    /// <summary>Returns all roots that nodes trust (PEM).</summary>
    internal static string Trusted(RootCa root) =>
        root.Rotation is { } rotation ? root.Certificate + rotation.Certificate : root.Certificate;

    /// <summary>Returns the digest (sha256:...) of the root that issues certificates.</summary>
    internal static string IssuingDigest(RootCa root) => root.Rotation?.Digest ?? root.Digest;

    /// <summary>Returns the root that issues certificates (PEM).</summary>
    public static string Issuing(RootCa root) => root.Rotation?.Certificate ?? root.Certificate;

    /// <summary>Returns the external CAs that sign for a root.</summary>
    internal static IEnumerable<ExternalCa> ExternalFor(ClusterSpec spec, RootCa root, string digest) =>
        spec.ExternalCas.Where(external =>
        {
            if (external.Certificate.Length == 0)
            {
                return digest == root.Digest;
            }

            using var certificate = RootCertificate.Parse(external.Certificate);
            return certificate.Digest == digest;
        });
}
