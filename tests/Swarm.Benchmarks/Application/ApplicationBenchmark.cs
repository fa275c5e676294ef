using System.Text.RegularExpressions;

namespace Swarm.Benchmarks.Application;

/// <summary>
/// Measures what the <see cref="Events"/> and each <see cref="PowerCut"/> cost the customers of the shop in tests/application.
/// SWARM_APPLICATION_ONLY is a regular expression that selects them by name.
/// </summary>
internal static class ApplicationBenchmark
{
    private const string DefaultChecks = "with default health checks";

    public static async Task MeasureAsync(Contender contender, int runs, Results results)
    {
        var only = Environment.GetEnvironmentVariable("SWARM_APPLICATION_ONLY") ?? "";
        var events = Events
            .All.Concat(Events.All.Select(one => one with { Name = $"{DefaultChecks}, {one.Name}", HasDefaultChecks = true }))
            .Where(one => Regex.IsMatch(one.Name, only))
            .ToList();
        var cuts = PowerCut.All.Where(one => Regex.IsMatch(one.Name, only)).ToList();
        if (events.Count + cuts.Count == 0)
        {
            var names = Events.All.Select(one => one.Name).Concat(PowerCut.All.Select(one => one.Name));
            throw new InvalidOperationException($"SWARM_APPLICATION_ONLY matches none of: {string.Join("; ", names)}");
        }

        if (!contender.IsSwarm)
        {
            // After all of Docker's nodes have rebooted, new tasks may not complete any order, so no event can follow that.
            events = [.. events.Where(one => !one.NeedsSwarm).OrderBy(one => one.UsesFloatingAddress)];
        }

        foreach (var alike in Enumerable.Range(0, runs).SelectMany(_ => events.GroupBy(one => one.HasDefaultChecks)))
        {
            // An event from which a peer does not recover uses up its lab.
            Queue<Event> left = new(alike);
            while (left.Count > 0)
            {
                await contender.InLabAsync("bench-shop", 3, 2, lab => RunAsync(new(lab, contender) { HasDefaultChecks = alike.Key }, left));
            }
        }

        // Docker would start the database on another node, without its data.
        for (var run = 0; run < runs && contender.IsSwarm; run++)
        {
            foreach (var cut in cuts)
            {
                await contender.InLabAsync("bench-cut", 3, 0, async lab => Add(cut.Name, await cut.RunAsync(new Cluster(lab, contender))));
            }
        }

        async Task RunAsync(Cluster cluster, Queue<Event> left)
        {
            var shop = new Shop(cluster);
            await shop.DeployAsync(databaseNode: "w1");
            while (left.TryDequeue(out var one))
            {
                try
                {
                    Add(one.Name, await Trial.RunAsync(shop, one));
                }
                catch (Exception failure) when (!contender.IsSwarm && failure is (TimeoutException or InvalidOperationException))
                {
                    Console.Error.WriteLine($"{contender.Name} has not recovered from \"{one.Name}\": {failure.Message}");
                    Add(one.Name, [Trial.Duration(Trial.Gap, Trial.Limit), new("runs without a recovery", 1)]);
                    return;
                }
            }
        }

        void Add(string name, List<Figure> figures) =>
            figures.ForEach(figure => results.Add($"{name}: {figure.What}", [figure.Value], figure.Unit, contender.Name, figure.Limit));
    }
}
