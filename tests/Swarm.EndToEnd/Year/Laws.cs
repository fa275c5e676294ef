namespace Swarm.EndToEnd.Year;

/// <summary>What must hold after each procedure, after each month and in the end.</summary>
internal sealed class Laws(Operator admin, Shop shop)
{
    /// <summary>An election, the three seconds until a node is down, and a visitor's timeout.</summary>
    private static readonly TimeSpan Failover = TimeSpan.FromSeconds(7 * Waiting.Slowness);

    private readonly List<Usage> _months = [];
    private int _orders;

    /// <summary>Every procedure ends with all nodes ready, three managers and all tasks.</summary>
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
            $"swarm service ls; swarm {Shop.Sql} 'select 111 * 111' || swarm service ps --no-trunc db",
            $"{Shop.Replicas(admin)}/{Shop.Replicas(admin)}",
            "1/1",
            "12321"
        );
        Assert.InRange(shop.TakeLongestGap(), TimeSpan.Zero, Failover);
    }

    internal async Task CheckMonthAsync()
    {
        await admin.UntilAsync("the shop takes orders", () =>
            Task.FromResult(shop.Orders.Count > _orders && !shop.Writes.IsEmpty ? null : "")
        );
        var (orders, writes) = (shop.Orders.ToList(), shop.Writes.Keys.ToList());
        _orders = orders.Count;
        Assert.Empty(orders.Except((await admin.Lab.RunAsync($"swarm {Shop.Sql} 'select id from orders'")).Split('\n')));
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

    /// <summary>The disk is counted without images, which follow the tasks, and volumes, whose former copies stay for a week.</summary>
    private async Task<Usage> UsageOfAsync(string node)
    {
        var process = $"/proc/{await admin.Lab.DaemonIdAsync(node)}";
        var output = await admin.Lab.RunAsync(
            $"""
            within {node} 'grep ^Pss: {process}/smaps_rollup | grep -o "[0-9]*"; ls {process}/fd | wc -l
                du -smx --exclude volumes --exclude layers --exclude blobs --exclude registry 2>/dev/null | cut -f 1'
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
