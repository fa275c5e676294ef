using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Inventory;
using Swarm.Manager.Operations.Images;
using Swarm.Manager.Registry;
using Swarm.Manager.Tests.Operations.Logs;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Store;

namespace Swarm.Manager.Tests.Operations.Images;

/// <summary>Three managers that build, hold and resolve the tag "app".</summary>
public sealed class ClusterTagTests
{
    private const string One = "sha256:1",
        Two = "sha256:2";

    private static readonly CancellationToken None = CancellationToken.None;
    private readonly FakeTimeProvider _time = new();
    private readonly ScriptedNodeWork _nodes = new();
    private readonly HashSet<string> _down = [];
    private readonly MemoryStore _store;
    private readonly Manager _m1,
        _m2,
        _m3;

    public ClusterTagTests()
    {
        _store = new(_time);
        Assert.True(_store.CommitAsync(new StoreTransaction().Create(new Cluster { Id = "c" }), None).Result.IsCommitted);
        (_m1, _m2, _m3) = (Add("m1"), Add("m2"), Add("m3"));
        _nodes.Images = (node, reference, _) =>
            _down.Contains(node)
                ? throw new RpcFault(RpcStatus.Unavailable, "no response")
                : Task.FromResult(new[] { _m1, _m2, _m3 }.Single(one => one.Id == node).Own.Find(reference));
    }

    [Fact]
    public async Task Last_tagging_counts_on_all_managers_also_if_it_goes_back()
    {
        foreach (var (builder, digest) in new[] { (_m1, One), (_m2, Two), (_m1, One) })
        {
            await builder.BuildAsync(digest);
            foreach (var asked in new[] { _m1, _m2, _m3 })
            {
                Assert.Equal($"app:latest@{digest}", await asked.PinAsync("docker.io/library/app"));
            }
        }

        Assert.Contains("another manager", (await _m2.Images.PinAsync(Spec("app"), null, None)).Warning, StringComparison.Ordinal);
        var forWorker = await _m2.Images.FindTagAsync(new("w1", NodeRole.Worker, "c"), new() { Reference = "app" }, None);
        Assert.Equal($"app:latest@{One}", forWorker.Reference);
    }

