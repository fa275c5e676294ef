using Swarm.Simulation.Checks;
using Swarm.Simulation.World;

namespace Swarm.Simulation;

/// <summary>Simulates whole clusters under faults, with the <see cref="Seeds"/> that the environment asks for.</summary>
public sealed class ClusterSimulationTests(ITestOutputHelper output)
{
    /// <summary>Number of seeds per scenario in a full run.</summary>
    private const int FullRuns = 500;
    private const int Steps = 40;
    private const int Mishaps = 10;
    private const int Pairs = 4;
    private const int Releases = 12;
    private const int Scalings = 4;
    private const int Breaks = 2;
    private static readonly TimeSpan MaxConvergence = TimeSpan.FromMinutes(3);

    /// <summary>A drain may take five minutes.</summary>
    private static readonly TimeSpan MaxAftermath = TimeSpan.FromMinutes(7);

    /// <summary>
    /// Automatic rebalancing moves a limited number of tasks at a time, half a minute apart, and avoids nodes with many
    /// recent failures for five minutes.
    /// </summary>
    private static readonly TimeSpan MaxRebalancing = TimeSpan.FromMinutes(10);

    [Fact]
    public void Clusters_obey_the_laws_and_converge_once_faults_stop() => SimulateAll(Scenario.Plain);

    [Fact]
    public void Clusters_with_scarce_memory_obey_the_laws_and_converge() => SimulateAll(Scenario.Crowded);

    /// <summary>Law 9: a job completes exactly the requested number of times.</summary>
    [Fact]
    public void Jobs_complete_exactly_as_often_as_requested() => SimulateAll(Scenario.Jobs);

    [Fact]
    public void Services_with_dependencies_obey_the_laws_and_converge() => SimulateAll(Scenario.Stacks);

    /// <summary>Laws 7 and 8: unique addresses and ports, and no new connections to stopping tasks.</summary>
    [Fact]
    public void Addresses_and_ports_are_unique_and_tasks_are_drained_before_they_stop() => SimulateAll(Scenario.Networks);

    /// <summary>Law 12, while volumes move. Its runs are twice as long.</summary>
    [Fact]
    public void No_acknowledged_order_is_lost_and_no_two_servers_run_at_once() => SimulateAll(Scenario.Volumes, FullRuns / 2);

    /// <summary>Law 12, with an operator.</summary>
    [Fact]
    public void No_task_starts_on_empty_or_older_data_unless_a_command_asked_for_it() => SimulateAll(Scenario.Operators, 2 * FullRuns);

    /// <summary>Laws 13 to 17, with slow starts, bad versions, restart limits, and faults that are never healed.</summary>
    [Fact]
    public void Services_survive_mishaps_and_updates_end_on_the_available_nodes() => SimulateAll(Scenario.Mishaps);

    /// <summary>Law 18, with pairs of events, flapping nodes, late reports and the commits of deposed leaders.</summary>
    [Fact]
    public void Slots_serve_the_revision_that_the_user_expects() => SimulateAll(Scenario.Pairs);

    /// <summary>Laws 19 and 20, with changes of settings and releases in any order.</summary>
    [Fact]
    public void Settings_outlast_rollbacks_and_the_last_task_keeps_serving() => SimulateAll(Scenario.Releases);

    /// <summary>Laws 21 to 23, with reservations, host ports, zones and volumes.</summary>
    [Fact]
    public void What_ran_before_a_fault_runs_after_it() => SimulateAll(Scenario.Room, FullRuns / 2);

    /// <summary>Laws 24 to 27, with deployments that overlap, jobs that are slow, fail or hang, rollbacks and elections.</summary>
    [Fact]
    public void Each_release_waits_for_its_job_and_has_one_outcome() => SimulateAll(Scenario.Deployments, FullRuns / 2);

    /// <summary>
    /// 1897: a service followed a rollback with newer settings. 2034: --stop-jobs missed a task that had no node yet. 3464 and 4454: a
    /// return to the earlier release completed while tasks of the superseded one ran.
    /// </summary>
    [Theory]
    [InlineData(1897)]
    [InlineData(2034)]
    [InlineData(3464)]
    [InlineData(4454)]
    public void Previously_failing_seeds_with_deployments_succeed(int seed) => Simulate(seed, Scenario.Deployments);

