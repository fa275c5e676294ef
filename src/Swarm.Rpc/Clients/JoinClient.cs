using System.Collections.Immutable;
using System.Security.Cryptography;
using Grpc.Core;
using Swarm.Model;
using Swarm.Rpc.Certificates;
using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Wire;
using Swarm.Security;
using Swarm.Security.Certificates;
using Swarm.Security.Keys;
using Swarm.Security.Tls;
using Swarm.Security.Tokens;

namespace Swarm.Rpc.Clients;

/// <param name="Managers">All managers, which the node may contact from now on.</param>
public sealed record JoinedNode(NodeCredentials Credentials, ImmutableArray<ManagerAddress> Managers);

/// <summary>Obtains this node's credentials with a join token.</summary>
public sealed class JoinClient(TimeProvider time)
{
    /// <summary>
    /// Maximum number of times that all managers are tried while they respond that there is no leader.
    /// </summary>
    internal const int MaxRounds = 3;

    internal static readonly TimeSpan Wait = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Tries the managers in the given order. Fetches the root certificate, verifies it against the token, requests a
    /// node certificate and stores it durably in <paramref name="folder"/>. All attempts use the same key, so that a
    /// lost response does not leave a second node behind.
    /// </summary>
    /// <param name="nodeLock">Encrypts the node's key in the folder; <c>null</c> leaves it unencrypted.</param>
    /// <exception cref="RpcFault">
    /// The join failed. The texts for invalid tokens are Docker's. <see cref="RpcStatus.Unavailable"/>: no manager
    /// responded.
    /// </exception>
    public async Task<JoinedNode> JoinAsync(
        IReadOnlyList<string> remotes,
        string joinToken,
        NodeAvailability availability,
        NodeDirectory folder,
        CancellationToken cancellation,
        NodeLock? nodeLock = null
    )
    {
        if (!JoinToken.TryParse(joinToken, out var token, out var error))
        {
            throw new RpcFault(RpcStatus.InvalidArgument, error);
        }

        using var key = new NodeKey();
        var request = new IssueCertificateRequest
        {
            Request = key.CreateRequest(),
            JoinToken = joinToken,
            Availability = availability,
        };
        var failure = "no manager address was specified";
        for (var round = 1; ; round++)
        {
            var answered = false;
            foreach (var remote in remotes)
            {
                try
                {
                    return await JoinAtAsync(remote, token, key, request, folder, nodeLock, cancellation);
                }
                catch (RpcFault fault) when (fault.Status is RpcStatus.Unavailable or RpcStatus.NotLeader)
                {
                    failure = fault.Message;
                    // Network errors have an inner exception, responses of a manager do not.
                    answered |= fault.InnerException is null;
                }
            }

            if (!answered || round == MaxRounds)
            {
                throw new RpcFault(
                    RpcStatus.Unavailable,
                    $"could not reach a manager of the swarm ({failure}); check the address, the state "
                        + "of the manager and any firewalls in between"
                );
            }

            await Task.Delay(Wait, time, cancellation);
        }
    }

    private async Task<JoinedNode> JoinAtAsync(
        string remote,
        JoinToken token,
        NodeKey key,
        IssueCertificateRequest request,
        NodeDirectory folder,
        NodeLock? nodeLock,
        CancellationToken cancellation
    )
    {
        using var root = await FetchRootAsync(remote, token, cancellation);
        var issued = await CallAsync(remote, root, RpcMethods.IssueCertificate, request, cancellation);
        try
        {
            issued.EnsureNotExpired(time.GetUtcNow());
            return new JoinedNode(
                NodeCredentials.Install(
                    folder,
                    key,
                    issued.Certificate,
                    issued.TrustRoots.Length > 0 ? issued.TrustRoots : root.Pem,
                    nodeLock
                ),
                issued.Managers
            );
        }
        catch (CryptographicException refused)
        {
            throw new RpcFault(RpcStatus.FailedPrecondition, $"{remote} returned an unusable certificate: {refused.Message}");
        }
    }

    private async Task<RootCertificate> FetchRootAsync(string remote, JoinToken token, CancellationToken cancellation)
    {
        var answer = await CallAsync(remote, null, RpcMethods.GetRootCertificate, new RootCertificateRequest(), cancellation);
        RootCertificate? root = null;
        try
        {
            root = RootCertificate.Parse(answer.Certificate);
        }
        catch (CryptographicException)
        {
            // An invalid certificate matches no fingerprint.
        }

        if (root?.Digest == token.RootDigest)
        {
            return root;
        }

        root?.Dispose();
        throw new RpcFault(
            RpcStatus.InvalidArgument,
            $"remote CA does not match fingerprint. Expected: {token.RootDigest["sha256:".Length..]}"
        );
    }

    private async Task<TResponse> CallAsync<TRequest, TResponse>(
        string remote,
        RootCertificate? root,
        RpcMethod<TRequest, TResponse> method,
        TRequest request,
        CancellationToken cancellation
    )
        where TRequest : class
        where TResponse : class
    {
        var channel = new PeerChannel(
            remote,
            PeerTls.Joining(root, time),
            time,
            RpcLimits.ConnectTimeout,
            RpcLimits.MaxCallSize,
            RpcLimits.JoinDialTimeout
        );
        try
        {
            return await UnaryCall.InvokeAsync(channel.Channel, remote, method, request, RpcLimits.CommitTimeout, time, cancellation);
        }
        finally
        {
            channel.Release();
        }
    }
}
