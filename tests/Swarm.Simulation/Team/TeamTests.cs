using Swarm.Manager.Deployments.Steps;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Team;

public sealed class TeamTests(ITestOutputHelper output)
{
    private const int Steps = 30;

    /// <summary>The rarest transitions need this many seeds.</summary>
    private const int RunsForAllRows = 200;

    private readonly TransitionLog _transitions = new();

    /// <summary>Laws 28 to 30. The run also reaches each row of the table of transitions.</summary>
    [Fact]
    public void Two_clients_get_what_they_deploy_and_undo_only_their_own()
    {
        var runs = Seeds.Run("Team", seeds: 500, output, Simulate);

        output.WriteLine(string.Join(", ", _transitions.Counts.OrderBy(count => count.Value)));
        var rows = runs >= RunsForAllRows ? StepMachine.Table : [];
        Assert.Empty(rows.Select(row => row.Event).Except(_transitions.Counts.Keys));
    }

    private List<string> Simulate(int seed, Action<string>? trace)
    {
        var world = new SimulatedCluster(seed, machines: 3, Scenario.Plain, loggers: _transitions);
        (world.Checks.Trace, world.Clocks.Jump) = (trace, true);
        var team = new TeamWorkload(world);
        return ClusterSimulationTests.Play([team.Begin, .. Enumerable.Repeat(team.Step, Steps), team.Repair], team.Log);
    }
}
