using System.Globalization;

namespace Swarm.Benchmarks.Convergence;

/// <summary>
/// Measures how quickly a change in the store reaches the names and rules of every node: 100 services with 1,000 tasks
/// on one network and five nodes. Everything runs JIT-compiled in this process, so the five nodes share the machine's
/// processors. The control loops, dispatcher and agents are real, and each task has a namespace with its interfaces,
/// rules and name server. Disk writes, network transfers and container processes are not included. Requires root.
/// </summary>
internal static class ConvergenceBenchmark
{
    private const int Services = 100;
    private const ulong TasksOfEach = 10;

    public static async Task MeasureAsync(int runs, Results results)
    {
        await using var cluster = await TableCluster.StartAsync();
        var names = Enumerable
            .Range(1, Services)
            .Select(number => string.Create(CultureInfo.InvariantCulture, $"service{number}"))
            .ToList();
        foreach (var name in names)
        {
            await cluster.CreateServiceAsync(name, TasksOfEach);
        }

        await cluster.UntilAsync("all tasks run", () => cluster.Running == Services * (int)TasksOfEach);
        await SettledAsync(cluster, "filled");

        await OneByOneAsync(cluster, 10 * runs, results, "one more service on five nodes with 1,000 tasks", number =>
            cluster.CreateServiceAsync(string.Create(CultureInfo.InvariantCulture, $"more{number}"), 0)
        );
        await OneByOneAsync(cluster, 10 * runs, results, "one task fewer, and its exit", number =>
            cluster.ScaleAsync(names[number % Services], TasksOfEach - 1)
        );
        await cluster.UntilAsync("the tasks have ended", () =>
            cluster.Running == (Services * (int)TasksOfEach) - Math.Min(Services, 10 * runs)
        );
        await OneByOneAsync(cluster, 10 * runs, results, "one more task, and its start", number =>
            cluster.ScaleAsync(names[number % Services], TasksOfEach)
        );
        await cluster.UntilAsync("all tasks run", () => cluster.Running == Services * (int)TasksOfEach);
        foreach (var rate in (int[])[10, 50])
        {
            await UnderChurnAsync(cluster, rate, names, results);
        }
    }

    /// <summary>Makes each change only after the previous one has reached all nodes.</summary>
    private static async Task OneByOneAsync(TableCluster cluster, int count, Results results, string what, Func<int, Task> change)
    {
        await SettledAsync(cluster, "before: " + what);
        var from = cluster.Changes.Count;
        for (var number = 0; number < count; number++)
        {
            var before = cluster.Changes.Count;
            await change(number);
            await cluster.UntilAsync(what, () => cluster.Changes.Count > before);
            await cluster.SettledAsync();
        }

        await SettledAsync(cluster, what);
        Add(results, what, cluster.Latencies(from));
    }

    /// <summary>Scales services down and up at a fixed rate, without waiting for earlier changes.</summary>
    private static async Task UnderChurnAsync(TableCluster cluster, int rate, List<string> names, Results results)
    {
        const int seconds = 10;
        await SettledAsync(cluster, "before the churn");
        var from = cluster.Changes.Count;
        using var tick = new PeriodicTimer(TimeSpan.FromSeconds(1.0 / rate));
        for (var number = 0; number < rate * seconds; number++)
        {
            await tick.WaitForNextTickAsync();
            await cluster.ScaleAsync(names[number % Services], TasksOfEach - (ulong)(1 - (number / Services % 2)));
        }

        foreach (var name in names)
        {
            await cluster.ScaleAsync(name, TasksOfEach);
        }

        await cluster.UntilAsync("all tasks run", () => cluster.Running == Services * (int)TasksOfEach);
        await SettledAsync(cluster, "after the churn");
        Add(
            results,
            string.Create(CultureInfo.InvariantCulture, $"each table change while {rate} services per second are scaled"),
            cluster.Latencies(from)
        );
    }

    private static void Add(Results results, string what, List<double> latencies)
    {
        var sorted = latencies.Order().ToList();
        results.Add($"time until all tables are equal: {what}", sorted, "ms");
        results.Add($"its 99th percentile: {what}", [sorted[Math.Min(sorted.Count - 1, (int)(sorted.Count * 0.99))]], "ms");
    }

    private static async Task SettledAsync(TableCluster cluster, string what)
    {
        await cluster.SettledAsync();
        List<string> differences = ["not checked"];
        for (var attempt = 0; attempt < 50 && differences.Count > 0; attempt++)
        {
            differences = await cluster.DifferencesAsync();
        }

        if (differences.Count > 0)
        {
            throw new InvalidOperationException($"{what}: {differences.Count} differences, such as {differences[0]}");
        }
    }
}
