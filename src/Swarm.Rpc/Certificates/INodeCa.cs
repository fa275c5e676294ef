using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using MessagePack;
using Swarm.Model;
using Swarm.Rpc.Dispatch;
using Swarm.Security;

namespace Swarm.Rpc.Certificates;

/// <summary>The cluster's certificate authority, available on every manager.</summary>
public interface INodeCa
{
    /// <summary>
    /// Returns the root certificate to a machine without a certificate, which verifies it against the digest in its
    /// join token.
    /// </summary>
    Task<RootCertificateResponse> GetRootCertificateAsync(CancellationToken cancellation);

    /// <summary>
    /// Adds a machine with a valid join token to the cluster. Repeating the same request returns the same node.
    /// </summary>
    /// <exception cref="RpcFault">
    /// <see cref="RpcStatus.InvalidArgument"/>: the token or the request is invalid.
    /// </exception>
    Task<IssuedCertificate> IssueCertificateAsync(IssueCertificateRequest request, CancellationToken cancellation);

    /// <summary>Issues a new certificate for the calling node with its current role.</summary>
    /// <param name="mustBeDown">
    /// Rejects the call if the node is not down. Set if the caller's certificate has expired: a node that is not down
    /// has a newer one, so the caller may be an attacker with an old copy of its key.
    /// </param>
    /// <exception cref="RpcFault">
    /// <see cref="RpcStatus.PermissionDenied"/>: the node is not part of the cluster, or not down.
    /// </exception>
    Task<IssuedCertificate> RenewCertificateAsync(
        NodeIdentity caller,
        bool mustBeDown,
        RenewCertificateRequest request,
        CancellationToken cancellation
    );
}

[MessagePackObject]
public sealed record RootCertificateRequest;

[MessagePackObject]
public sealed record RootCertificateResponse
{
    /// <summary>PEM-encoded certificate.</summary>
    [Key(0)]
    public string Certificate { get; init; } = "";
}

[MessagePackObject]
public sealed record IssueCertificateRequest
{
    /// <summary>Certificate signing request (PKCS#10, PEM).</summary>
    [Key(0)]
    public string Request { get; init; } = "";

    [Key(1)]
    public string JoinToken { get; init; } = "";

    [Key(2)]
    public NodeAvailability Availability { get; init; }

    public override string ToString() => nameof(IssueCertificateRequest);
}

[MessagePackObject]
public sealed record RenewCertificateRequest
{
    /// <summary>Certificate signing request (PKCS#10, PEM).</summary>
    [Key(0)]
    public string Request { get; init; } = "";
}

[MessagePackObject]
public sealed record IssuedCertificate
{
    [Key(0)]
    public string NodeId { get; init; } = "";

    [Key(1)]
    public NodeRole Role { get; init; }

    /// <summary>The node's certificate (PEM), followed by the cross-signed new root during a root rotation.</summary>
    [Key(2)]
    public string Certificate { get; init; } = "";

    /// <summary>All managers, which the node may contact from now on.</summary>
    [Key(3)]
    public ImmutableArray<ManagerAddress> Managers { get; init; } = [];

    /// <summary>The roots to trust from now on (PEM); empty to keep the current ones.</summary>
    [Key(4)]
    public string TrustRoots { get; init; } = "";

    /// <inheritdoc cref="SessionMessage.Recoveries"/>
    [Key(5)]
    public long? Recoveries { get; init; }

    /// <inheritdoc cref="Cluster.Survivors"/>
    [Key(6)]
    public ImmutableArray<Survivor> Survivors { get; init; } = [];

    /// <summary>
    /// Rejects a new certificate that has already expired by this node's clock. The clock of the issuing manager is
    /// then far behind, or this node's is far ahead. With such a certificate, the node could no longer connect to the
    /// managers.
    /// </summary>
    /// <exception cref="CryptographicException">
    /// The certificate has expired by this node's clock or is invalid.
    /// </exception>
    internal void EnsureNotExpired(DateTimeOffset now)
    {
        using var certificate = X509Certificate2.CreateFromPem(Certificate);
        if (certificate.NotAfter <= now)
        {
            throw new CryptographicException(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"the issued certificate expires at {certificate.NotAfter.ToUniversalTime():u}, but this node's "
                        + $"clock says {now:u}: one of the clocks is wrong"
                )
            );
        }
    }
}
