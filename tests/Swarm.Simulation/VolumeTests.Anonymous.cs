using Swarm.Manager.Control;
using Swarm.Manager.Features.Volumes;
using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation;

/// <summary>A single replica, whose image has a volume.</summary>
public sealed partial class VolumeTests
{
    /// <summary>A row counts as so many orders, because each start of the image adds one.</summary>
    private const int Row = 1000;

    private ulong _version;

    public static TheoryData<int> FewSeeds => [.. Enumerable.Range(1, 20)];

    private ServiceSpec Store
    {
        get
        {
            var spec = VolumeWorkload.Spec("shop_db", 1);
            return spec with
            {
                Task = spec.Task with
                {
                    Container = new() { Image = "volume:1" },
                    ForceUpdate = _version,
                },
            };
        }
    }

    private ScriptedCopy Kept => NodeOf("shop_db").Volumes.Live(View.Volumes.Single().Name)!;

    [Fact]
    public void Anonymous_volume_that_an_older_leader_has_recorded_in_its_node_gets_a_record_and_moves()
    {
        const string name = "shop_db_0123456789ab";
        var home = _world.Machines[1];
        Apply(Store with { Replicas = 0 });
        home.Volumes.Mount(name).Orders = Row;
        var kept = new KeptVolumes
        {
            ServiceId = View.Services.Single().Id,
            Slot = 2,
            Mounts = $"{name}:/db",
        };
        Write(View.Nodes.Find(home.Id)! with { KeptVolumes = [kept] });
        _world.Call(() => _world.Lead(1));
        Settle();
        Assert.Empty(View.Nodes.Find(home.Id)!.KeptVolumes);

        SetAvailability(home, NodeAvailability.Drain);
        Assert.NotSame(home, Run(Store));
        Assert.Equal((name, Row + 1, 2UL), (Kept.Name, Kept.Orders, Active("shop_db")[0].Slot));
    }

    [Fact]
    public void Rollback_returns_to_an_anonymous_volume_that_got_its_name_under_an_older_leader()
    {
        const string name = "shop_db_0123456789ab";
        var named = new Mount
        {
            Type = MountType.Volume,
            Source = name,
            Target = "/db",
        };
        var home = Run(
            Store with
            {
                Task = Store.Task with
                {
                    Container = new() { Image = "image:1", Mounts = [named] },
                },
            }
        );
        var kept = new KeptVolumes
        {
            ServiceId = View.Services.Single().Id,
            Slot = 1,
            Mounts = $"{name}:/db",
        };
        Write(View.Nodes.Find(home.Id)! with { KeptVolumes = [kept] });
        _world.Call(() => _world.Lead(1));
        Settle();

        _world.Checks.Volumes.AreEnforced = false;
        Run(Store);
        Assert.Equal($"{name}:/db", Active("shop_db").Single().InheritedVolumes);
    }

    [Fact]
    public void Single_replica_waits_for_the_node_with_its_anonymous_volume()
    {
        var home = RunWithRow();
        _world.Call(() => home.PowerCut(losesUnsynced: false));
        Until(() => Active("shop_db").Exists(task => task.Status.Obstacle == TaskObstacle.VolumeData));
        _world.Call(home.Heal);
        Settle();
        Assert.Equal((home, Row + 1), (NodeOf("shop_db"), Kept.Orders));
    }

    [Fact]
    public void Replica_fails_over_once_it_has_company_and_what_it_has_left_behind_is_a_failure()
    {
        _world.Checks.Volumes.AreEnforced = false;
        var home = RunWithRow();
        Run(Store with { Replicas = 3 });
        _world.Call(() => home.PowerCut(losesUnsynced: false));
        Until(() => Active("shop_db").Count(task => task.NodeId != home.Id && task.Status.State == TaskState.Running) == 3);
        _world.Call(home.Heal);
        Settle();

        Ask(() => _world.Volumes.MoveAsync(View.Volumes.Single().Name, home.Id, default));
        Settle();
        Assert.Contains("has failed over without", Assert.Single(VolumeConditions.Of(View)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("volume:2", true)]
    [InlineData("volume-of-another:1", false)]
    public void Service_that_is_created_again_continues_with_the_anonymous_volume_of_the_same_program(string image, bool continues)
    {
        _world.Checks.Volumes.AreEnforced = false;
        RunWithRow();
        Ask(() => Control.RemoveAsync("shop_db", default));
        var again = Store with { Task = Store.Task with { Container = new() { Image = image } } };
        Assert.Equal(continues, Inheritance.Notices(View, again).Any());

        Ask(() => Control.CreateAsync(again, default));
        Settle();

        Assert.Equal(continues, Active("shop_db").Single().InheritedVolumes.Length > 0);
    }

    [Fact]
    public void Worker_cannot_claim_the_volume_of_another_service_as_its_anonymous_one()
    {
        Run(Store);
        var task = Active("shop_db").Single();
        Write(task with { Status = task.Status with { Container = new() { AnonymousMounts = "payroll:/other" } } });
        Settle();
        Assert.StartsWith("shop_db_", Assert.Single(View.Volumes).Name, StringComparison.Ordinal);
    }

    /// <summary>Two things happen at once in each round, at a random distance.</summary>
    [Theory]
    [MemberData(nameof(FewSeeds))]
    public void Anonymous_volume_of_a_single_replica_is_never_left_behind(int seed)
    {
        var random = new Random(seed);
        _world.Checks.Volumes.AreEnforced = false;
        Run(Store);
        for (var rows = 1; rows <= 12; rows++)
        {
            Kept.Orders += Row;
            var home = NodeOf("shop_db");
            for (var i = 0; i < 2; i++)
            {
                Disturb(random, random.Next(3) == 0 ? _world.Machines[random.Next(4)] : home, () => Store);
                _world.Run(TimeSpan.FromMilliseconds(random.Next(3) == 0 ? random.Next(8000) : random.Next(300)));
            }

            _world.Machines.ForEach(machine => _world.Call(machine.Heal));
            _world.Machines.ForEach(machine => SetAvailability(machine, NodeAvailability.Active));
            Run(Store);
            _world.Run(TimeSpan.FromSeconds(10));
            Settle();
            Assert.Equal(rows, Kept.Orders / Row);
        }
    }

    private Machine RunWithRow()
    {
        var home = Run(Store);
        Kept.Orders = Row;
        Until(() => View.Volumes.Single().Writes != VolumeWrites.None);
        return home;
    }

    private void Disturb(Random random, Machine machine, Func<ServiceSpec> spec)
    {
        switch (random.Next(7))
        {
            case 0:
                SetAvailability(machine, NodeAvailability.Drain);
                break;
            case 1:
                _world.Call(machine.Link.Cut);
                break;
            case 2:
                _world.Call(() => machine.PowerCut(losesUnsynced: false));
                break;
            case 3:
                _world.Call(() => _world.Lead(random.Next(3)));
                break;
            case 4:
                Apply(spec() with { Replicas = 0 });
                break;
            case 5:
                _world.Call(() => machine.Executor.Running.ToList().ForEach(id => machine.Executor.Kill(id, 1)));
                break;
            default:
                _version++;
                Apply(spec());
                break;
        }
    }
}
