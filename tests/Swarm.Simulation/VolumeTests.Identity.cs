using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Operations.Backup;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Volumes;
using Swarm.Simulation.World;

namespace Swarm.Simulation;

/// <summary>Which copy is the data, which copies are kept, and what the operator is told.</summary>
public sealed partial class VolumeTests
{
    private static readonly ServiceSpec Guarded = Labelled(VolumeWorkload.Spec("db", 1, "data", "wal"), "swarm.volume.standby", "10s");

    [Fact]
    public void A_task_waits_for_a_disk_that_is_not_mounted()
    {
        var home = Run(Db);

        _world.Call(() => home.PowerCut(losesUnsynced: false));
        home.Volumes.Unmount();
        _world.Call(home.Start);

        Waits($"its data is missing on node {home.Id}; mount the disk");
        Assert.False(Assert.Single(Conditions()).IsWarning);
        home.Volumes.MountDisk();
        Assert.Same(home, Run(Db));
    }

    [Fact]
    public void An_old_manager_does_not_start_a_task_on_the_copy_that_a_standby_has_replaced()
    {
        var home = Run(Guarded);
        Until(() => View.Volumes.All(volume => volume.Standby?.TakenAt is not null));
        var saved = View.Volumes.ToList();
        Lose(home);
        Ask(() => _world.Volumes.PromoteAsync("data", default));
        Until(() => Active("db") is [{ Status.State: TaskState.Running } task] && task.NodeId != home.Id);
        Assert.All(View.Volumes, volume => Assert.Equal(saved[0].Standby!.NodeId, volume.NodeId));
        Apply(Guarded with { Replicas = 0 });
        _world.Run(TimeSpan.FromSeconds(10));

        _world.Lead(-1);
        saved.ForEach(volume => Write(volume with { Meta = View.Volumes.Find(volume.Id)!.Meta }));
        Write(View.Cluster! with { Recoveries = 1 });
        _world.Call(home.Start);
        Apply(Guarded);
        _world.Lead(1);

        Waits("there is a later copy");
    }

    [Fact]
    public void Data_that_was_given_up_is_reported_and_needs_force_to_be_discarded()
    {
        var home = Run(Db);
        Lose(home);
        Ask(() => _world.Volumes.ReplaceAsync("data", "", null, how: new(), default));
        _world.Call(home.Start);
        Settle();

        Assert.True(View.Volumes.Single().Others.Single().HasDiverged);
        Assert.StartsWith("check that the service has the right data", Assert.Single(Conditions()).Remedy);
        Assert.Contains(
            "data of service db",
            Assert.Throws<ControlException>(() => Ask(() => _world.Volumes.DiscardAsync("data", home.Id, default))).Message
        );
        Ask(() => _world.Volumes.DiscardAsync("data", home.Id, "", force: true, default));
        Assert.Empty(home.Volumes.Copies);
    }

    [Fact]
    public void A_standby_is_compared_in_full_when_its_last_comparison_is_a_day_old()
    {
        Run(Guarded);
        Until(() => View.Volumes.All(volume => volume.Standby?.TakenAt is not null));
        var first = View.Volumes.First().Standby!.ComparedAt!.Value;
        _world.Run(TimeSpan.FromSeconds(30));
        Assert.All(View.Volumes, volume => Assert.True(volume.Standby!.TakenAt > first && volume.Standby.ComparedAt == first));

        var aged = View.Volumes.First();
        Write(aged with { Standby = aged.Standby! with { ComparedAt = first.AddDays(-1) } });

        Until(() => View.Volumes.All(volume => volume.Standby!.ComparedAt > first));
    }

    [Fact]
    public void A_volume_moves_to_the_node_on_which_a_restored_bind_mount_was_found()
    {
        var container = Db.Task.Container with
        {
            Mounts = Db.Task.Container.Mounts.Add(
                new()
                {
                    Type = MountType.Bind,
                    Source = "/srv/x",
                    Target = "/x",
                    ReadOnly = true,
                }
            ),
        };
        var home = Run(Db with { Task = Db.Task with { Container = container } });
        var other = View.Nodes.First(node => node.Id != home.Id).Id;

        Write(
            View.Cluster! with
            {
                AwaitedData =
                [
                    new()
                    {
                        Service = "db",
                        Source = "/srv/x",
                        Name = "/srv/x",
                        NodeId = other,
                    },
                ],
            }
        );

        Until(() => View.Volumes.Single().NodeId == other);
    }

