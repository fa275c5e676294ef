using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Features.Sites.Acme;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Proxy.Tests;

/// <summary>How far visitors can bring forward the orders of names that the CA cannot validate.</summary>
public sealed class EarlyOrderTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly MemoryStore _store;

    public EarlyOrderTests() => _store = new MemoryStore(_time);

    private DateTimeOffset Now => _time.GetUtcNow();

    [Fact]
    public async Task Month_of_visitors_for_one_name_stays_within_the_limits_of_Lets_Encrypt()
    {
        var attempts = await VisitAsync(names: 1, minutes: 30 * 24 * 60, new AcmeException("refused"));

        Assert.InRange(attempts.Count, 500, 600);
        Assert.True(LeastLeft(attempts, capacity: 5, TimeSpan.FromMinutes(12)) >= 1, "no validation is left for proxy renew");
    }

    [Fact]
    public async Task Visitors_for_many_names_leave_orders_for_the_others()
    {
        var attempts = await VisitAsync(names: 50, minutes: 24 * 60, new AcmeException("refused"));

        Assert.True(attempts.Count > 50 * 15, $"{attempts.Count} attempts");
        Assert.InRange(LeastLeft(attempts, capacity: 300, TimeSpan.FromSeconds(36)), 1, 300);
    }

    [Fact]
    public async Task Visitors_do_not_shorten_the_wait_that_the_CA_has_asked_for()
    {
        var attempts = await VisitAsync(names: 1, minutes: 24 * 60, new AcmeException("limited") { RetryAfter = TimeSpan.FromHours(6) });

        Assert.Equal(4, attempts.Count);
    }

    [Fact]
    public async Task Visitors_do_not_shorten_a_wait_that_an_older_version_has_stored()
    {
        var order = new CertificateOrder
        {
            Host = "shop.example.com",
            Attempts = 1,
            NextAttempt = Now.AddHours(6),
        };
        var settings = new ClusterProxy { Orders = [order] };
        await _store.CommitAsync(new StoreTransaction().Create(new Cluster { Id = "c", Proxy = settings }), default);

        Assert.Null(EarlyOrders.After(_store.View, [order.Host], Now));
    }

    /// <summary>Returns the lowest level of a token bucket, which is how the CA counts.</summary>
    private static double LeastLeft(List<DateTimeOffset> attempts, double capacity, TimeSpan refill)
    {
        var (level, least, last) = (capacity, capacity, attempts[0]);
        foreach (var at in attempts)
        {
            level = Math.Min(capacity, level + ((at - last) / refill)) - 1;
            (least, last) = (Math.Min(least, level), at);
        }

        return least;
    }

    /// <summary>Each name has a visitor every minute, and each attempt fails. Returns the times of the attempts.</summary>
    private async Task<List<DateTimeOffset>> VisitAsync(int names, int minutes, AcmeException failure)
    {
        var hosts = Enumerable.Range(0, names).Select(number => $"{number}.example.com").ToHashSet();
        var settings = new ClusterProxy { Orders = [.. hosts.Select(host => new CertificateOrder { Host = host })] };
        await _store.CommitAsync(new StoreTransaction().Create(new Cluster { Id = "c", Proxy = settings }), default);
        List<DateTimeOffset> attempts = [];
        for (var minute = 0; minute < minutes; minute++, _time.Advance(TimeSpan.FromMinutes(1)))
        {
            var cluster = EarlyOrders.After(_store.View, hosts, Now) ?? _store.View.Cluster!;
            if (cluster != _store.View.Cluster || cluster.Proxy!.Orders.Any(order => order.NextAttempt <= Now))
            {
                settings = cluster.Proxy! with { Orders = [.. cluster.Proxy.Orders.Select(FailIfDue)] };
                await _store.CommitAsync(new StoreTransaction().Update(cluster with { Proxy = settings }), default);
            }
        }

        return attempts;

        CertificateOrder FailIfDue(CertificateOrder order)
        {
            if (order.NextAttempt > Now)
            {
                return order;
            }

            attempts.Add(Now);
            return order with
            {
                Attempts = order.Attempts + 1,
                NextAttempt = Now + RetryDelays.After(order.Attempts + 1, validFor: null, failure),
                EarliestAttempt = Now + RetryDelays.Shortest(order.EarlyAttempts, failure),
            };
        }
    }
}
