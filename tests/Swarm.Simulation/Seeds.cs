using System.Globalization;

namespace Swarm.Simulation;

/// <summary>
/// Runs a scenario with many seeds. A failure prints its log and seed. SWARM_SIM_SEED=n replays that seed in each scenario and prints all
/// changes. SWARM_SIM_RUNS=n or "all" changes the number of seeds, and SWARM_SIM_FIRST_SEED=n the first.
/// </summary>
internal static class Seeds
{
    private const int ShortRuns = 25;

    /// <param name="seeds">Their number in a full run.</param>
    /// <param name="simulate">Gets a seed and a receiver for all changes, if any. Returns the log of what happened.</param>
    /// <returns>The number of seeds.</returns>
    internal static int Run(string scenario, int seeds, ITestOutputHelper output, Func<int, Action<string>?, List<string>> simulate)
    {
        if (Environment.GetEnvironmentVariable("SWARM_SIM_SEED") is { Length: > 0 } seed)
        {
            simulate(int.Parse(seed), output.WriteLine).ForEach(output.WriteLine);
            return 1;
        }

        var runs = Environment.GetEnvironmentVariable("SWARM_SIM_RUNS") switch
        {
            null or "" => ShortRuns,
            "all" => seeds,
            var asked => int.Parse(asked, CultureInfo.InvariantCulture),
        };
        var failures = new SortedDictionary<int, Exception>();
        var first = int.TryParse(Environment.GetEnvironmentVariable("SWARM_SIM_FIRST_SEED"), out var given) ? given : 1;
        Parallel.For(first, first + runs, new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount }, one =>
        {
            try
            {
                simulate(one, null);
            }
            catch (Exception error)
            {
                lock (failures)
                {
                    failures[one] = error;
                }
            }
        });
        Assert.True(
            failures.Count == 0,
            string.Join('\n', failures.Take(60).Select(one => $"{scenario}, SWARM_SIM_SEED={one.Key}: {one.Value.Message}"))
                + $"\n{failures.Count} of {runs} seeds failed: {string.Join(' ', failures.Keys)}"
        );
        return runs;
    }
}
