namespace Swarm.EndToEnd.Year;

/// <summary>What must hold after each procedure, after each month and in the end.</summary>
internal sealed class Laws(Operator admin, Shop shop)
{
    /// <summary>An election, the three seconds until a node is down, and a visitor's timeout.</summary>
    private static readonly TimeSpan Failover = TimeSpan.FromSeconds(7 * Waiting.Slowness);

    /// <summary>Orders also need the database. It waits for its node through a fault, and may then have to recover and to move.</summary>
    private static readonly TimeSpan DatabaseOutage = TimeSpan.FromSeconds(30 * Waiting.Slowness);

    private readonly List<Usage> _months = [];

    /// <summary>Every procedure ends with all nodes ready, three managers, all tasks and a completed order.</summary>
    internal async Task SettleAsync()
    {
        foreach (var manager in admin.Managers)
        {
            await admin.UntilAsync($"{manager} sees a whole cluster", async () =>
            {
                var nodes = await admin.Client(manager).NodesAsync(LabFixture.Soon());
                var seen = nodes.Select(node => $"{node.Description?.Hostname} {node.Status?.State} {node.ManagerStatus?.Reachability}");
                var wanted = admin.Nodes.Select(node => $"{node} ready {(admin.Managers.Contains(node) ? "reachable" : "")}");
                return seen.Order().SequenceEqual(wanted) ? null : string.Join('\n', seen);
            });
        }

        await admin.Lab.ExpectAsync(
            "swarm service ls --format '{{.Name}} {{.Replicas}}'; swarm stack ps --no-trunc shop",
            $"shop_web {Shop.Replicas(admin)}/{Shop.Replicas(admin)}",
            "shop_worker 1/1",
            "shop_redis 1/1",
            "shop_db 1/1"
        );
        await shop.AwaitOrderAsync();
        var (withoutPage, withoutOrder) = (shop.WithoutPage.TakeLongest(), shop.WithoutOrder.TakeLongest());
        admin.Note($"   at most {withoutPage.TotalSeconds:0.0} s without a page, and {withoutOrder.TotalSeconds:0.0} s without an order");
        Assert.InRange(withoutPage, TimeSpan.Zero, Failover);
        Assert.InRange(withoutOrder, TimeSpan.Zero, DatabaseOutage);
    }

    internal async Task CheckMonthAsync()
    {
        await admin.UntilAsync("the store takes writes", () => Task.FromResult(shop.Writes.IsEmpty ? "" : null));
        var (orders, writes) = (shop.Orders.ToList(), shop.Writes.Keys.ToList());

        // The worker handles all stored orders at once, so these are complete when the next one is.
        await shop.AwaitOrderAsync();
        var complete = await admin.Lab.RunAsync($"swarm {Shop.Sql} 'select number from orders where handled_at is not null'");
        Assert.Empty(orders.Except(complete.Split('\n')));
        foreach (var manager in admin.Managers)
        {
            var stored = await admin.Client(manager).ConfigsAsync(LabFixture.Soon());
            Assert.Empty(writes.Except(stored.Select(config => config.Spec!.Name)));
        }

        // The state must not grow with the months either.
        writes.ForEach(name => shop.Writes.Remove(name, out _));
        await admin.Lab.RunAsync($"swarm config rm {string.Join(' ', writes)}");
        _months.Add(Usage.Highest(await Task.WhenAll(admin.Nodes.Select(UsageOfAsync))));
        admin.Note($"{orders.Count} orders and {writes.Count} writes are kept; {_months[^1]}");
    }

    internal async Task CheckEndAsync()
    {
        await admin.UntilAsync("doctor is clean", async () =>
        {
            var doctor = await admin.Lab.TryAsync("swarm doctor");

            // The machine of a lab need not have a time service, and the clocks of virtual machines are set over ssh.
            string[] excused = VirtualCluster.IsChosen ? ["time service", " clock "] : ["time service"];
            var warns = doctor.Output.Split('\n').Any(line => line.Contains(" warning ") && !excused.Any(line.Contains));
            return doctor.ExitCode == 0 && !warns ? null : $"{doctor}";
        });

        // In a year this short, a node can count as flapping. Such an alert ends only after ten calm minutes.
        await admin.UntilAsync("no alert is open", FindOpenAlertsAsync, seconds: 12 * 60);

        var (early, last) = (Usage.Highest(_months[..((_months.Count + 1) / 2)]), _months[^1]);
        Assert.InRange(last.MemoryMiB, 1, early.MemoryMiB * 3 / 2);
        Assert.InRange(last.Descriptors, 1, early.Descriptors * 3 / 2);
        Assert.InRange(last.DiskMiB, 1, early.DiskMiB + 4);
    }

    private async Task<string?> FindOpenAlertsAsync()
    {
        var alerts = await admin.Lab.RunAsync("swarm alert ls");
        return alerts.Contains("FAILING") ? alerts : null;
    }

    /// <summary>
    /// The disk is counted without images, which follow the tasks, volumes, whose former copies stay for a week, and the cached context of
    /// the last build.
    /// </summary>
    private async Task<Usage> UsageOfAsync(string node)
    {
        var process = $"/proc/{await admin.Lab.DaemonIdAsync(node)}";
        var output = await admin.Lab.RunAsync(
            $"""
            within {node} 'grep ^Pss: {process}/smaps_rollup | grep -o "[0-9]*"; ls {process}/fd | wc -l
                du -smx --exclude volumes --exclude layers --exclude blobs --exclude registry --exclude build-contexts 2>/dev/null |
                    cut -f 1'
            """
        );
        var figures = output.Split().Select(long.Parse).ToList();
        return new(figures[0] >> 10, figures[1], figures[2]);
    }

    private sealed record Usage(long MemoryMiB, long Descriptors, long DiskMiB)
    {
        internal static Usage Highest(IReadOnlyList<Usage> all) =>
            new(all.Max(usage => usage.MemoryMiB), all.Max(usage => usage.Descriptors), all.Max(usage => usage.DiskMiB));
    }
}
