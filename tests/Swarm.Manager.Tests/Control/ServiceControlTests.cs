using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Control;

public sealed class ServiceControlTests
{
    private static readonly CancellationToken None = CancellationToken.None;
    private readonly MemoryStore _memory = new(TimeProvider.System);
    private readonly ScriptedStore _store;
    private readonly ServiceControl _control;

    public ServiceControlTests()
    {
        _store = new ScriptedStore(_memory);
        _control = new ServiceControl(_store, new IdSource(new Random(7)), TimeProvider.System);
    }

    [Fact]
    public async Task Service_without_a_name_gets_a_valid_one()
    {
        var service = await _control.CreateAsync(Spec(""), None);
        Assert.Matches("^[a-z]+_[a-z]+[0-9]+$", service.Spec.Annotations.Name);
        Assert.Equal(service.Id, _memory.View.Services.FindByName(service.Spec.Annotations.Name)!.Id);
    }

    [Theory]
    [InlineData(770_000, "v", 1, "the limit is 750 KiB")]
    [InlineData(1, "{{printf `%256d` 1}}", 1, "at most 255 characters")]
    [InlineData(1, "v", 5000, "not a valid repository/tag")]
    public async Task Spec_with_which_no_task_could_run_is_refused(int variable, string volume, int algorithm, string message)
    {
        var container = new ContainerSpec
        {
            Image = $"busybox@{new string('a', algorithm)}:{new string('0', 64)}",
            Env = ["A=" + new string('a', variable)],
            Mounts =
            [
                new()
                {
                    Type = MountType.Volume,
                    Source = volume,
                    Target = "/data",
                },
            ],
        };
        var spec = Spec("web") with { Task = new() { Container = container } };

        Assert.Contains(message, (await Assert.ThrowsAsync<ControlException>(() => _control.CreateAsync(spec, None))).Message);
    }

    [Fact]
    public async Task Service_whose_record_fills_a_transaction_can_be_removed()
    {
        await _memory.CommitAsync(new StoreTransaction().Create(new Cluster { Id = "cluster" }), None);
        var bind = new Mount
        {
            Type = MountType.Bind,
            Source = "/" + new string('s', 100_000),
            Target = "/data",
        };
        var container = new ContainerSpec
        {
            Image = "busybox",
            Env = ["A=" + new string('a', 650_000)],
            Mounts = [bind],
        };
        var spec = Spec("web") with { Task = new() { Container = container } };
        spec = spec with { Annotations = spec.Annotations with { Labels = spec.Annotations.Labels.Add(StackName.Label, "shop") } };
        var service = new Service
        {
            Id = "web",
            Spec = spec,
            PreviousSpec = spec,
        };
        Assert.True((await _memory.CommitAsync(new StoreTransaction().Create(service), None)).IsCommitted);

        var run = new Service
        {
            Id = "run",
            Spec = spec with { Annotations = new() { Name = "run" } },
            Run = new() { ServiceId = "web" },
        };
        Assert.True((await _memory.CommitAsync(new StoreTransaction().Create(run), None)).IsCommitted);

        await _control.RemoveAsync("web", None);

        Assert.Equal([true, true], _memory.View.Services.Select(one => one.PendingDelete));
        Assert.Equal("web", Assert.Single(_memory.View.Cluster!.RemovedServices).Annotations.Name);
    }

    [Fact]
    public async Task Rollback_to_a_spec_past_the_limit_is_refused()
    {
        var large = Spec("web") with
        {
            Task = new()
            {
                Container = new() { Image = "busybox", Env = ["A=" + new string('a', 800_000)] },
            },
        };
        await _memory.CommitAsync(
            new StoreTransaction().Create(
                new Service
                {
                    Id = "web",
                    Spec = Spec("web"),
                    PreviousSpec = large,
                }
            ),
            None
        );

        var refusal = await Assert.ThrowsAsync<ControlException>(() =>
            _control.RollbackAsync("web", _memory.View.Services.Find("web")!.Meta.Version, None)
        );

        Assert.Contains("the limit is 750 KiB", refusal.Message);
    }

