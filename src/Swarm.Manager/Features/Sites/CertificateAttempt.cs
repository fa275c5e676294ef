using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Sites.Acme;
using Swarm.Model;
using Swarm.Security.Certificates;
using Swarm.Store;

namespace Swarm.Manager.Features.Sites;

/// <summary>
/// One attempt to get a certificate for a host. Each step is stored, so that the next attempt, of any leader, continues it.
/// </summary>
internal sealed partial class CertificateAttempt(string host, IObjectStore store, TimeProvider time, Random random, ILogger logger)
{
    /// <param name="current">The certificate that is renewed, if any.</param>
    /// <param name="expiry">The end of the certificate in use, which may be the user's own.</param>
    internal async Task RunAsync(SiteCertificate? current, DateTimeOffset? expiry, IWebProxy? proxy, CancellationToken cancellation)
    {
        // The attempt is recorded first, so that a leader that dies during each one does not exceed the CA's limits.
        var (settings, attempt) = await store.CommitAsync(Begin, nameTaken: null, cancellation);
        try
        {
            using var client = new AcmeClient(settings, proxy, time);
            var certificate = CertificateOf(await IssueAsync(client, attempt, current, cancellation), settings.AcmeDirectory);
            await store.CommitAsync(
                view => (With(view, SiteCatalog.SettingsOf(view), []).Create(certificate.Secret), certificate),
                nameTaken: null,
                cancellation
            );
            LogIssued(host, certificate.NotAfter);
        }
        catch (AcmeException e)
        {
            LogFailed(host, e.Message);
            await ChangeAsync(
                order =>
                    order with
                    {
                        KeyAuthorization = "",
                        Error = e.Message,
                        Placed = e.IsTemporary ? order.Placed : null,
                        NextAttempt = order.Attempts == 0 ? order.NextAttempt : After(order.Attempts, e),
                        EarliestAttempt = Earliest(order, e),
                    },
                cancellation
            );
        }

        (StoreTransaction, (ClusterProxy, CertificateOrder)) Begin(StoreView view)
        {
            var known = SiteCatalog.SettingsOf(view);
            known = known.AccountKey.Length > 0 ? known : known with { AccountKey = AcmeClient.NewKey() };
            var order = known.Orders.FirstOrDefault(IsOwn) ?? new CertificateOrder { Host = host };
            order = order with
            {
                Attempts = order.Attempts + 1,
                NextAttempt = After(order.Attempts + 1, failure: null),
                EarliestAttempt = Earliest(order, failure: null),
            };
            return (With(view, known, [order]), (known, order));
        }

        DateTimeOffset After(int attempts, AcmeException? failure) =>
            time.GetUtcNow() + RetryDelays.After(attempts, expiry - time.GetUtcNow(), failure);

        DateTimeOffset Earliest(CertificateOrder order, AcmeException? failure) =>
            time.GetUtcNow() + RetryDelays.Shortest(order.EarlyAttempts, failure);
    }

    private async Task<string> IssueAsync(
        AcmeClient client,
        CertificateOrder attempt,
        SiteCertificate? current,
        CancellationToken cancellation
    )
    {
        try
        {
            await client.OpenAsync(LogContactRefused, cancellation);
            var acme = new AcmeOrder(client, time);
            var placed = attempt.Placed ?? await acme.PlaceAsync(host, current, cancellation);

            // Continuing an order costs nothing at the CA, so a new leader need not wait.
            await ChangeAsync(order => order with { Placed = placed, NextAttempt = time.GetUtcNow() }, cancellation);
            return await acme.CompleteAsync(
                host,
                placed,
                attempt.Attempts % 2 == 1 ? AcmeOrder.HttpChallenge : AcmeOrder.TlsChallenge,
                response => ChangeAsync(order => order with { KeyAuthorization = response }, cancellation),
                cancellation
            );
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new AcmeException($"the server does not speak ACME: {e.Message}", e);
        }
    }

    private SiteCertificate CertificateOf(string pem, string directory)
    {
        var id = Ids.New(random);
        var secret = new Secret
        {
            Id = id,
            Annotations = new Annotations
            {
                Name = CertificateNames.Of(host, id),
                Labels = new Annotations().Labels.Add(SiteCertificate.Label, host).Add(SiteCertificate.DirectoryLabel, directory),
            },
            Data = Encoding.ASCII.GetBytes(pem),
        };
        var certificate = SiteCertificate.TryRead(secret, out var problem)
            ?? throw new AcmeException($"the CA sent an invalid certificate: {problem}");
        if (!certificate.Covers(host))
        {
            throw new AcmeException("the CA sent a certificate for another name");
        }

        // A certificate that is due at once would be requested again without a pause.
        if (certificate.RenewAt <= time.GetUtcNow())
        {
            throw new AcmeException($"the new certificate ends at {certificate.NotAfter:u}: check the clock of the leader");
        }

        return certificate;
    }

    /// <summary>Changes the order, unless a change of the CA has deleted it meanwhile.</summary>
    private Task ChangeAsync(Func<CertificateOrder, CertificateOrder> change, CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
            {
                var settings = SiteCatalog.SettingsOf(view);
                return (With(view, settings, settings.Orders.Where(IsOwn).Select(change)), settings);
            },
            nameTaken: null,
            cancellation
        );

    private StoreTransaction With(StoreView view, ClusterProxy settings, IEnumerable<CertificateOrder> own) =>
        new StoreTransaction().Update(
            view.Cluster! with
            {
                Proxy = settings with { Orders = settings.Orders.RemoveAll(IsOwn).AddRange(own) },
            }
        );

    private bool IsOwn(CertificateOrder order) => order.Host == host;

    [LoggerMessage(3500, LogLevel.Information, "Got a certificate for {Host}, valid until {NotAfter:u}")]
    private partial void LogIssued(string host, DateTimeOffset notAfter);

    [LoggerMessage(3501, LogLevel.Warning, "Could not get a certificate for {Host}: {Reason}")]
    private partial void LogFailed(string host, string reason);

    [LoggerMessage(3503, LogLevel.Warning, "The account at the CA keeps its earlier contact: {Reason}")]
    private partial void LogContactRefused(string reason);
}