    [Fact]
    public void A_standby_is_offered_when_the_disk_fails_and_its_node_stays_ready()
    {
        var home = Run(Guarded);
        Until(() => View.Volumes.All(volume => volume.Standby?.TakenAt is not null));
        Assert.Throws<ControlException>(() => Ask(() => _world.Volumes.PromoteAsync("data", default)));

        home.Conditions.Raise(Condition.OfWrite("tasks", "input/output error"));
        _world.Run(TimeSpan.FromSeconds(5));

        Assert.Contains(Conditions(), condition => condition.Remedy.Contains("swarm volume recover data --standby"));
        Ask(() => _world.Volumes.PromoteAsync("data", default));
        Assert.NotSame(home, Run(Guarded));
    }

    [Fact]
    public void A_restored_cluster_offers_both_the_surviving_copy_and_the_restored_one()
    {
        var home = Run(Db);
        Apply(Db with { Replicas = 0 });
        Settle();
        var (saved, restored) = (View.Volumes.Single(), _world.Machines[3].Volumes.Mount("data"));
        (restored.Orders, restored.Data) = (1, (saved.Data!.Id, 0));

        Write(RestoredRecords.Volume(saved, View.Cluster!) with { Meta = saved.Meta });
        Apply(Db);

        Waits("several copies could be its data");
        Assert.Equal([home.Id, "node3"], VolumeStatus.Of(View).Where(one => one.State == "candidate").Select(one => one.Node));
    }

    [Fact]
    public void A_candidate_is_not_waited_for_after_a_discard_whose_client_has_gone()
    {
        var (home, other) = (_world.Machines[1], _world.Machines[2]);
        _world.Checks.Volumes.Acknowledged["data"] = home.Volumes.Mount("data").Orders = 7;
        other.Volumes.Mount("data").Orders = 1;
        Apply(Db);
        Waits("several copies could be its data");

        using var client = new CancellationTokenSource();
        var discard = Task.CompletedTask;
        _world.Call(() => discard = _world.Volumes.DiscardAsync("data", other.Id, "", force: true, client.Token));
        Until(() => other.Volumes.Copies.Count == 0);
        _world.Call(client.Cancel);
        Until(() => discard.IsCanceled);

        Assert.Same(home, Run(Db));
    }

    [Fact]
    public void A_discard_spares_a_copy_that_has_become_the_data_meanwhile()
    {
        var home = Run(Db);
        ScriptedCopy[] old = [new("old1", "data") { State = CopyState.SetAside }, new("old2", "data") { State = CopyState.SetAside }];
        home.Volumes.Copies.AddRange(old);
        var discard = Task.CompletedTask;
        _world.Call(() => discard = _world.Volumes.DiscardAsync("data", home.Id, "", force: true, default));
        Until(() => !home.Volumes.Copies.Contains(old[0]));

        _world.Lead(-1);
        Write(View.Volumes.Single() with { PendingCopyId = "old2" });
        Until(() => discard.IsCompleted);

        Assert.Contains("has become the data", discard.Exception?.InnerException?.Message);
        Assert.Contains(old[1], home.Volumes.Copies);
    }

    [Fact]
    public void A_second_replica_needs_consent()
    {
        Run(Db);
        var (service, two) = (View.Services.Single(), Db with { Replicas = 2 });

        Assert.Contains("swarm.volume=shared", Assert.Throws<ControlException>(() => VolumeSharing.Check(View, two, service)).Message);
        VolumeSharing.Check(View, Labelled(two, "swarm.volume", "shared"), service);
        VolumeSharing.Check(View, two, service with { PreviousSpec = two });
    }

    [Fact]
    public void An_empty_copy_does_not_replace_the_data_when_a_service_returns_to_one_replica()
    {
        _world.Checks.Volumes.AreEnforced = false;
        var home = Run(Db);
        Run(Db with { Replicas = 2 });
        SetAvailability(home, NodeAvailability.Drain);
        _world.Run(TimeSpan.FromMinutes(2));
        Assert.Single(Conditions(), condition => condition.Message.Contains("is drained, but still has the data"));
        SetAvailability(home, NodeAvailability.Active);
        _world.Machines.Except([home]).ToList().ForEach(machine => machine.Volumes.Live("data")?.Orders = 0);

        Assert.Same(home, Run(Db));
    }

    [Fact]
    public void A_node_that_cannot_be_dialled_lists_its_volumes_in_its_session()
    {
        var home = _world.Machines[2];
        _world.Checks.Volumes.Acknowledged["data"] = home.Volumes.Mount("data").Orders = 7;
        (home.Volumes.Fault, home.Volumes.AnswersInSession) = (new RpcFault(RpcStatus.Unavailable, "no route"), true);

        Assert.Same(home, Run(Db));
    }