    [Fact]
    public async Task Removed_services_with_many_mounts_leave_room_in_the_clusters_record()
    {
        await _memory.CommitAsync(new StoreTransaction().Create(new Cluster { Id = "cluster" }), None);
        var mounts = Enumerable
            .Range(0, 400)
            .Select(at => new Mount
            {
                Type = MountType.Bind,
                Source = "/" + new string('s', 500),
                Target = $"/{at}",
            });
        foreach (var name in new[] { "a", "b", "c" })
        {
            var spec = Spec(name);
            var inStack = spec.Annotations with { Labels = spec.Annotations.Labels.Add(StackName.Label, "shop") };
            spec = spec with
            {
                Annotations = inStack,
                Task = new() { Container = new() { Mounts = [.. mounts] } },
            };
            await _memory.CommitAsync(RemovedServices.Record(_memory.View, new Service { Spec = spec }), None);
        }

        Assert.Equal(["b", "c"], _memory.View.Cluster!.RemovedServices.Select(one => one.Annotations.Name));
    }

    [Fact]
    public async Task Commit_with_a_conflict_is_decided_again_on_the_new_view()
    {
        _store.Script(CommitStatus.Conflict, CommitStatus.Conflict);
        await _control.CreateAsync(Spec("web"), None);
        Assert.Equal(3, _store.Commits);
        Assert.Single(_memory.View.Services);
    }

    [Fact]
    public async Task Update_gives_up_after_a_limited_number_of_conflicts()
    {
        _store.Script([.. Enumerable.Repeat(CommitStatus.Conflict, Commits.MaxAttempts + 1)]);
        var refused = await Assert.ThrowsAsync<ControlException>(() => _control.CreateAsync(Spec("web"), None));
        Assert.Equal(409, refused.Status);
        Assert.Equal(Commits.MaxAttempts, _store.Commits);
    }

    [Fact]
    public async Task An_absurd_number_of_replicas_is_refused_with_the_limit()
    {
        await _control.CreateAsync(Spec("web") with { Replicas = 200_000 }, None);

        var refused = await Assert.ThrowsAsync<ControlException>(() =>
            _control.UpdateAsync("web", _memory.View.Index, Spec("web") with { Replicas = 3_000_000 }, None)
        );

        Assert.Equal(400, refused.Status);
        Assert.EndsWith("3000000 replicas are too many: a service can have at most 200000", refused.Message);
    }

    [Fact]
    public async Task Write_with_an_unknown_outcome_is_reported_and_not_retried()
    {
        _store.Script(CommitStatus.Unknown);
        var refused = await Assert.ThrowsAsync<ControlException>(() => _control.CreateAsync(Spec("web"), None));
        Assert.Equal(500, refused.Status);
        Assert.Contains("may or may not have been applied", refused.Message);
        Assert.Equal(1, _store.Commits);
    }

    [Fact]
    public async Task Without_a_leader_nothing_is_written()
    {
        _store.Script(CommitStatus.NoLeader);
        await Assert.ThrowsAsync<NoLeaderException>(() => _control.CreateAsync(Spec("web"), None));
    }

    [Fact]
    public async Task Name_taken_during_the_commit_is_reported_as_a_conflict()
    {
        _store.BeforeCommit = async () =>
        {
            _store.BeforeCommit = null;
            var other = new Service { Id = "other", Spec = Spec("web") };
            Assert.True((await _memory.CommitAsync(new StoreTransaction().Create(other), None)).IsCommitted);
        };
        var refused = await Assert.ThrowsAsync<ControlException>(() => _control.CreateAsync(Spec("web"), None));
        Assert.Equal(
            (409, "rpc error: code = AlreadyExists desc = name conflicts with an existing object: service web already exists"),
            (refused.Status, refused.Message)
        );
        Assert.Equal("other", Assert.Single(_memory.View.Services).Id);
    }

    [Fact]
    public async Task Update_of_an_old_version_changes_nothing()
    {
        var id = (await _control.CreateAsync(Spec("web"), None)).Id;
        var version = Current(id).Meta.Version;
        await _control.UpdateAsync(id, version, Spec("web") with { Replicas = 2 }, None);
        var refused = await Assert.ThrowsAsync<ControlException>(() =>
            _control.UpdateAsync(id, version, Spec("web") with { Replicas = 3 }, None)
        );
        Assert.Equal("rpc error: code = Unknown desc = update out of sequence", refused.Message);
        Assert.Equal(2ul, Current(id).Spec.Replicas);
    }

    [Fact]
    public async Task Update_overtaken_during_its_commit_is_out_of_sequence()
    {
        var id = (await _control.CreateAsync(Spec("web"), None)).Id;
        var version = Current(id).Meta.Version;
        _store.BeforeCommit = async () =>
        {
            _store.BeforeCommit = null;
            Assert.True(
                (
                    await _memory.CommitAsync(
                        new StoreTransaction().Update(Current(id) with { Spec = Spec("web") with { Replicas = 9 } }),
                        None
                    )
                ).IsCommitted
            );
        };
        await Assert.ThrowsAsync<ControlException>(() => _control.UpdateAsync(id, version, Spec("web") with { Replicas = 3 }, None));
        Assert.Equal(9ul, Current(id).Spec.Replicas);
    }

