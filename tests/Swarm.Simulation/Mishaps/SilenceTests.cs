using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Mishaps;

public sealed class SilenceTests : MishapTest
{
    [Theory]
    [InlineData(Outage.Cut, 4)]
    [InlineData(Outage.Stall, 10)]
    [InlineData(Outage.Cut, 30)]
    [InlineData(Outage.Daemon, 30)]
    public void Nothing_is_replaced_while_most_nodes_are_silent(Outage outage, int seconds)
    {
        Deploy(Operator.WithImage(Operator.WithConstraint(Web), "quick"));
        Interrupt(outage, seconds, Workers);
        AssertUntouched();
        Assert.Equal(6, Starts);
    }

    [Theory]
    [InlineData(NodeRole.Manager, 4)]
    [InlineData(NodeRole.Worker, 6)]
    public void Half_of_the_nodes_are_waited_for_only_if_they_are_all_workers(NodeRole roleOfOthers, int starts)
    {
        foreach (var node in World.Store.View.Nodes.Where(node => node.Id is "node0" or "node1"))
        {
            World.Call(() => World.Write(new Store.StoreTransaction().Update(node with { Role = roleOfOthers })));
        }

        Deploy(Operator.WithConstraint(Web) with { Replicas = 4 });
        Interrupt(Outage.Cut, 30, Workers[1..]);
        Assert.Equal(starts, Starts);
    }

    [Fact]
    public void The_wait_for_most_nodes_ends_even_under_a_new_leader()
    {
        Deploy(Operator.WithConstraint(Web));
        Begin(Outage.Power, Workers);
        Run(30);
        World.Lead(1);
        Run(15);
        Assert.Equal(6, Starts);
        Run(20);
        Assert.Equal(6, Serving.Count);
    }

    [Fact]
    public void The_first_node_that_returns_does_not_take_the_tasks_of_those_that_follow()
    {
        Deploy(Operator.WithImage(Web, "quick"));
        Begin(Outage.Cut, Workers);
        Run(120);
        Heal(Workers[0]);
        Run(2);
        Heal(Workers);
        Run(60);
        AssertUntouched();
    }

    [Theory]
    [InlineData(Outage.Cut)]
    [InlineData(Outage.Stall)]
    [InlineData(Outage.Daemon)]
    public void Tasks_are_kept_if_their_node_returns_before_the_replacements_serve(Outage outage)
    {
        Deploy(Web);
        Interrupt(outage, 6, Workers[0]);
        AssertUntouched();
        Assert.Equal(8, Tasks.Count());
    }

    [Fact]
    public void A_node_that_returned_before_another_died_takes_its_tasks_at_once()
    {
        Begin(Outage.Power, Workers[0]);
        Run(10);
        Deploy(Operator.WithImage(Web, "quick"));
        Heal(Workers[0]);
        Begin(Outage.Power, Workers[1]);
        Run(3.5);
        Assert.Equal([TaskState.Running], Tasks.Where(task => task.NodeId == "node1").Select(task => task.DesiredState).Distinct());
    }

    [Fact]
    public void Tasks_whose_replacements_serve_are_stopped_and_say_why()
    {
        Deploy(Web);
        Interrupt(Outage.Cut, 20, Workers[0]);
        Assert.Empty(Workers[0].Executor.Running);
        Assert.Equal(6, FewestServing);
        Assert.Equal(["node node1 did not respond"], ReasonsOfOriginals());
    }

    [Fact]
    public void Replacements_continue_if_the_node_returns_without_its_containers()
    {
        Deploy(Web);
        Interrupt(Outage.Power, 6, Workers[0]);
        Assert.Equal((6, 8), (Serving.Count, Tasks.Count()));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_task_that_can_run_nowhere_else_is_kept_and_keeps_its_endpoint(bool hasVolume)
    {
        var spec = Operator.WithImage(Web, "quick") with
        {
            Replicas = 1,
            Endpoint = new() { Ports = [new() { TargetPort = 80 }] },
        };
        var container = spec.Task.Container with
        {
            Mounts =
            [
                new()
                {
                    Type = MountType.Volume,
                    Source = "data",
                    Target = "/data",
                },
            ],
        };
        Deploy(hasVolume ? spec with { Task = spec.Task with { Container = container } } : Operator.WithConstraint(spec, "node.id==node1"));
        Begin(Outage.Daemon, Home);
        Run(60);
        Assert.Equal(Originals, Endpoints());
        Heal(Home);
        Run(30);
        AssertUntouched();
        Assert.Equal((1, 1), (Starts, Tasks.Count()));
    }

    [Fact]
    public void A_silent_endpoint_is_withdrawn_while_another_serves()
    {
        Deploy(
            Web with
            {
                Replicas = 3,
                Endpoint = new() { Ports = [new() { TargetPort = 80 }] },
            }
        );
        Begin(Outage.Cut, Workers[0]);
        Run(4);
        Assert.Equal(Originals[1..].Order(), Endpoints().Order());
    }

    [Fact]
    public void A_task_that_may_not_be_restarted_is_replaced_only_after_a_long_silence()
    {
        Deploy(Web with { Replicas = 1, Task = Web.Task with { Restart = new() { Condition = RestartCondition.None } } });
        Interrupt(Outage.Cut, 30, Home);
        Assert.Equal(1, Starts);
        Begin(Outage.Power, Home);
        Run(65);
        Assert.Single(Serving);
    }

    [Fact]
    public void Scaling_down_removes_silent_tasks_first()
    {
        Deploy(Web with { Replicas = 3 });
        Begin(Outage.Power, Workers.Single(worker => worker.Executor.Serving.Any(task => task.Slot == 1)));
        Run(4);
        Update(spec => spec with { Replicas = 1 });
        Run(30);
        Assert.Contains(Assert.Single(Serving).Id, Originals);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(180)]
    public void Tasks_are_spread_again_after_a_power_cut_of_all_nodes(int secondsBetweenBoots)
    {
        Deploy(Web with { Replicas = 9 });
        World.Lead(-1);
        Begin(Outage.Power, World.Machines);
        Run(60);
        World.Lead(0);
        foreach (var machine in World.Machines)
        {
            Heal(machine);
            Run(secondsBetweenBoots + 7);
        }

        Run(20);
        Assert.Equal([3, 3, 3], Workers.Select(worker => worker.Executor.Serving.Count()));
    }

    [Fact]
    public void A_restart_of_the_daemon_does_not_make_a_task_run_that_has_never_been_healthy()
    {
        User.Create(Operator.WithImage(Web, SimulatedImages.Hanging));
        Run(10);
        Interrupt(Outage.Daemon, 1, Workers);
        Assert.Equal(Enumerable.Repeat(TaskState.Starting, 6), Tasks.Select(task => task.Status.State));
    }

    [Fact]
    public void Tasks_of_a_global_service_are_deleted_with_their_node()
    {
        Deploy(Web with { Mode = ServiceMode.Global });
        Begin(Outage.Power, Workers[0]);
        User.RemoveNode(Workers[0]);
        Run(5);
        Assert.Equal(["node2", "node3"], Tasks.Select(task => task.NodeId).Order());
    }

    private IEnumerable<string> Endpoints() =>
        World.Machines[0].Networks.Tables.Values.Single().Endpoints.Where(one => one.Value.IsServing).Select(one => one.Key);
}