    /// <summary>
    /// 57: an update waited without a deadline for a paused node that it excluded. 412: each restart of a crashing task changed the order
    /// of its successor. 662: the successor of a silent task crashed, and its restart policy allows no other. 975: an update without
    /// a node had no deadline once all tasks had ended. 2624: a task lost its secret before it could follow a completed update. 3306: a
    /// rebalance that had completed stopped tasks. 91: an update revived a slot under another number. 10244: a rollback stops a task
    /// whose slot keeps another, which takes no slot down.
    /// </summary>
    [Theory]
    [InlineData(57)]
    [InlineData(91)]
    [InlineData(412)]
    [InlineData(662)]
    [InlineData(975)]
    [InlineData(2624)]
    [InlineData(3306)]
    [InlineData(10244)]
    public void Previously_failing_seeds_with_mishaps_succeed(int seed) => Simulate(seed, Scenario.Mishaps);

    /// <summary>
    /// Seeds that failed in the past. 549: an exit that was recorded but not reported before the daemon died was never
    /// reported. 103: a node's return crossed with a deletion.
    /// </summary>
    [Theory]
    [InlineData(103)]
    [InlineData(549)]
    [InlineData(636)]
    public void Previously_failing_seeds_succeed(int seed) => Simulate(seed);

    /// <summary>
    /// The task of a removed service was forgotten while its node was away, and still ran when its volume moved (342). A late call
    /// installed a copy again that had been set aside since (70240).
    /// </summary>
    [Theory]
    [InlineData(342)]
    [InlineData(70240)]
    public void A_previously_failing_seed_with_volumes_succeeds(int seed) => Simulate(seed, Scenario.Volumes);

    /// <summary>
    /// One of two candidates was chosen while the disk of the other was not mounted (19). A restore switched to its copy on a node that
    /// had just been removed (816), or had gone down (917). A machine left and joined again before it had installed its new copy (70086,
    /// 70147, 70631).
    /// </summary>
    [Theory]
    [InlineData(19)]
    [InlineData(816)]
    [InlineData(917)]
    [InlineData(70086)]
    [InlineData(70147)]
    [InlineData(70631)]
    public void Previously_failing_seeds_with_an_operator_succeed(int seed) => Simulate(seed, Scenario.Operators);

    /// <summary>
    /// 29: a correction waited for the next pull of a missing image. 47 and 76: an update and a drain stopped the last task that served.
    /// 59: a drain made successors without end while the service joined the ingress network.
    /// </summary>
    [Theory]
    [InlineData(29)]
    [InlineData(47)]
    [InlineData(59)]
    [InlineData(76)]
    public void Previously_failing_seeds_with_releases_succeed(int seed) => Simulate(seed, Scenario.Releases);

    /// <summary>While a task was still stopping, another replica took its place within the limit of replicas on the node.</summary>
    [Theory]
    [InlineData(1576)]
    [InlineData(2167)]
    [InlineData(2206)]
    [InlineData(2684)]
    public void Previously_failing_seeds_with_scarce_room_succeed(int seed) => Simulate(seed, Scenario.Room);

    /// <summary>Tasks that arrived with their order to stop were rejected for lack of secrets, so a rebalance avoided their node.</summary>
    [Fact]
    public void A_previously_failing_seed_with_stacks_succeeds() => Simulate(45, Scenario.Stacks);

    /// <summary>A rebalance is refused, because it cannot make room for a waiting task.</summary>
    [Fact]
    public void A_previously_failing_seed_with_scarce_memory_succeeds() => Simulate(10477, Scenario.Crowded);

    [Fact]
    public void A_seed_replays_exactly() => Assert.Equal(Simulate(7), Simulate(7));

    private void SimulateAll(Scenario scenario, int seeds = FullRuns) =>
        Seeds.Run($"{scenario}", seeds, output, (seed, trace) => Simulate(seed, scenario, trace));