    [Fact]
    public async Task Rollback_restores_the_exact_previous_spec_and_can_itself_be_rolled_back()
    {
        var first = Spec("web") with
        {
            Replicas = 4,
            Task = new TaskSpec
            {
                Container = new ContainerSpec { Image = "busybox:1", Env = ["A=b"] },
            },
        };
        var second = first with { Task = new TaskSpec { Container = new ContainerSpec { Image = "busybox:2" } } };
        var id = (await _control.CreateAsync(first, None)).Id;
        await _control.UpdateAsync(id, Current(id).Meta.Version, second, None);
        var made = Current(id).SpecVersion;
        await _control.RollbackAsync(id, Current(id).Meta.Version, None);
        Assert.True(Codec.AreEqual(first, Current(id).Spec));
        Assert.NotEqual(made, Current(id).SpecVersion);
        Assert.Equal(UpdateState.RollbackStarted, Current(id).UpdateStatus!.State);
        await _control.RollbackAsync(id, Current(id).Meta.Version, None);
        Assert.True(Codec.AreEqual(second, Current(id).Spec));
    }

    [Fact]
    public async Task Removed_service_is_not_found_and_its_name_is_free_while_its_record_still_exists()
    {
        var id = (await _control.CreateAsync(Spec("web"), None)).Id;
        await _control.RemoveAsync("web", None);
        Assert.True(Current(id).PendingDelete);
        var refused = await Assert.ThrowsAsync<ControlException>(() => _control.RemoveAsync(id, None));
        Assert.Equal((404, $"service {id} not found"), (refused.Status, refused.Message));
        var next = await _control.CreateAsync(Spec("web"), None);
        await _memory.CommitAsync(new StoreTransaction().Delete(Current(id)), None);
        Assert.Equal(next.Id, _memory.View.Services.FindByName("web")!.Id);
    }

    [Fact]
    public async Task Host_port_may_be_shared_but_an_ingress_port_may_not()
    {
        await _memory.CommitAsync(
            new StoreTransaction().Create(new Service { Id = "in", Spec = Port("in", 80, PublishMode.Ingress) }),
            None
        );
        await _control.CreateAsync(Port("a", 90, PublishMode.Host), None);
        await _control.CreateAsync(Port("b", 90, PublishMode.Host), None);
        var refused = await Assert.ThrowsAsync<ControlException>(() => _control.CreateAsync(Port("c", 80, PublishMode.Host), None));
        Assert.Equal(
            "rpc error: code = InvalidArgument desc = port '80' is already in use by service 'in' (in) as an ingress port",
            refused.Message
        );
    }

    [Theory]
    [InlineData("busybox", true)]
    [InlineData("busybox:1.36", true)]
    [InlineData("localhost:5000/a/b:t", true)]
    [InlineData("Registry.example.com/a_b/c--d@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef", true)]
    [InlineData("[::1]:5000/a", true)]
    [InlineData("Busybox", false)]
    [InlineData("a//b", false)]
    [InlineData("busybox:", false)]
    [InlineData("busybox@sha256:12", false)]
    [InlineData("a..b", false)]
    [InlineData("0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef", false)]
    public async Task Image_reference_is_validated(string image, bool valid)
    {
        var spec = Spec("web") with { Task = new TaskSpec { Container = new ContainerSpec { Image = image } } };
        if (valid)
        {
            await _control.CreateAsync(spec, None);
            return;
        }

        var refused = await Assert.ThrowsAsync<ControlException>(() => _control.CreateAsync(spec, None));
        Assert.Equal($"rpc error: code = InvalidArgument desc = ContainerSpec: \"{image}\" is not a valid repository/tag", refused.Message);
    }

    private static ServiceSpec Spec(string name) =>
        new()
        {
            Annotations = new Annotations { Name = name },
            Task = new TaskSpec { Container = new ContainerSpec { Image = "busybox" } },
        };

    private static ServiceSpec Port(string name, int port, PublishMode mode) =>
        Spec(name) with
        {
            Endpoint = new EndpointSpec
            {
                Ports =
                [
                    new PortConfig
                    {
                        TargetPort = 80,
                        PublishedPort = port,
                        PublishMode = mode,
                    },
                ],
            },
        };

    private Service Current(string id) => _memory.View.Services.Find(id)!;
}
