using System.Net;
using Microsoft.Extensions.Logging;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Sites.Acme;
using Swarm.Model;
using Swarm.Security.Certificates;
using Swarm.Store;

namespace Swarm.Manager.Features.Sites;

/// <summary>
/// Asks the CA when to renew each certificate (RFC 9773), which is early if it will be revoked. Only the chosen times are stored, so a
/// new leader asks at once. Owned by one loop.
/// </summary>
internal sealed partial class RenewalChecks(IObjectStore store, TimeProvider time, Random random, ILogger logger)
{
    /// <summary>The interval without advice or after an error, and the limits of the CA's advice (section 4.3).</summary>
    private static readonly TimeSpan UsualInterval = TimeSpan.FromHours(6),
        MinInterval = TimeSpan.FromMinutes(1),
        MaxInterval = TimeSpan.FromHours(12);

    /// <summary>How long the checks may delay the order for a new site.</summary>
    private static readonly TimeSpan MaxTurn = TimeSpan.FromSeconds(5);

    /// <summary>By secret id.</summary>
    private Dictionary<string, DateTimeOffset> _next = [];

    internal DateTimeOffset? NextAt(CertificatePlan plan) => plan.Renewable.Min(one => (DateTimeOffset?)NextAt(one));

    internal async Task RunAsync(CertificatePlan plan, IWebProxy? proxy, CancellationToken cancellation)
    {
        _next = plan.Renewable.ToDictionary(one => one.Secret.Id, NextAt);
        var (now, started) = (time.GetUtcNow(), time.GetTimestamp());
        using var client = new AcmeClient(plan.Settings, proxy, time);
        foreach (var certificate in plan.Renewable.Where(one => NextAt(one) <= now))
        {
            var interval = await CheckAsync(client, certificate, plan.AdviceFor(certificate), cancellation);
            _next[certificate.Secret.Id] = now + interval;
            if (time.GetElapsedTime(started) > MaxTurn)
            {
                return;
            }
        }
    }

    private DateTimeOffset NextAt(SiteCertificate certificate) => _next.GetValueOrDefault(certificate.Secret.Id);

    /// <returns>The time until the next check.</returns>
    private async Task<TimeSpan> CheckAsync(
        AcmeClient client,
        SiteCertificate certificate,
        DateTimeOffset? chosen,
        CancellationToken cancellation
    )
    {
        try
        {
            if (await RenewalWindow.ReadAsync(client, certificate, cancellation) is not var (start, end, retryAfter))
            {
                return UsualInterval;
            }

            if (!(start <= chosen && chosen <= end))
            {
                var advice = new RenewalAdvice { SecretId = certificate.Secret.Id, At = start + ((end - start) * random.NextDouble()) };
                await store.CommitAsync(view => (With(view, advice), advice), nameTaken: null, cancellation);
            }

            return retryAfter == TimeSpan.Zero ? UsualInterval : new(Math.Clamp(retryAfter.Ticks, MinInterval.Ticks, MaxInterval.Ticks));
        }
        catch (AcmeException e)
        {
            LogNotChecked(certificate.Hosts[0], e.Message);
            return e.IsTemporary ? TimeSpan.FromHours(1) : UsualInterval;
        }
    }

    private static StoreTransaction With(StoreView view, RenewalAdvice advice)
    {
        var settings = SiteCatalog.SettingsOf(view);
        var others = settings.Renewals.RemoveAll(one => one.SecretId == advice.SecretId || view.Secrets.Find(one.SecretId) is null);
        return new StoreTransaction().Update(view.Cluster! with { Proxy = settings with { Renewals = others.Add(advice) } });
    }

    [LoggerMessage(3504, LogLevel.Warning, "Could not ask the CA when to renew {Host}; the planned time stays: {Reason}")]
    private partial void LogNotChecked(string host, string reason);
}
