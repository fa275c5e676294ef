using Swarm.Manager.Features.Volumes;
using Swarm.Model;
using Swarm.Rpc.Volumes;
using Swarm.Simulation.Alerts;
using Swarm.Simulation.World;
using static Swarm.Simulation.Switches.SwitchWorkload;

namespace Swarm.Simulation.Switches;

/// <summary>What happens to a database that may switch to its standby by itself.</summary>
public sealed class SwitchTests(ITestOutputHelper output) : AlertTest
{
    private ServiceVolume Data => World.Store.View.Volumes.Single(volume => volume.Name == "data");

    private Machine Standby => World.Machines.Single(machine => machine.Id == Data.Standby!.NodeId);

    /// <summary>Law 33.</summary>
    [Fact]
    public void At_no_moment_do_two_tasks_write_copies_of_one_volume()
    {
        var switches = 0;
        var runs = Seeds.Run("Switches", 5000, output, (seed, trace) =>
        {
            var log = Simulate(seed, trace);
            Interlocked.Add(ref switches, log.Count(line => line.Contains(" switched to ", StringComparison.Ordinal)));
            return log;
        });

        output.WriteLine($"{switches} switches in {runs} runs");
        Assert.True(switches >= runs / 5, $"only {switches} switches in {runs} runs");
    }

    [Theory]
    [InlineData(Outage.Power)]
    [InlineData(Outage.Cut)]
    [InlineData(Outage.Stall)]
    [InlineData(Outage.Daemon)]
    public void A_silent_node_is_replaced_by_the_standby_and_its_copy_is_kept_until_it_is_discarded(Outage outage)
    {
        Deploy(Database());
        var (home, standby) = (Home, Standby);

        Begin(outage, home);
        Run(7.5);
        Assert.Empty(standby.Executor.Running);
        Run(6);

        Assert.Same(standby, Home);
        Run(20);
        Assert.NotNull(Data.Standby?.TakenAt);
        Assert.Matches($"volume data has switched to its standby, because node {home.Id} .* Up to 1[0-6] seconds of writes", Messages[0]);
        Heal(home);
        Run(90);
        Assert.Equal((CopyState.SetAside, true), (home.Volumes.Copies.First(copy => copy.Name == "data").State, Data.Loss is not null));
        World.Call(() => World.Track("discard", World.Volumes.DiscardAsync("data", home.Id, copyId: "", force: true, default)));
        Run(90);
        Assert.Null(Data.Loss);
    }

    [Fact]
    public void A_node_that_has_shut_down_is_replaced_too()
    {
        Deploy(Database());
        var standby = Standby;

        Home.ShutDown();
        Run(15);

        Assert.Same(standby, Home);
    }

    [Fact]
    public void Elections_and_restarts_of_the_daemon_stop_no_task()
    {
        Deploy(Database());

        World.Lead(-1);
        Run(5);
        World.Lead(1);
        Run(5);
        Interrupt(Outage.Daemon, seconds: 6, Home);

        AssertUntouched();
    }

    [Fact]
    public void A_task_that_its_lease_has_killed_without_a_leader_starts_again_with_all_its_data()
    {
        Deploy(Database());
        var home = Home;

        World.Lead(-1);
        Run(30);
        Assert.Empty(Serving);
        World.Lead(1);
        Run(15);

        Assert.Equal((home, null), (Home, Data.Loss));
    }

    [Fact]
    public void Removing_the_label_lifts_the_lease_also_of_a_daemon_that_was_away()
    {
        Deploy(Database());

        Begin(Outage.Daemon, Home);
        User.Update("db", _ => Database(settings: ""));
        Heal(Home);
        Run(3);
        Interrupt(Outage.Cut, seconds: 60, Home);

        AssertUntouched();
    }

