using Swarm.Api.Wire;
using Swarm.Manager.Loops;

namespace Swarm.Benchmarks.Application;

/// <summary>All three nodes of a nearly full cluster lose power, and the last one returns late. The database is on m1.</summary>
internal sealed class PowerCut(string first, string second, string last)
{
    private const string Filler = "filler";

    /// <summary>The shares are of one node's memory, and add up to 90 % of three. No node has room for a further filler.</summary>
    private const int DatabasePercent = 60,
        FillerPercent = 15,
        Fillers = 14;

    private static readonly string[] Nodes = ["m1", "m2", "m3"];

    /// <summary>How long the tasks are given after the last node is switched on.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    public static IEnumerable<PowerCut> All =>
        from one in Nodes
        from next in Nodes.Except([one])
        select new PowerCut(one, next, Nodes.Except([one, next]).Single());

    public string Name => $"a power cut of all nodes at 90 % reserved, returning as {first} {second} {last}";

    public async Task<List<Figure>> RunAsync(Cluster cluster)
    {
        var shop = new Shop(cluster);
        var before = await FillAsync(shop);
        await using var customers = new Customers(shop, [cluster.Lab.Address(first)]);
        if (!await Trial.BecomesSoundAsync(shop, customers))
        {
            throw new InvalidOperationException($"the shop is not sound before \"{Name}\": {Trial.Describe(customers.Orders)}");
        }

        Console.Error.WriteLine($"{Trial.Now:HH:mm:ss.f} {Name}");
        await cluster.Lab.KillAsync(Nodes, daemonOnly: false, default);
        await cluster.Lab.RestartAsync([first], default);
        await cluster.Lab.RestartAsync([second], default);
        await AwaitEndOfPatienceAsync(cluster);
        var returnedAt = Trial.Now;
        Console.Error.WriteLine($"{returnedAt:HH:mm:ss.f} {last} returns");
        await cluster.Lab.RestartAsync([last], default);
        var missing = await CountMissingAsync(cluster, before, returnedAt + Limit);
        if (missing > 0)
        {
            // Only the database knows which orders it has kept, and it may be waiting for room.
            await cluster.RunAsync($"$0 service rm {Filler}");
        }

        return [new("tasks that do not run afterwards", missing), .. await JudgeOrdersAsync(shop, customers, returnedAt)];
    }

    /// <summary>Returns the tasks, when all of them run.</summary>
    private static async Task<List<TaskInspect>> FillAsync(Shop shop)
    {
        var cluster = shop.Cluster;
        using var manager = cluster.Lab.Connect("m1");
        var percent = (await manager.NodeAsync("m1", default)).Description!.Resources!.MemoryBytes / 100;
        await shop.DeployAsync(databaseNode: "m1");
        await cluster.RunAsync($"$0 service update --quiet --reserve-memory {DatabasePercent * percent} {Shop.Database}");
        await shop.ArrangeAsync(new Layout(Victim: "", Entrance: "", Web: Nodes, Worker: "m2", Redis: "m3"));
        await cluster.RunAsync(
            $"$0 service create --detach --name {Filler} --replicas {Fillers} --reserve-memory {FillerPercent * percent} "
                + "--restart-delay 1s --stop-signal SIGKILL busybox sleep infinity"
        );
        await cluster.AwaitTasksAsync(Filler, Fillers, "running");
        return [.. (await manager.TasksAsync(default)).Where(IsRunning)];
    }

    /// <summary>Waits until a new task runs for each earlier one, or until the deadline.</summary>
    private static async Task<int> CountMissingAsync(Cluster cluster, List<TaskInspect> before, DateTimeOffset deadline)
    {
        var missing = before.Count;
        await cluster.UntilAsync("the tasks are listed", async (manager, cancellation) =>
        {
            var running = (await manager.TasksAsync(cancellation)).Where(IsRunning).ToList();
            missing = before.Count(old => !running.Exists(task => Succeeds(task, old)));
            return missing == 0 || Trial.Now > deadline;
        });
        return missing;
    }

    private static async Task<Figure[]> JudgeOrdersAsync(Shop shop, Customers customers, DateTimeOffset returnedAt)
    {
        var delay = new Figure("from the last node's return to a completed order", Limit.TotalSeconds, "s", Limit.TotalSeconds);

        // The worker handles all stored orders at once, so one of these that is not complete after a later one is lost.
        var acknowledged = customers.Orders.FindAll(order => order.Failure is null);
        if (!await Trial.BecomesSoundAsync(shop, customers, orders: 1))
        {
            Console.Error.WriteLine($"the shop stays closed, so all its orders count as lost: {Trial.Describe(customers.Orders)}");
            return [delay, new("lost orders", acknowledged.Count)];
        }

        var complete = await shop.CompletionsAsync(customers.FirstNumber);
        return
        [
            delay with
            {
                Value = (complete.Values.Where(at => at > returnedAt).Min() - returnedAt).TotalSeconds,
            },
            new("lost orders", acknowledged.Count(order => !complete.ContainsKey(order.Number))),
        ];
    }

    private static bool IsRunning(TaskInspect task) => task is { DesiredState: "running", Status.State: "running" };

    private static bool Succeeds(TaskInspect task, TaskInspect old) =>
        task.ServiceID == old.ServiceID && task.Slot == old.Slot && task.CreatedAt > old.CreatedAt;

    /// <summary>The tasks do not tell, because their successors exist from the start of the wait, and have no room after it.</summary>
    private Task AwaitEndOfPatienceAsync(Cluster cluster) =>
        cluster.UntilAsync($"the tasks of {last} are given up", async (manager, cancellation) =>
            await manager.NodeAsync(last, cancellation) is { Status.State: "down" } node && Trial.Now - node.UpdatedAt > NodeHealth.Patience
        );
}
