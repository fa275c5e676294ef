using Swarm.Security.Certificates;
using Swarm.Store;

namespace Swarm.Manager.Features.Sites;

/// <summary>
/// Paces the orders that replace one certificate of the user's own, whose hosts all become due at once. It counts stored certificates and
/// orders, so the pace holds however late they begin, and after a change of leader.
/// </summary>
internal static class FirstOrders
{
    /// <summary>Let's Encrypt issues 50 a week for a domain. The rest is left to new sites.</summary>
    private const int MaxPerWeek = 40;

    /// <summary>A name that fails makes six attempts in its first four hours, and Let's Encrypt allows 300 orders in three.</summary>
    private const int MaxFailing = 10,
        FrequentAttempts = 6;

    private static readonly TimeSpan Week = TimeSpan.FromDays(7);

    /// <summary>This close to the end, a refusal by the CA is the smaller risk.</summary>
    private static readonly TimeSpan LastCall = TimeSpan.FromDays(1);

    /// <summary>Returns when the next host of a certificate may begin its order, unless other orders change before.</summary>
    internal static DateTimeOffset TurnOf(SiteCertificate own, StoreView view, IEnumerable<SiteCertificate> certificates)
    {
        var (settings, latest) = (SiteCatalog.SettingsOf(view), own.NotAfter - LastCall);
        if (settings.Orders.Count(order => order.Attempts <= FrequentAttempts && own.Covers(order.Host)) >= MaxFailing)
        {
            return latest;
        }

        var turn = certificates
            .Where(one => one.Directory == settings.AcmeDirectory && one.Hosts.Any(own.Covers))
            .Select(one => view.TimeOfDay(one.Secret.Meta.CreatedAt) + Week)
            .OrderDescending()
            .ElementAtOrDefault(MaxPerWeek - 1);
        return turn < latest ? turn : latest;
    }
}
