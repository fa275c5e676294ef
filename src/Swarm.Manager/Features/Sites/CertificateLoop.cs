using System.Net;
using Microsoft.Extensions.Logging;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Security.Certificates;
using Swarm.Store;

namespace Swarm.Manager.Features.Sites;

/// <summary>
/// Requests and renews the certificates of sites by ACME, one at a time, on the leader. Challenges and certificates reach the nodes
/// through the store.
/// </summary>
internal sealed partial class CertificateLoop(IObjectStore store, TimeProvider time, Random random, ILogger logger)
{
    private static readonly TimeSpan StoreRetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>The longest wait between two looks at the wall clock, which may be set meanwhile.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(10);

    private readonly RenewalChecks _checks = new(store, time, random, logger);

    /// <summary>The HTTP proxy through which the CA is reached, if any.</summary>
    public IWebProxy? Proxy { get; init; }

    /// <summary>Is told of certificates that nothing renews, and of a store that refuses the loop's changes.</summary>
    public ConditionBoard Conditions { get; init; } = new(time);

    public async Task RunAsync(CancellationToken cancellation)
    {
        var conditions = Conditions.OpenSection();
        try
        {
            await RunAsync(conditions, cancellation);
        }
        finally
        {
            conditions.Close();
        }
    }

    private async Task RunAsync(ConditionBoard conditions, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                await StepAsync(conditions, cancellation);
            }
            catch (Exception e) when (e is NoLeaderException or ControlException)
            {
                LogNotStored(e.Message);
                conditions.RaiseIncident(NotStored(e.Message));
                await Task.Delay(StoreRetryDelay, time, cancellation);
            }
        }
    }

    private static Condition NotStored(string reason) =>
        Condition.Warning(
            "certificate store",
            "",
            $"cannot store the state of site certificates, so requests and renewals wait: {reason}",
            "check the managers with swarm doctor; the leader keeps trying"
        );

    private async Task StepAsync(ConditionBoard conditions, CancellationToken cancellation)
    {
        using var watch = store.Watch();
        var now = time.GetUtcNow();
        var plan = new CertificatePlan(watch.Start, now);
        conditions.Replace(CertificateExpiry.Topic, CertificateExpiry.Of(plan, now));
        if (plan.Garbage.Count + plan.AbandonedOrders.Count > 0)
        {
            await CleanUpAsync(cancellation);
        }
        else if (plan.Next is { } next && next.At <= now)
        {
            watch.Dispose();
            var attempt = new CertificateAttempt(next.Host, store, time, random, logger);
            await attempt.RunAsync(plan.CurrentOf(next.Host), plan.DeadlineOf(next.Host), Proxy, cancellation);
        }
        else if (_checks.NextAt(plan) <= now)
        {
            watch.Dispose();
            await _checks.RunAsync(plan, Proxy, cancellation);
        }
        else
        {
            var wait = new[] { plan.Next?.At, plan.NextChange, _checks.NextAt(plan), now + MaxWait }.Min()!.Value - now;
            await WaitForChangeAsync(watch, plan.Hosts.Count + plan.Certificates.Count > 0 ? wait : Timeout.InfiniteTimeSpan, cancellation);
        }
    }

    private async Task WaitForChangeAsync(StoreWatch watch, TimeSpan wait, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(wait, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            await watch.WaitForAsync(commit => commit.Changes.Any(change => IsAffectedBy(change, commit.View)), either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // The time has come for the next step.
        }
    }

    private static bool IsAffectedBy(StoreChange change, StoreView view) =>
        SiteCatalog.IsAffectedBy(change)
        || !SecretsOf(change.Old).SequenceEqual(SecretsOf(change.New))
        || (HoldsCertificate(change.Old, view) && !HoldsCertificate(change.New, view));

    private static bool HoldsCertificate(IStoreObject? record, StoreView view) =>
        CertificateMounts.HeldBy(record as SwarmTask).Any(used => view.Secrets.Find(used.Id) is { } one && SiteCertificate.IsLabelled(one));

    private static IEnumerable<string> SecretsOf(IStoreObject? record) =>
        (record as Service)?.Spec.Task.Container.Secrets.Select(used => used.Id) ?? [];

    private Task CleanUpAsync(CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
            {
                var plan = new CertificatePlan(view, time.GetUtcNow());
                var settings = plan.Settings with { Orders = plan.Settings.Orders.RemoveRange(plan.AbandonedOrders) };
                var transaction = new StoreTransaction().Update(view.Cluster! with { Proxy = settings });
                foreach (var secret in plan.Garbage.Take(StoreTransaction.MaxChanges - 1))
                {
                    transaction.Delete(secret);
                }

                return (transaction, plan);
            },
            nameTaken: null,
            cancellation
        );

    [LoggerMessage(3502, LogLevel.Warning, "Could not store the state of certificates; retrying: {Reason}")]
    private partial void LogNotStored(string reason);
}
