using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using Swarm.Manager.Requests;
using Swarm.Manager.Sites.Acme;
using Swarm.Model;
using Swarm.Security;
using Swarm.Store;

namespace Swarm.Manager.Sites;

/// <summary>
/// Requests and renews the certificates of sites by ACME, one at a time, on the leader. Challenges and certificates reach the nodes
/// through the store.
/// </summary>
public sealed partial class CertificateLoop(IObjectStore store, TimeProvider time, Random random, ILogger logger)
{
    /// <summary>
    /// Delays after each failed attempt. The second attempt follows soon, because it uses the other kind of challenge. The rest stay
    /// below Let's Encrypt's limit of five failed validations for each name and hour.
    /// </summary>
    private static readonly TimeSpan[] Delays =
    [
        TimeSpan.FromSeconds(1),
        TimeSpan.FromMinutes(1),
        TimeSpan.FromMinutes(15),
        TimeSpan.FromMinutes(45),
        TimeSpan.FromHours(1),
    ];

    /// <summary>The longest wait between two looks at the wall clock, which may be set meanwhile.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(10);

    /// <summary>Characters of the host name and of the id in the name of a secret, which has at most 64.</summary>
    private const int HostInName = 50,
        IdInName = 8;

    /// <summary>The HTTP proxy through which the CA is reached, if any.</summary>
    public IWebProxy? Proxy { get; init; }

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                await StepAsync(cancellation);
            }
            catch (Exception e) when (e is NoLeaderException or ControlException)
            {
                LogNotStored(e.Message);
                await Task.Delay(Delays[0], time, cancellation);
            }
        }
    }

    private async Task StepAsync(CancellationToken cancellation)
    {
        using var watch = store.Watch();
        var now = time.GetUtcNow();
        var plan = new CertificatePlan(watch.Start, now);
        if (plan.Garbage.Count + plan.AbandonedOrders.Count > 0)
        {
            await CleanUpAsync(cancellation);
        }
        else if (plan.Next is { } next && next.At <= now)
        {
            watch.Dispose();
            await RequestAsync(next.Host, cancellation);
        }
        else
        {
            var wait = plan.Next?.At - now is { } due && due < MaxWait ? due : MaxWait;
            await WaitForChangeAsync(watch, plan.Hosts.Count + plan.Certificates.Count > 0 ? wait : Timeout.InfiniteTimeSpan, cancellation);
        }
    }

    private async Task WaitForChangeAsync(StoreWatch watch, TimeSpan wait, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(wait, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            await watch.WaitForAsync(commit => commit.Changes.Any(SiteCatalog.IsAffectedBy), either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // The time has come for the next step.
        }
    }

    private async Task RequestAsync(string host, CancellationToken cancellation)
    {
        // The attempt is recorded first, so that a leader that dies during each one does not exceed the CA's limits.
        var (settings, attempt) = await ChangeOrderAsync(
            host,
            order => order with { Attempts = order.Attempts + 1, NextAttempt = After(order.Attempts + 1, atLeast: TimeSpan.Zero) },
            cancellation
        );
        try
        {
            using var client = new AcmeClient(settings, Proxy, time);
            var pem = await new AcmeOrder(client, time).IssueAsync(
                host,
                attempt.Attempts % 2 == 1 ? AcmeOrder.HttpChallenge : AcmeOrder.TlsChallenge,
                response => ChangeOrderAsync(host, order => order with { KeyAuthorization = response }, cancellation),
                cancellation
            );
            var certificate = CertificateOf(host, pem, settings.AcmeDirectory);
            await StoreAsync(host, certificate.Secret, cancellation);
            LogIssued(host, certificate.NotAfter);
        }
        catch (AcmeException e)
        {
            LogFailed(host, e.Message);
            await ChangeOrderAsync(
                host,
                order =>
                    order with
                    {
                        KeyAuthorization = "",
                        Error = e.Message,
                        NextAttempt = order.Attempts == 0 ? order.NextAttempt : After(order.Attempts, e.RetryAfter),
                    },
                cancellation
            );
        }
    }

    private DateTimeOffset After(int attempts, TimeSpan atLeast) =>
        time.GetUtcNow() + new[] { Delays[Math.Min(attempts, Delays.Length) - 1], atLeast }.Max();

    private SiteCertificate CertificateOf(string host, string pem, string directory)
    {
        var id = Ids.New(random);
        var secret = new Secret
        {
            Id = id,
            Annotations = new Annotations
            {
                Name = $"tls-{host[..Math.Min(host.Length, HostInName)]}-{id[..IdInName]}",
                Labels = new Annotations().Labels.Add(SiteCertificate.Label, host).Add(SiteCertificate.DirectoryLabel, directory),
            },
            Data = Encoding.ASCII.GetBytes(pem),
        };

        // A certificate that is due at once would be requested again without a pause.
        return SiteCertificate.TryRead(secret, out var problem) is not { } certificate
                ? throw new AcmeException($"the CA sent an invalid certificate: {problem}")
            : !certificate.Covers(host) ? throw new AcmeException("the CA sent a certificate for another name")
            : certificate.RenewAt <= time.GetUtcNow()
                ? throw new AcmeException($"the new certificate ends at {certificate.NotAfter:u}: check the clock of the leader")
            : certificate;
    }

    private Task<(ClusterProxy Settings, CertificateOrder Order)> ChangeOrderAsync(
        string host,
        Func<CertificateOrder, CertificateOrder> change,
        CancellationToken cancellation
    ) =>
        store.CommitAsync(
            view =>
            {
                var settings = SiteCatalog.SettingsOf(view);
                var order = change(settings.Orders.FirstOrDefault(one => one.Host == host) ?? new CertificateOrder { Host = host });
                var changed = settings with
                {
                    AccountKey = settings.AccountKey.Length > 0 ? settings.AccountKey : NewAccountKey(),
                    Orders = settings.Orders.RemoveAll(one => one.Host == host).Add(order),
                };
                return (new StoreTransaction().Update(view.Cluster! with { Proxy = changed }), (changed, order));
            },
            nameTaken: null,
            cancellation
        );

    private Task StoreAsync(string host, Secret secret, CancellationToken cancellation) =>
        store.CommitAsync(view => (WithoutOrders(view, order => order.Host == host).Create(secret), secret), nameTaken: null, cancellation);

    private Task CleanUpAsync(CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
            {
                var plan = new CertificatePlan(view, time.GetUtcNow());
                var transaction = WithoutOrders(view, plan.AbandonedOrders.Contains);
                foreach (var secret in plan.Garbage.Take(StoreTransaction.MaxChanges - 1))
                {
                    transaction.Delete(secret);
                }

                return (transaction, plan);
            },
            nameTaken: null,
            cancellation
        );

    private static StoreTransaction WithoutOrders(StoreView view, Predicate<CertificateOrder> which)
    {
        var settings = SiteCatalog.SettingsOf(view);
        return new StoreTransaction().Update(view.Cluster! with { Proxy = settings with { Orders = settings.Orders.RemoveAll(which) } });
    }

    private static byte[] NewAccountKey()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return key.ExportPkcs8PrivateKey();
    }

    [LoggerMessage(3500, LogLevel.Information, "Got a certificate for {Host}, valid until {NotAfter:u}")]
    private partial void LogIssued(string host, DateTimeOffset notAfter);

    [LoggerMessage(3501, LogLevel.Warning, "Could not get a certificate for {Host}: {Reason}")]
    private partial void LogFailed(string host, string reason);

    [LoggerMessage(3502, LogLevel.Warning, "Could not store the state of certificates; retrying: {Reason}")]
    private partial void LogNotStored(string reason);
}
