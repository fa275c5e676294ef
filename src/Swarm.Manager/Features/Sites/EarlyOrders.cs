using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Sites;

/// <summary>
/// Brings a failed order forward when a visitor arrives, which suggests that its name now leads to the cluster. Anybody can send a
/// handshake, so no number of them may reach a limit of the CA.
/// </summary>
internal static class EarlyOrders
{
    /// <summary>Let's Encrypt pauses a name after 1,152 failures in a row, of which it forgives one a day.</summary>
    private const int MaxPerName = 500;

    /// <summary>These make at most 120 orders in three hours, and Let's Encrypt allows an account 300.</summary>
    private const int MaxNames = 10;

    /// <summary>Returns the cluster with the changed orders, or <c>null</c> if there are none.</summary>
    /// <param name="hosts">The hosts that visitors have asked for.</param>
    internal static Cluster? After(StoreView view, IReadOnlyCollection<string> hosts, DateTimeOffset now)
    {
        var settings = SiteCatalog.SettingsOf(view);
        var orders = settings.Orders;

        // Older versions stored no earliest attempt, so their wait may be the CA's Retry-After.
        foreach (var order in settings.Orders.Where(order => hosts.Contains(order.Host) && order.EarliestAttempt != default))
        {
            var next = order.EarliestAttempt > now ? order.EarliestAttempt : now;
            if (next < order.NextAttempt && order.EarlyAttempts < MaxPerName && HasTurn(order))
            {
                orders = orders.Replace(order, order with { NextAttempt = next, EarlyAttempts = order.EarlyAttempts + 1 });
            }
        }

        return orders == settings.Orders ? null : view.Cluster! with { Proxy = settings with { Orders = orders } };

        // Names that keep failing must not hold back one that has just moved.
        bool HasTurn(CertificateOrder order) =>
            order.EarlyAttempts == 0 || orders.Count(other => other.Host != order.Host && IsHurried(other)) < MaxNames;

        bool IsHurried(CertificateOrder order) => order.EarlyAttempts > 0 && (order.EarliestAttempt > now || order.NextAttempt <= now);
    }
}
