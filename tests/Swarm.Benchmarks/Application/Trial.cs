using System.Net;

namespace Swarm.Benchmarks.Application;

/// <param name="Limit">The measurement ended at this value.</param>
internal sealed record Figure(string What, double Value, string Unit = "", double Limit = double.PositiveInfinity);

/// <summary>One event under a stream of orders, from a sound shop to the figures.</summary>
internal sealed class Trial(Shop shop, Layout layout, Customers customers)
{
    public const string Gap = "longest time without a completed order";

    /// <summary>How long the shop is given to recover.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    /// <summary>The shop is sound when this many orders in a row are complete.</summary>
    private const int SoundOrders = 2 * Customers.OrdersPerSecond;

    /// <summary>The figures come from recorded times, so a slow poll does not make them less exact.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly DateTimeOffset _begin = Now;
    private Dictionary<long, DateTimeOffset> _completions = [];
    private DateTimeOffset _end;
    private bool _hasRecovered;

    public static DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    public Shop Shop => shop;

    public Cluster Cluster => shop.Cluster;

    public Layout Layout => layout;

    /// <summary>The requests that failed, of those that were open when the event began or were sent later.</summary>
    public List<Order> Failed => customers.Orders.FindAll(order => order.Failure is not null && order.EndedAt > _begin);

    /// <summary>The orders that were acknowledged, and are not complete even after the shop has been repaired.</summary>
    public List<Order> Lost { get; private set; } = [];

    public static async Task<List<Figure>> RunAsync(Shop shop, Event due)
    {
        if (due.Release is { } release)
        {
            await shop.BuildAsync(release);
        }

        var layout = await Layout.ChooseAsync(shop.Cluster, await shop.NodeOfAsync(Shop.Database), due);
        await shop.ArrangeAsync(layout);
        await (due.PrepareAsync?.Invoke(shop) ?? Task.CompletedTask);
        if (due.Hits is not null)
        {
            await shop.Cluster.AwaitGoodStandingAsync(layout.Victim);
        }

        await using var customers = new Customers(shop, Entrances(shop, layout, due));
        if (!await BecomesSoundAsync(shop, customers))
        {
            throw new InvalidOperationException($"the shop is not sound before \"{due.Name}\": {Describe(customers.Orders)}");
        }

        Console.Error.WriteLine($"{Now:HH:mm:ss.f} {due.Name}: {layout}");
        var trial = new Trial(shop, layout, customers);
        var own = await due.HappenAsync(trial);
        var pages = customers.Pages.FindAll(page => page.EndedAt > trial._begin);
        return
        [
            Duration(Gap, trial.LongestGap()),
            new("failed requests", trial.Failed.Count),
            new("lost orders", trial.Lost.Count),
            new("failed pages that need no database", pages.Count(page => page.Failure is not null)),
            Duration("slowest of those pages", pages.Max(page => page.EndedAt - page.SentAt)),
            .. own,
        ];
    }

    public static Figure Duration(string what, TimeSpan time) => new(what, time.TotalSeconds, "s", Limit.TotalSeconds);

    public static string Describe(List<Order> orders) =>
        string.Join(
            "; ",
            orders
                .GroupBy(order => order.Failure ?? "acknowledged")
                .Select(group => $"{group.Count()} {group.Key}, sent from {group.First().SentAt:mm:ss.f} to {group.Last().SentAt:mm:ss.f}")
        );

    /// <summary>Waits until the shop has recovered or the limit has passed, and ends the stream of orders.</summary>
    public async Task AwaitRecoveryAsync()
    {
        // An event can also do harm when the replacement of a task starts.
        await shop.AwaitTasksAsync();
        _hasRecovered = await BecomesSoundAsync(shop, customers);
        _end = Now;
        await customers.StopAsync();
        _completions = await shop.CompletionsAsync(customers.FirstNumber);
        Console.Error.WriteLine($"{_end:HH:mm:ss.f} the shop is {(_hasRecovered ? "sound" : "not sound")}: {Describe(customers.Orders)}");
    }

    /// <summary>Switches all nodes on, restarts the shop if it has not recovered, and finds the lost orders.</summary>
    public async Task RepairAsync()
    {
        await Cluster.PowerOnAsync();
        if (!_hasRecovered)
        {
            await shop.ArrangeAsync(layout);
        }

        // The worker handles all stored orders at once, so an earlier one that is not complete after these is lost.
        await using (var later = new Customers(shop, Entrances(shop, layout)))
        {
            if (!await BecomesSoundAsync(shop, later, orders: 1))
            {
                throw new InvalidOperationException($"the shop is not sound after its repair: {Describe(later.Orders)}");
            }
        }

        var complete = await shop.CompletionsAsync(customers.FirstNumber);
        Lost = customers.Orders.FindAll(order => order.Failure is null && !complete.ContainsKey(order.Number));
    }

    /// <summary>Returns the end of the trial if no order was completed after that time.</summary>
    public DateTimeOffset FirstCompletionAfter(DateTimeOffset time) => _completions.Values.Where(at => at > time).Append(_end).Min();

    private static List<IPAddress> Entrances(Shop shop, Layout layout, Event? due = null)
    {
        if (!shop.Cluster.IsSwarm)
        {
            return shop.Cluster.Nodes.ConvertAll(shop.Cluster.Lab.Address);
        }

        return [due is { UsesFloatingAddress: true } ? shop.FloatingAddress : shop.Cluster.Lab.Address(layout.Entrance)];
    }

    /// <summary>Looks only at orders that are sent from now on. A request that is still open breaks the row.</summary>
    public static async Task<bool> BecomesSoundAsync(Shop shop, Customers customers, int orders = SoundOrders)
    {
        var start = Now;
        using var timer = new PeriodicTimer(PollInterval);
        while (Now - start < Limit && await timer.WaitForNextTickAsync())
        {
            var latest = customers.Orders.Where(order => order.SentAt > start).TakeLast(orders).ToList();
            if (
                latest.Count == orders
                && latest[^1].Number - latest[0].Number < orders
                && latest.TrueForAll(order => order.Failure is null)
            )
            {
                var complete = await shop.CompletionsAsync(latest[0].Number);
                if (latest.TrueForAll(order => complete.ContainsKey(order.Number)))
                {
                    return true;
                }
            }
        }

        return false;
    }

    private TimeSpan LongestGap()
    {
        List<DateTimeOffset> times = [_begin, .. _completions.Values.Where(at => at > _begin && at < _end).Order(), _end];
        return times.Zip(times.Skip(1), (earlier, later) => later - earlier).Max();
    }
}
