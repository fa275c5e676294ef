using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Swarm.Model;
using Swarm.Security.Certificates;

namespace Swarm.Rpc.Certificates;

/// <summary>
/// Renews this node's certificate at a random time between 50 and 80 percent of its lifetime, so that the nodes of a
/// cluster do not all renew at once. Also renews it as soon as the cluster assigns another role to the node or requires
/// another issuing root.
/// </summary>
/// <param name="renew">
/// Requests the certificate from a manager, in production through <see cref="Clients.NodeCaClient"/>.
/// </param>
public sealed class CertificateRenewal(
    NodeCredentials credentials,
    Func<RenewCertificateRequest, CancellationToken, Task<IssuedCertificate>> renew,
    Random random,
    TimeProvider time,
    ILogger<CertificateRenewal> log
)
{
    private const string Topic = "node certificate";

    internal const double Earliest = 0.5;
    internal const double Latest = 0.8;
    internal static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(250);
    internal static readonly TimeSpan MaxRetry = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Maximum time between checks of the wall clock, which may change at any time. Also limited to a fraction of the
    /// certificate's lifetime.
    /// </summary>
    private static readonly TimeSpan MaxSleep = TimeSpan.FromHours(1);
    private const double MaxSleepFraction = 0.05;

    /// <summary>Period over which the nodes of a cluster spread their requests after a change of the root.</summary>
    internal static readonly TimeSpan RootChangeSpread = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly WakeUp _changed = new();
    private NodeRole? _role;
    private string? _root;
    private long _rootSince;
    private TimeSpan _rootDelay;
    private bool _mustRenewNow;
    private bool _isExpiryLogged;
    private volatile bool _isRetrying;

    /// <summary>Is told while renewals fail.</summary>
    public ConditionBoard Conditions { get; init; } = new(time);

    /// <summary>Sets the role in the node's record (<see cref="Node.Role"/>). Idempotent.</summary>
    public void RequireRole(NodeRole role) => Require(() => _role = role);

    /// <summary>Sets the root (sha256:...) that should issue the certificate. Idempotent.</summary>
    public void RequireRoot(string digest) =>
        Require(() =>
        {
            if (_root != digest)
            {
                _root = digest;
                (_rootSince, _rootDelay) = (time.GetTimestamp(), RootChangeSpread * NextPart());
            }
        });

    /// <summary>Requests a renewal because the current key must be replaced.</summary>
    public void RenewSoon() => Require(() => _mustRenewNow = true);

    /// <summary>
    /// Compares the certificate with the wall clock now, rather than at the next regular check. Call it when the
    /// managers reject this node, because its clock may have been set since.
    /// </summary>
    public void CheckClock()
    {
        if (!_isRetrying)
        {
            _changed.Set();
        }
    }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var due = Due();
        var retry = FirstRetry;
        while (true)
        {
            var wait = TimeUntilRenewal(due);
            _isRetrying = wait <= TimeSpan.Zero;
            if (wait > TimeSpan.Zero)
            {
                Conditions.Clear(Topic, "");
                await WaitForChangeAsync(wait, cancellation);
                continue;
            }

            if (await TryRenewAsync(cancellation))
            {
                due = Due();
                if (TimeUntilRenewal(due) > TimeSpan.Zero)
                {
                    retry = FirstRetry;
                    continue;
                }
            }

            // The manager failed or does not know the new requirement yet. A newer requirement is tried at once.
            await WaitForChangeAsync(retry, cancellation);
            retry = Backoff.Next(retry, MaxRetry);
        }
    }

    /// <summary>
    /// Returns when to renew a certificate with this validity. <paramref name="part"/> ranges from 0 to 1.
    /// </summary>
    /// <param name="now">
    /// The current time, before which the certificate was issued. External CAs do not backdate certificates as we do.
    /// </param>
    internal static DateTimeOffset DueAt(DateTimeOffset notBefore, DateTimeOffset notAfter, DateTimeOffset now, double part)
    {
        // The hour by which certificates are backdated is not part of the lifetime. Ignore this node's clock if it is
        // before the certificate's start.
        var issued =
            notBefore + RootCertificate.Backdate < now ? notBefore + RootCertificate.Backdate
            : notBefore < now && now < notAfter ? now
            : notBefore;
        return issued + ((notAfter - issued) * (Earliest + ((Latest - Earliest) * part)));
    }

    /// <summary>Returns the time until the next renewal. Zero or less means now.</summary>
    private TimeSpan TimeUntilRenewal(DateTimeOffset due)
    {
        lock (_lock)
        {
            if (_mustRenewNow || (_role is not null && _role != credentials.Identity.Role))
            {
                return TimeSpan.Zero;
            }

            var left = due - time.GetUtcNow();
            // Use the monotonic clock, because the wall clock may be set back.
            var leftForRoot = _rootDelay - time.GetElapsedTime(_rootSince);
            return _root is not null && _root != credentials.Current.Issuer?.Digest && leftForRoot < left ? leftForRoot : left;
        }
    }

    private async Task<bool> TryRenewAsync(CancellationToken cancellation)
    {
        bool mustRenewNow;
        lock (_lock)
        {
            (mustRenewNow, _mustRenewNow) = (_mustRenewNow, false);
        }

        try
        {
            using var key = new NodeKey();
            var issued = await renew(new RenewCertificateRequest { Request = key.CreateRequest() }, cancellation);
            issued.EnsureNotExpired(time.GetUtcNow());
            credentials.Replace(key, issued.Certificate, issued.TrustRoots.Length > 0 ? issued.TrustRoots : null);
            _isExpiryLogged = false;
            log.Renewed(issued.Role, credentials.Current.NotAfter);
            return true;
        }
        catch (Exception failure) when (failure is RpcFault or CryptographicException or IOException)
        {
            log.NotRenewed(failure.Message, credentials.Current.NotAfter);
            var message = $"cannot renew this node's certificate, which expires at {credentials.Current.NotAfter.ToUniversalTime():u}";
            var remedy = "make sure that the managers have a quorum, that their CA works, and that the clocks agree";
            Conditions.Raise(Condition.Failure(Topic, "", $"{message}: {failure.Message}", remedy));
            if (time.GetUtcNow() is var now && credentials.Current.NotAfter <= now && !_isExpiryLogged)
            {
                _isExpiryLogged = true;
                log.Expired(credentials.Current.NotAfter, now);
            }

            lock (_lock)
            {
                _mustRenewNow |= mustRenewNow;
            }

            return false;
        }
    }

    private void Require(Action change)
    {
        lock (_lock)
        {
            change();
        }

        _changed.Set();
    }

    /// <summary>Waits until a requirement changes or the time has passed.</summary>
    private async Task WaitForChangeAsync(TimeSpan wait, CancellationToken cancellation)
    {
        var longest = (credentials.Current.NotAfter - credentials.Current.NotBefore) * MaxSleepFraction;
        longest = longest < MaxSleep ? longest : MaxSleep;
        using var timeout = new CancellationTokenSource(wait < longest ? wait : longest, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            await _changed.WaitAndResetAsync(linked.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // The time has passed.
        }
    }

    private DateTimeOffset Due() => DueAt(credentials.Current.NotBefore, credentials.Current.NotAfter, time.GetUtcNow(), NextPart());

    private double NextPart()
    {
        lock (random)
        {
            return random.NextDouble();
        }
    }
}
