using Swarm.Manager.Volumes;
using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation;

/// <summary>A stack's single replica, whose image has a volume.</summary>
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
            var spec = Labelled(Labelled(VolumeWorkload.Spec("shop_db", 1), StackName.Label, "shop"), ProjectLabels.KeepsVolumes, "keep");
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
    public void Successor_that_is_still_pulling_is_recalled_when_the_node_with_its_data_is_back()
    {
        var home = Run(Store);
        Kept.Orders = Row;
        _world.Machines.ForEach(machine => machine.Executor.PullSeconds = machine == home ? 0 : 100);
        _world.Call(() => home.PowerCut(losesUnsynced: false));
        Until(() => Active("shop_db").Exists(task => task.NodeId != home.Id && task.Status.State == TaskState.Preparing));
        _world.Call(home.Heal);
        Settle();
        Assert.Equal((home, Row + 1), (NodeOf("shop_db"), Kept.Orders));
    }

    [Fact]
    public void Data_that_was_left_behind_stays_a_failure_when_a_move_sets_it_aside()
    {
        _world.Checks.Volumes.AreEnforced = false;
        var home = Run(Store);
        FailOver("shop_db", home);
        Ask(() => _world.Volumes.MoveAsync(Kept.Name, home.Id, default));
        Settle();
        Assert.Contains("has failed over without", Assert.Single(VolumeConditions.Of(View)).Message, StringComparison.Ordinal);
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
    public void Anonymous_volume_is_left_behind_only_with_a_failure_whose_remedy_brings_it_back(int seed)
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
                Disturb(random, random.Next(3) == 0 ? _world.Machines[random.Next(4)] : home);
                _world.Run(TimeSpan.FromMilliseconds(random.Next(3) == 0 ? random.Next(8000) : random.Next(300)));
            }

            _world.Machines.ForEach(machine => _world.Call(machine.Heal));
            _world.Machines.ForEach(machine => SetAvailability(machine, NodeAvailability.Active));
            Run(Store);
            _world.Run(TimeSpan.FromSeconds(10));
            Settle();
            if (Kept.Orders / Row != rows)
            {
                Assert.Contains(VolumeConditions.Of(View), one => !one.IsWarning && one.Message.Contains("has failed over without"));
                var holder = _world.Machines.Single(machine => machine.Volumes.Live(Kept.Name)?.Orders / Row == rows);
                Assert.Contains(View.Volumes.Single().Others, other => other.IsLeftBehind && other.NodeId == holder.Id);
                Ask(() => _world.Volumes.AdoptAsync(Kept.Name, holder.Id, default));
                Settle();
            }

            Assert.Equal(rows, Kept.Orders / Row);
            foreach (var node in View.Volumes.Single().Others.Where(other => other.HasDiverged).Select(other => other.NodeId).Distinct())
            {
                Ask(() => _world.Volumes.DiscardAsync(Kept.Name, node, "", force: true, default));
            }
        }
    }

    private void Disturb(Random random, Machine machine)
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
                Apply(Store with { Replicas = 0 });
                break;
            case 5:
                _world.Call(() => machine.Executor.Running.ToList().ForEach(id => machine.Executor.Kill(id, 1)));
                break;
            default:
                _version++;
                Apply(Store);
                break;
        }
    }
}