    /// <summary>Simulates one cluster and returns the log of what happened.</summary>
    private static List<string> Simulate(int seed, Scenario scenario = Scenario.Plain, Action<string>? trace = null)
    {
        var world = new SimulatedCluster(seed, machines: 3 + (seed % 3), scenario);
        world.Checks.Trace = trace;
        world.Clocks.Jump = true;
        if (scenario == Scenario.Mishaps)
        {
            return SimulateMishaps(world);
        }

        if (scenario == Scenario.Pairs)
        {
            return SimulatePairs(world);
        }

        if (scenario == Scenario.Releases)
        {
            return SimulateReleases(world);
        }

        if (scenario == Scenario.Deployments)
        {
            var deployments = new DeploymentWorkload(world);
            return Play([deployments.Begin, .. Enumerable.Repeat(deployments.Step, Releases), deployments.Repair], deployments.Log);
        }

        if (scenario == Scenario.Room)
        {
            return SimulateRoom(world);
        }

        if (scenario == Scenario.Operators)
        {
            return SimulateOperator(world);
        }

        var workload = new Workload(world, scenario);
        try
        {
            for (var step = 0; step < (scenario == Scenario.Volumes ? 2 * Steps : Steps); step++)
            {
                workload.Step();
                world.Run(TimeSpan.FromMilliseconds(world.Random.Next(3000)));
            }

            workload.HealAll();
            world.Run(TimeSpan.FromSeconds(1));
            Converge(world, scenario == Scenario.Stacks ? MaxRebalancing : MaxConvergence, () => Convergence.Differences(world));
        }
        catch (Exception error)
        {
            throw new InvalidOperationException($"{error.Message}\n{string.Join('\n', workload.Log)}", error);
        }

        return [.. workload.Log, $"{world.Time.Elapsed} converged at index {world.Store.View.Index}"];
    }

    private static List<string> SimulateOperator(SimulatedCluster world)
    {
        var workload = new OperatorWorkload(world);
        try
        {
            workload.Deploy();
            for (var step = 0; step < Steps / 2; step++)
            {
                workload.Step();
                world.Run(TimeSpan.FromMilliseconds(world.Random.Next(6000)));
            }

            workload.Conclude();
        }
        catch (Exception error)
        {
            throw new InvalidOperationException($"{error.Message}\n{string.Join('\n', workload.Log)}", error);
        }

        return workload.Log;
    }

    private static List<string> SimulateMishaps(SimulatedCluster world)
    {
        var workload = new MishapWorkload(world);
        try
        {
            workload.Deploy();
            for (var step = 0; step < Mishaps; step++)
            {
                workload.Step();
                world.Run(TimeSpan.FromMilliseconds(world.Random.Next(15_000)));
            }

            world.Run(TimeSpan.FromSeconds(10));
            Converge(world, MaxAftermath, () => [.. Aftermath.Differences(world.Store.View)]);
        }
        catch (Exception error)
        {
            throw new InvalidOperationException($"{error.Message}\n{string.Join('\n', workload.Log)}", error);
        }

        return workload.Log;
    }

    private static List<string> SimulatePairs(SimulatedCluster world)
    {
        var workload = new PairWorkload(world);
        try
        {
            foreach (var step in Enumerable.Repeat(workload.Step, Pairs).Prepend(workload.Deploy).Append(workload.Repair))
            {
                step();
                workload.Law.Settle();
            }
        }
        catch (Exception error)
        {
            throw new InvalidOperationException($"{error.Message}\n{string.Join('\n', workload.Log)}", error);
        }

        return workload.Log;
    }

    private static List<string> SimulateReleases(SimulatedCluster world)
    {
        var workload = new ReleaseWorkload(world);
        try
        {
            foreach (var step in Enumerable.Repeat(workload.Step, Releases).Prepend(workload.Deploy).Append(workload.Repair))
            {
                step();
            }

            Converge(world, MaxConvergence, () => [.. Aftermath.Differences(world.Store.View)]);
            Assert.Equal(Model.UpdateState.Completed, world.Store.View.Services.Single().UpdateStatus?.State);
        }
        catch (Exception error)
        {
            throw new InvalidOperationException($"{error.Message}\n{string.Join('\n', workload.Log)}", error);
        }

        return workload.Log;
    }

    private static List<string> SimulateRoom(SimulatedCluster world)
    {
        var workload = new RoomWorkload(world);
        List<Action> steps =
        [
            workload.Deploy,
            .. Enumerable.Repeat(workload.Scale, Scalings),
            .. Enumerable.Repeat(workload.Break, Breaks),
            workload.Resize,
        ];
        return Play(steps, workload.Log);
    }

    internal static List<string> Play(List<Action> steps, List<string> log)
    {
        try
        {
            steps.ForEach(step => step());
        }
        catch (Exception error)
        {
            throw new InvalidOperationException($"{error.Message}\n{string.Join('\n', log)}", error);
        }

        return log;
    }

    private static void Converge(SimulatedCluster world, TimeSpan within, Func<List<string>> compare)
    {
        var limit = world.Time.Elapsed + within;
        while (compare() is { Count: > 0 } differences)
        {
            if (world.Time.Elapsed > limit)
            {
                throw new InvariantException("not converged: " + string.Join("\n  ", differences));
            }

            world.Run(TimeSpan.FromMilliseconds(100));
        }
    }
}
