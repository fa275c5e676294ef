using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation;

/// <summary>A single replica whose data is on a file server or a device.</summary>
public sealed partial class VolumeTests
{
    private ServiceSpec OnServer =>
        Store with
        {
            Update = new() { Order = UpdateOrder.StartFirst },
            Task = Store.Task with
            {
                Container = new() { Image = "image:1", Mounts = [new() { Source = $"{ScriptedExecutor.Server}/db", Target = "/db" }] },
            },
        };

    [Theory]
    [InlineData("label", true)]
    [InlineData("replicas", true)]
    [InlineData("device in the spec", false)]
    [InlineData("device on the nodes", false)]
    [InlineData("name of the node", false)]
    public void Only_tasks_without_data_of_their_own_fail_over(string kind, bool failsOver)
    {
        _world.Checks.Volumes.AreEnforced = false;
        var mount = Db.Task.Container.Mounts[0];
        mount = kind switch
        {
            "label" => mount with { VolumeLabels = mount.VolumeLabels.Add("swarm.volume", "disposable") },
            "device in the spec" => mount with { VolumeDriver = new() { Options = mount.VolumeLabels.Add("type", "nfs") } },
            "name of the node" => mount with { Source = "data-{{.Node.Hostname}}" },
            _ => mount,
        };
        _world.Machines.ForEach(machine => machine.Volumes.Mount("data").IsDevice = kind == "device on the nodes");

        var home = Run(
            Db with
            {
                Replicas = kind == "replicas" ? 2UL : 1,
                Task = Db.Task with { Container = Db.Task.Container with { Mounts = [mount] } },
            }
        );

        if (failsOver)
        {
            Assert.NotSame(home, FailOver("db", home));
            Assert.Empty(Conditions());
            return;
        }

        _world.Call(home.Link.Cut);
        Until(() => Active("db").Exists(task => task.Status.Error.Contains($"node {home.Hostname}", StringComparison.Ordinal)));
        _world.Call(home.Link.Heal);
        Settle();
        Assert.Same(home, NodeOf("db"));
    }

    [Fact]
    public void Replica_on_a_file_server_waits_for_a_silent_node_and_leaves_a_drained_one()
    {
        var home = Run(OnServer);
        _world.Call(home.Link.Cut);
        Until(() => Active("shop_db").Exists(task => task.Status.Error.Contains("may still write", StringComparison.Ordinal)));

        _world.Call(home.Heal);
        SetAvailability(home, NodeAvailability.Drain);
        Settle();

        Assert.NotSame(home, NodeOf("shop_db"));
        Assert.Equal(NodeOf("shop_db").Id, Assert.Single(View.Nodes, node => !node.ServerData.IsEmpty).Id);
    }

    [Fact]
    public void Replica_on_a_file_server_fails_over_once_its_data_is_declared_shared()
    {
        var home = Run(OnServer);
        _world.Call(home.Link.Cut);
        Apply(Labelled(OnServer, VolumeLabel.Name, "shared"));

        Until(() => Active("shop_db").Exists(task => task.NodeId != home.Id && task.Status.State == TaskState.Running));
    }

    [Fact]
    public void Replica_on_a_file_server_does_not_wait_for_a_node_on_which_it_was_seen_to_stop()
    {
        var home = Run(OnServer);
        Apply(OnServer with { Replicas = 0 });
        Settle();
        _world.Call(home.Link.Cut);
        Until(() => View.Nodes.Find(home.Id)!.Status.State == NodeState.Down);

        Apply(OnServer);

        Until(() => Active("shop_db").Exists(task => task.Status.State == TaskState.Running));
    }

    [Theory]
    [MemberData(nameof(FewSeeds))]
    public void File_server_never_gets_two_writers(int seed)
    {
        var random = new Random(seed);
        Run(OnServer);
        for (var round = 0; round < 8; round++)
        {
            var home = NodeOf("shop_db");
            for (var i = 0; i < 3; i++)
            {
                Disturb(random, random.Next(3) == 0 ? _world.Machines[random.Next(4)] : home, () => OnServer);
                WatchWriters(random.Next(3) == 0 ? random.Next(10_000) : random.Next(300));
            }

            _world.Machines.ForEach(machine => _world.Call(machine.Heal));
            WatchWriters(random.Next(3000));
            _world.Machines.ForEach(machine => SetAvailability(machine, NodeAvailability.Active));
            Apply(OnServer);
            WatchWriters(10_000);
            Settle();
        }

        string Describe() =>
            string.Join(
                '\n',
                View.Tasks.Select(task => $"{task.Name} on {task.NodeId}: {task.Status.State}, meant to be {task.DesiredState}")
            );

        void WatchWriters(int milliseconds)
        {
            for (var passed = 0; passed < milliseconds; passed += 20)
            {
                _world.Run(TimeSpan.FromMilliseconds(20));
                var writers = _world.Machines.Sum(machine => machine.Executor.Running.Count());
                Assert.True(writers <= 1, writers <= 1 ? "" : Describe());
            }
        }
    }
}