    [Fact]
    public async Task Earlier_build_does_not_stand_in_for_a_manager_that_is_down()
    {
        await _m1.BuildAsync(One);
        await _m2.BuildAsync(Two);
        _down.Add("m2");
        await RefusedAsync("last set on m2", () => _m1.PinAsync());
        Assert.True(await _m1.Images.PinsAsync("app", None));

        var running = Spec($"app:latest@{Two}");
        Assert.Equal(running.Task.Container.Image, (await _m1.Images.PinAsync(Spec("app"), running, None)).Spec.Task.Container.Image);
        await _m1.Images.ForDeployment(isRehearsal: true).PinAsync(Built("app"), null, None);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Tag_that_its_manager_loses_does_not_go_back(bool isPulled)
    {
        await _m1.BuildAsync(One);
        await _m2.BuildAsync(Two);
        _m2.Own.PruneAll();
        if (isPulled)
        {
            _m2.Own.Pull("sha256:3");
        }

        Assert.Null(await _m2.Recorder.RecordAsync(None));
        Assert.False(await _m1.Images.PinsAsync("app", None));
        await RefusedAsync("m1 has only an earlier one", () => _m1.PinAsync());
    }

    [Fact]
    public async Task Tag_goes_with_its_last_copy_and_leaves_no_record()
    {
        await _m1.BuildAsync(One);
        await _m2.BuildAsync(One);
        _m2.Own.PruneAll();
        await _m2.Recorder.RecordAsync(None);
        Assert.Equal($"app:latest@{One}", await _m3.PinAsync());
        _m1.Own.PruneAll();
        await _m1.Recorder.RecordAsync(None);
        Assert.Empty(_store.View.RegistryTags);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Build_without_a_leader_counts_later_unless_another_may_have_followed_it(bool isFollowed)
    {
        await _m2.BuildAsync(One);
        _m1.Link.IsCut = true;
        _m1.Own.Build(Two);
        Assert.Contains("app:latest", await _m1.Recorder.RecordAsync(None), StringComparison.Ordinal);
        if (isFollowed)
        {
            await _m2.BuildAsync("sha256:3");
        }

        _m1.Link.IsCut = false;
        if (isFollowed)
        {
            await RefusedAsync("set on both m2 and m1", () => _m1.PinAsync());
            await _m1.BuildAsync(Two);
        }

        Assert.Equal($"app:latest@{Two}", await _m1.PinAsync());
        Assert.Equal($"app:latest@{Two}", await _m3.PinAsync());
    }

    [Fact]
    public async Task Nothing_is_recorded_beside_a_manager_of_the_previous_release()
    {
        var old = new NodeDescription { EngineVersion = "1.4.0", LimitsAccess = true };
        await _store.CommitAsync(new StoreTransaction().Update(_store.View.Nodes.Find("m3")! with { Description = old }), None);
        await _m1.BuildAsync(One);
        Assert.Empty(_store.View.RegistryTags);
        Assert.Equal($"app:latest@{One}", await _m2.PinAsync());
    }

    [Fact]
    public async Task Records_go_when_a_manager_returns_to_the_previous_release()
    {
        await _m1.BuildAsync(One);
        var cleanup = new TagCleanup(_store, _m1.Recorder.Search, _time);
        Assert.Null(await cleanup.DeleteDueAsync(None));
        Assert.Single(_store.View.RegistryTags);

        var old = new NodeDescription { EngineVersion = "1.4.0", LimitsAccess = true };
        await _store.CommitAsync(new StoreTransaction().Update(_store.View.Nodes.Find("m3")! with { Description = old }), None);
        Assert.Null(await cleanup.DeleteDueAsync(None));
        Assert.Empty(_store.View.RegistryTags);
    }

    [Fact]
    public async Task Registry_is_not_asked_for_the_tag_of_a_demoted_manager_while_another_has_an_earlier_image()
    {
        await _m1.BuildAsync(One);
        await _m2.BuildAsync(Two);
        await DemoteAsync("m2");
        Assert.True(await _m1.Images.PinsAsync("app", None));
        await RefusedAsync("m1 has only an earlier one", () => _m1.PinAsync());

        var running = Spec($"app:latest@{Two}");
        Assert.Equal(running.Task.Container.Image, (await _m1.Images.PinAsync(Spec("app"), running, None)).Spec.Task.Container.Image);
    }

    [Fact]
    public async Task Build_without_a_leader_does_not_override_a_later_removal()
    {
        await _m2.BuildAsync(One);
        _m1.Link.IsCut = true;
        _m1.Own.Build(Two);
        Assert.NotNull(await _m1.Recorder.RecordAsync(None));
        _m2.Own.PruneAll();
        Assert.Null(await _m2.Recorder.RecordAsync(None));
        _m1.Link.IsCut = false;
        await RefusedAsync("changed on both m2 and m1", () => _m1.PinAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Unused_record_goes_once_all_managers_respond_and_none_has_the_tag(bool isDemoted)
    {
        var cleanup = new TagCleanup(_store, _m3.Recorder.Search, _time);
        await _m1.BuildAsync(One);
        await _m2.BuildAsync(Two);
        if (isDemoted)
        {
            await DemoteAsync("m2");
        }
        else
        {
            _m2.Own.PruneAll();
            Assert.Null(await _m2.Recorder.RecordAsync(None));
        }

        Assert.True(await SurvivesAsync());
        _m1.Own.PruneAll();
        _down.Add("m1");
        Assert.True(await SurvivesAsync());
        _down.Clear();
        Assert.False(await SurvivesAsync());

        async Task<bool> SurvivesAsync()
        {
            _time.Advance(TagCleanup.Interval);
            Assert.Null(await cleanup.DeleteDueAsync(None));
            return TagRecords.Find(_store.View, "app:latest") is not null;
        }
    }

    [Fact]
    public async Task Node_finds_a_tag_without_a_leader()
    {
        await _m1.BuildAsync(One);
        _m2.Link.IsCut = true;
        var found = await _m2.Images.FindTagAsync(new("w1", NodeRole.Worker, "c"), new() { Reference = "app" }, None);
        Assert.Equal($"app:latest@{One}", found.Reference);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Other_managers_are_asked_once_for_a_tag_without_a_record(bool isOnAll)
    {
        foreach (var manager in isOnAll ? new[] { _m1, _m2, _m3 } : [])
        {
            manager.BuildWithoutRecord(One);
        }

        var expected = isOnAll ? $"app:latest@{One}" : "app";
        Assert.Equal(expected, await _m1.PinAsync());
        Assert.Equal(expected, await _m1.PinAsync());
        Assert.Equal((1, 1), (_m2.Own.Searches, _m3.Own.Searches));

        await _m2.BuildAsync(Two);
        Assert.Equal($"app:latest@{Two}", await _m1.PinAsync());
    }

    [Fact]
    public async Task Tag_without_a_record_follows_a_promotion_a_silence_and_a_removal()
    {
        await SetRoleAsync("m2", NodeRole.Worker);
        _m2.BuildWithoutRecord(One);
        Assert.Equal("app", await _m1.PinAsync());

        await SetRoleAsync("m2", NodeRole.Manager);
        _down.Add("m2");
        Assert.Equal("app", await _m1.PinAsync());
        _down.Clear();
        Assert.Equal($"app:latest@{One}", await _m1.PinAsync());

        _m2.Own.PruneAll();
        Assert.Equal("app", await _m1.PinAsync());
    }

    [Fact]
    public async Task Unchanged_tags_are_compared_in_memory()
    {
        await _m1.BuildAsync(One);
        var before = _m1.Own.Searches;
        Assert.Null(await _m1.Recorder.RecordAsync(None));
        Assert.Equal(before, _m1.Own.Searches);
    }

    [Theory]
    [InlineData("docker.io/me/app", "me/app:latest", true)]
    [InlineData("docker.io/library/app", "app:latest", true)]
    [InlineData("me/app:2", "me/app:latest", false)]
    [InlineData("localhost/app", "localhost/app:latest", false)]
    public async Task Service_keeps_its_stored_image_for_any_spelling_of_a_tag_without_a_host(string tag, string name, bool isKept)
    {
        var image = $"{name}@{One}";
        await KeepAsync(image, None);
        Assert.Equal(isKept ? image : tag, (await _m1.Images.PinAsync(Spec(tag), Spec(image), None)).Spec.Task.Container.Image);
    }

    [Fact]
    public async Task Deployment_resolves_a_tag_once()
    {
        await _m1.BuildAsync(One);
        var deployment = _m3.Images.ForDeployment();
        await deployment.PinAsync(Spec("app"), null, None);
        await _m2.BuildAsync(Two);
        Assert.Equal($"app:latest@{One}", (await deployment.PinAsync(Spec("app:latest"), null, None)).Spec.Task.Container.Image);
    }

    [Fact]
    public async Task Held_build_outlasts_its_tag_and_a_prune_and_then_expires()
    {
        await _m1.BuildAsync(One);
        var byTag = (await _m1.Images.PinAsync(Spec("app"), null, None)).Spec;
        await _m1.BuildAsync(Two);
        var (image, _) = await new ImageHolds(_store, _m1.Own, KeepAsync).HoldAsync("app", One, None);
        _m1.Own.PruneAll();
        var held = (await _m2.Images.ForDeployment().PinAsync(Built(image), null, None)).Spec;
        Assert.Equal(Codec.Serialize(byTag.Task), Codec.Serialize(held.Task));
        Assert.Contains(One, new DataInventory(_store.View).NeededManifests());

        _time.Advance(RegistryCatalog.UnusedLifetime + HoldRecords.Lifetime);
        await new RegistryGarbage(_store, _time).CollectAsync(_store.View, None);
        Assert.Null(HoldRecords.Find(_store.View, One));
        await RefusedAsync("which the stack has built", () => _m2.Images.ForDeployment().PinAsync(Built(image), null, None));
    }

    [Fact]
    public async Task Build_that_is_gone_or_cannot_be_stored_is_not_held()
    {
        await _m1.BuildAsync(One);
        var holds = new ImageHolds(_store, _m1.Own, (_, _) => Task.FromResult<string?>("the disk is full"));
        await RefusedAsync("was removed right after its build", () => holds.HoldAsync("app", Two, None));
        await RefusedAsync("the disk is full", () => holds.HoldAsync("app", One, None));
    }

    private static async Task RefusedAsync(string reason, Func<Task> request) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<ControlException>(request)).Message, StringComparison.Ordinal);

    private static ServiceSpec Spec(string image) => new() { Task = new() { Container = new() { Image = image } } };

    private static ServiceSpec Built(string image) =>
        Spec(image) with
        {
            Annotations = new() { Labels = new Annotations().Labels.Add(ProjectLabels.Built, "true") },
        };

    private async Task<string?> KeepAsync(string image, CancellationToken cancellation)
    {
        var (catalog, digest) = (new RegistryCatalog(_store), DataInventory.DigestOf(image));
        await catalog.AddBlobAsync(OwnRepositories.Images, digest, size: 1, ["m1", "m2"], cancellation);
        var manifest = new RegistryManifest
        {
            Id = RegistryManifest.IdOf(OwnRepositories.Images, digest),
            Repository = OwnRepositories.Images,
            Digest = digest,
        };
        return await catalog.PutManifestAsync(manifest, tag: null, cancellation);
    }

    private Task DemoteAsync(string id) => SetRoleAsync(id, NodeRole.Worker);

    private async Task SetRoleAsync(string id, NodeRole role)
    {
        var node = _store.View.Nodes.Find(id)! with { Role = role };
        Assert.True((await _store.CommitAsync(new StoreTransaction().Update(node), None)).IsCommitted);
    }

    private Manager Add(string id)
    {
        var node = new Node
        {
            Id = id,
            Role = NodeRole.Manager,
            Description = new() { Hostname = id },
            Status = new() { State = NodeState.Ready, Address = id },
        };
        Assert.True(_store.CommitAsync(new StoreTransaction().Create(node), None).Result.IsCommitted);
        var (link, own) = (new CuttableStore(_store), new ScriptedImages());
        var recorder = new TagRecorder(link, _nodes, _time, id, own);
        return new(id, link, own, recorder, new(link, _nodes, _time, recorder));
    }

    private sealed record Manager(string Id, CuttableStore Link, ScriptedImages Own, TagRecorder Recorder, ClusterImages Images)
    {
        internal async Task BuildAsync(string digest)
        {
            Own.Build(digest);
            Assert.Null(await Recorder.RecordAsync(None));
        }

        internal void BuildWithoutRecord(string digest)
        {
            Own.Build(digest);
            Own.MarkRecorded("app:latest", Own.Version);
        }

        internal async Task<string> PinAsync(string tag = "app") =>
            (await Images.PinAsync(Spec(tag), null, None)).Spec.Task.Container.Image;
    }

    private sealed class CuttableStore(IObjectStore store) : IObjectStore
    {
        internal bool IsCut { get; set; }

        public StoreView View => store.View;

        public Leadership Leadership => IsCut ? Leadership.None : store.Leadership;

        public string? Fault => null;

        public ValueTask<StoreView> ReadAsync(CancellationToken cancellation) =>
            IsCut ? throw new NoLeaderException() : store.ReadAsync(cancellation);

        public Task<CommitResult> CommitAsync(StoreTransaction transaction, CancellationToken cancellation) =>
            store.CommitAsync(transaction, cancellation);

        public Task<IReadOnlyList<ConsensusMember>> MembersAsync(CancellationToken cancellation) => store.MembersAsync(cancellation);

        public StoreWatch Watch() => store.Watch();

        public IAsyncEnumerable<Leadership> WatchLeadershipAsync(CancellationToken cancellation) =>
            store.WatchLeadershipAsync(cancellation);
    }
}
