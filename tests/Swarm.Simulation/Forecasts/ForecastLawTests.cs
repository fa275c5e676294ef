using Swarm.Manager.Forecasts;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Forecasts;

public sealed class ForecastLawTests(ITestOutputHelper output)
{
    private const int Steps = 6;

    /// <summary>A single replayed seed need not have every kind of statement.</summary>
    private const int RunsForAllKinds = 25;

    private readonly ForecastLaw _law = new();

    /// <summary>Law 31.</summary>
    [Fact]
    public void In_a_quiet_cluster_what_a_dry_run_says_is_what_then_happens()
    {
        int runs;
        try
        {
            runs = Seeds.Run("Forecast", seeds: 5000, output, Simulate);
        }
        finally
        {
            output.WriteLine(string.Join(", ", _law.Counts.OrderBy(count => count.Key)));
        }

        if (runs >= RunsForAllKinds)
        {
            string[] kinds = [.. Enum.GetNames<SlotAction>(), .. Enum.GetNames<DataFate>(), "lasting outage", "passing outage"];
            Assert.Empty(kinds.Except(_law.Counts.Keys));
            Assert.True(_law.Counts[ForecastLaw.Certain] > 4 * _law.Counts[ForecastLaw.Uncertain], "too few statements are certain");
        }
    }

    [Theory]
    [InlineData(2581)] // Two new services shared a volume, and the other one chose its node.
    [InlineData(4205)] // A move of data and an update each stopped one of two replicas, and the first was back in time.
    public void A_previously_failing_seed_succeeds(int seed) => Simulate(seed, trace: null);

    private List<string> Simulate(int seed, Action<string>? trace)
    {
        var world = new SimulatedCluster(seed, machines: 3 + (seed % 2), Scenario.Plain) { IsFaulty = false, ChecksLaws = false };
        world.Checks.Volumes.AreEnforced = false;
        var workload = new ForecastWorkload(world, new Trial(world) { Trace = trace }, _law);
        return ClusterSimulationTests.Play([workload.Begin, .. Enumerable.Repeat(workload.Step, Steps)], workload.Log);
    }
}