    [Fact]
    public void A_drain_takes_the_standby_as_its_new_copy_and_another_node_gets_the_next()
    {
        var home = Run(Guarded);
        Until(() => View.Volumes.All(volume => volume.Standby?.TakenAt is not null));
        var standby = View.Volumes.First().Standby!;

        SetAvailability(home, NodeAvailability.Drain);
        Settle();

        Assert.Equal(standby.CopyId, NodeOf("db").Volumes.Live("data")!.Id);
        Until(() =>
            View.Volumes.All(volume =>
                volume.Standby is { TakenAt: not null } next && next.NodeId != home.Id && next.NodeId != standby.NodeId
            )
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_move_to_the_standby_repeats_an_interrupted_pass(bool isStopping)
    {
        Run(Guarded);
        Until(() => View.Volumes.All(volume => volume.Standby?.TakenAt is not null));
        var standby = View.Volumes.First().Standby!;
        var target = _world.Machines.Single(machine => machine.Id == standby.NodeId);
        Ask(() => _world.Volumes.MoveAsync("data", target.Id, default));
        Until(() => View.Volumes.All(volume => volume.Move?.IsStopping == isStopping));

        target.Volumes.Fault = new RpcFault(RpcStatus.Unavailable, "the pass was interrupted");
        _world.Run(TimeSpan.FromSeconds(3));
        target.Volumes.Fault = null;
        Settle();

        Assert.Same(target, NodeOf("db"));
        Assert.Equal(standby.CopyId, target.Volumes.Live("data")!.Id);
    }

    [Fact]
    public void A_standby_on_a_lost_node_is_offered_only_with_that_node()
    {
        Run(Guarded);
        Until(() => View.Volumes.All(volume => volume.Standby?.TakenAt is not null));
        var (map, volume) = (new VolumeMap(View), View.Volumes.First());

        var lost = volume with { Standby = volume.Standby! with { NodeId = "gone" } };

        Assert.Contains(", or continue from the standby", VolumeTexts.Recovery(map, volume));
        Assert.Contains(", or bring node gone back and continue from the standby", VolumeTexts.Recovery(map, lost));
    }

    [Fact]
    public void A_standby_that_cannot_be_refreshed_is_kept_and_reported_as_late()
    {
        Run(Guarded);
        Until(() => View.Volumes.All(volume => volume.Standby?.TakenAt is not null));

        _world.Machines.ForEach(machine => machine.Volumes.IsFull = true);
        _world.Run(TimeSpan.FromMinutes(1));

        var (map, volume) = (new VolumeMap(View), View.Volumes.First());
        var problem = new StandbyPlan(map, _world.Store.View.Now).ProblemOf(volume, StandbySettings.Of(map, VolumeGroup.Of(map, volume))!);
        Assert.Matches("is late, and from .*: no space left on device", problem?.Message);
        Assert.Equal(2, _world.Machines.Sum(machine => machine.Volumes.Copies.Count(copy => copy.State == CopyState.SetAside)));
    }

    [Theory]
    [InlineData(MountType.Volume, "data", 2, "without its data")]
    [InlineData(MountType.Volume, "data", 1, "^$")]
    [InlineData(MountType.Bind, "/srv/shop", 1, "^$")]
    [InlineData(MountType.Bind, "/var/run/docker.sock", 1, "^$")]
    public void Data_that_does_not_stay_with_its_task_gets_a_warning(MountType type, string source, int replicas, string pattern)
    {
        Run(Db);
        var spec = VolumeWorkload.Spec("web", replicas);
        spec = spec with { Task = spec.Task with { Container = new() { Mounts = [new Mount { Type = type, Source = source }] } } };

        Assert.Matches(pattern, string.Concat(DataRisks.Of(View, spec).Select(risk => risk.Message)));
        Assert.Empty(DataRisks.Of(View, Labelled(spec, "swarm.volume", "shared")));
    }

    private static ServiceSpec Labelled(ServiceSpec spec, string name, string value) =>
        spec with
        {
            Annotations = spec.Annotations with { Labels = spec.Annotations.Labels.Add(name, value) },
        };

    private void Lose(Machine machine)
    {
        _world.Call(() => machine.PowerCut(losesUnsynced: true));
        Until(() => View.Nodes.Find(machine.Id)!.Status.State == NodeState.Down);
    }

    private void Waits(string reason)
    {
        _world.Run(TimeSpan.FromSeconds(30));
        Assert.Contains(reason, Assert.Single(Active("db")).Status.Error);
    }
}
