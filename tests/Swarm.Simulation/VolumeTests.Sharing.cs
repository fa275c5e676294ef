using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Model;
using static Swarm.Simulation.World.VolumeWorkload;

namespace Swarm.Simulation;

/// <summary>The refusal of replicas that would each write their own copy.</summary>
public sealed partial class VolumeTests
{
    private static readonly ServiceSpec Uploader = Spec("web", 2, "uploads");

    private ServiceControl Control => new(_world.Store, new IdSource(_world.Random), _world.Time);

    [Fact]
    public void Creating_two_replicas_and_scaling_to_two_get_the_same_refusal()
    {
        ServiceSpec[] split =
        [
            Uploader,
            On(Uploader, _world.Machines[0]),
            Mounting(mount => mount with { Type = MountType.Bind, Source = "/var/log/shop" }),
            Mounting(mount => mount with { VolumeDriver = Driver("type=none o=bind device=/srv/up") }),
            Mounting(mount => mount with { VolumeDriver = Driver("type=ext4 device=/dev/sdb1") }),
        ];
        _world.Checks.Volumes.AreEnforced = false;
        foreach (var (index, two) in split.Index())
        {
            var spec = two with { Annotations = new() { Name = $"web{index}" } };
            var created = RefusalOf(() => Control.CreateAsync(spec, default));
            Run(spec with { Replicas = 1 });

            Assert.Matches("read-only.*Task.Slot.*each node.*swarm.volume=shared.*swarm.volume.disposable=/", created);
            Assert.Equal(created, RefusalOf(() => UpdateAsync(spec)));
        }
    }

    [Fact]
    public void A_service_that_may_be_scaled_up_is_refused_beforehand()
    {
        var one = Labelled(Uploader with { Replicas = 1 }, "swarm.scale.cpu", "60%");

        Assert.Contains("volume uploads", RefusalOf(() => Control.CreateAsync(Labelled(one, "swarm.scale", "1-3"), default)));
    }

    [Fact]
    public void Replicas_that_are_deployed_continue_and_can_be_updated_but_get_no_further_such_mount()
    {
        _world.Checks.Volumes.AreEnforced = false;
        Run(Uploader);

        foreach (var version in new ulong[] { 0, 1, 2 })
        {
            Ask(() => UpdateAsync(Uploader with { Replicas = 0, Task = Uploader.Task with { ForceUpdate = version } }));
        }

        Ask(() => UpdateAsync(Uploader with { Replicas = 3 }));
        Settle();

        Assert.Equal(3, Active("web").Count);
        Assert.Empty(Conditions());
        Assert.Contains("volume more", RefusalOf(() => UpdateAsync(Spec("web", 3, "uploads", "more"))));
    }

    [Fact]
    public void Rollback_does_not_give_replicas_the_path_of_a_single_one()
    {
        var path = Mounting(mount => mount with { Type = MountType.Bind, Source = "/srv/up" });
        Ask(() => Control.CreateAsync(path with { Replicas = 1 }, default));
        Settle();
        Ask(() => UpdateAsync(Mounting(mount => mount with { Type = MountType.Bind, Source = "/srv/up", ReadOnly = true })));
        Settle();

        Assert.Contains(
            "/srv/up",
            RefusalOf(() => Control.RollbackAsync("web", View.Services.Single().Meta.Version, revision: 1, default))
        );
    }

    [Fact]
    public void Replicas_that_state_their_intent_pass()
    {
        var target = Uploader.Task.Container.Mounts[0].Target;
        ServiceSpec[] harmless =
        [
            Uploader with
            {
                Replicas = 1,
            },
            Uploader with
            {
                Mode = ServiceMode.Global,
            },
            Uploader with
            {
                Task = Uploader.Task with { Placement = new() { MaxReplicasPerNode = 1 } },
            },
            Ring,
            Labelled(Uploader, "swarm.volume", "shared"),
            Labelled(Uploader, "swarm.volume", "disposable"),
            Labelled(Uploader, "swarm.volume.disposable", $"/other, {target}/"),
            Mounting(mount => mount with { VolumeLabels = mount.VolumeLabels.Add("swarm.volume", "shared") }),
            Mounting(mount => mount with { ReadOnly = true }),
            Mounting(mount => mount with { Source = "" }),
            Mounting(mount => mount with { Source = "up-{{.Node.Hostname}}" }),
            Mounting(mount => mount with { Source = "up-{{.Task.ID}}" }),
            Mounting(mount => mount with { Type = MountType.Bind, Source = "/var/run/docker.sock" }),
            Mounting(mount => mount with { VolumeDriver = Driver("type=nfs device=:/up") }),
            Mounting(mount => mount with { VolumeDriver = Driver("type=tmpfs device=tmpfs") }),
            Mounting(mount => mount with { VolumeDriver = Driver("type=none o=bind,ro device=/srv/up") }),
        ];

        Assert.All(harmless, spec => Assert.Empty(VolumeSharing.SplitsOf(spec)));
        Assert.All(harmless, spec => Assert.Empty(DataRisks.Of(View, spec)));
    }

    private static ServiceSpec Mounting(Func<Mount, Mount> change) =>
        Uploader with
        {
            Task = Uploader.Task with { Container = Uploader.Task.Container with { Mounts = [change(Uploader.Task.Container.Mounts[0])] } },
        };

    private static DriverConfig Driver(string options) =>
        new()
        {
            Name = "local",
            Options = Uploader.Annotations.Labels.AddRange(
                options.Split(' ').Select(option => option.Split('=')).ToDictionary(pair => pair[0], pair => pair[1])
            ),
        };

    private Task UpdateAsync(ServiceSpec spec) =>
        Control.UpdateAsync(spec.Annotations.Name, View.Services.FindByName(spec.Annotations.Name)!.Meta.Version, spec, default);

    private string RefusalOf(Func<Task> request) => Assert.Throws<ControlException>(() => Ask(request)).Message;
}