    [Fact]
    public void A_longer_heartbeat_period_does_not_let_the_lease_run_out()
    {
        var cluster = World.Store.View.Cluster!;
        World.Call(() =>
            World.Write(new Store.StoreTransaction().Update(cluster with { Spec = new() { HeartbeatPeriod = new(0, 0, 12) } }))
        );
        Deploy(Database());

        Run(60);

        Assert.NotNull(Data.Lease);
        AssertUntouched();
    }

    [Fact]
    public void A_standby_that_is_too_old_waits_for_a_person()
    {
        Deploy(Database());
        World.Machines.ForEach(machine => machine.Volumes.IsFull = true);
        Run(60);

        Begin(Outage.Power, Home);
        Run(120);

        Assert.Empty(Serving);
        Assert.Matches(@"does not switch to its standby: its standby lacks up to 7\d seconds .* allows 60", string.Concat(Messages));
    }

    [Fact]
    public void A_task_whose_shim_knows_no_lease_is_reported_and_never_replaced()
    {
        World.Machines.ForEach(machine => machine.Leases.AreKnown = false);
        Deploy(Database());
        Run(90);
        Assert.Matches(@"would not switch to its standby: task db\.1\.\w+ does not run under a lease", string.Concat(Messages));

        Interrupt(Outage.Cut, seconds: 60, Home);

        AssertUntouched();
    }

    [Fact]
    public void A_task_that_has_not_confirmed_its_lease_prevents_a_switch_even_after_its_record_is_gone()
    {
        Deploy(Database());
        var home = Home;
        home.Leases.AreKnown = false;
        Crash(Serving[0]);
        Run(10);

        Begin(Outage.Cut, home);
        Run(20);
        User.Update("db", spec => spec with { Replicas = 0 });
        Run(5);
        User.Update("db", spec => spec with { Replicas = 1 });
        Run(30);

        Assert.Equal(home.Id, Assert.Single(Serving).NodeId);
    }

    [Fact]
    public void A_task_that_waits_for_its_restart_delay_prevents_no_switch()
    {
        var spec = Database();
        Deploy(spec with { Task = spec.Task with { Restart = new() { Delay = TimeSpan.FromSeconds(8) } } });
        var (home, standby) = (Home, Standby);
        Crash(Serving[0]);
        Run(1);

        Begin(Outage.Power, home);
        Run(25);

        Assert.Same(standby, Home);
    }

    [Fact]
    public void A_database_that_no_other_node_may_run_is_reported_before_its_node_is_lost()
    {
        Deploy(Operator.WithConstraint(Database(), "node.id==node1"));

        Run(90);

        Assert.Matches("would not switch to its standby: no other node can run its tasks", string.Concat(Messages));
    }

    [Fact]
    public void An_operator_s_recovery_waits_for_the_end_of_the_lease()
    {
        Deploy(Database("after=30s,max-age=5m"));
        var (home, standby) = (Home, Standby);
        Begin(Outage.Cut, home);
        Run(5);

        World.Call(() => World.Track("recovery", World.Volumes.PromoteAsync("data", default)));

        Assert.True(World.Run(TimeSpan.FromSeconds(30), () => standby.Executor.Running.Any()));
        Assert.Empty(home.Executor.Running);
    }

    [Fact]
    public void The_doctor_names_the_copy_with_the_lost_writes_and_not_a_larger_one()
    {
        Deploy(Database());
        var first = Home;
        User.Request(() => World.Volumes.MoveAsync("data", Standby.Id, default));
        User.Set(first, NodeAvailability.Pause);
        Run(90);
        first.Volumes.Copies.ForEach(copy => copy.Orders = 1_000_000);
        var second = Home;

        Interrupt(Outage.Power, seconds: 20, second);
        Run(90);

        Assert.Equal(2, Data.Others.Count(other => other.HasDiverged));
        Assert.Contains($"--existing --node {second.Id} ", VolumeConditions.Of(World.Store.View).First().Remedy, StringComparison.Ordinal);
    }
}
