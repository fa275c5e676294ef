using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Inventory;
using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Images;
using Swarm.Store;

namespace Swarm.Manager.Tests.Registry;

/// <summary>The leader replicates the registry's content, and removes unused content.</summary>
public sealed class RegistryContentTests : IRegistryPeers
{
    private const string Blob = "sha256:b10b";

    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly MemoryStore _store;
    private readonly RegistryCatalog _catalog;
    private readonly List<string> _copied = [];
    private string _repository = "app";

    public RegistryContentTests()
    {
        _store = new MemoryStore(_time);
        _catalog = new RegistryCatalog(_store);
    }

    [Fact]
    public async Task Blob_of_a_removed_manager_is_copied_to_another_one()
    {
        await StartAsync("m1", "m2", "m3");
        await _catalog.AddBlobAsync("app", Blob, 1, ["m1", "m2"], CancellationToken.None);
        await RepairAsync();
        Assert.Empty(_copied);
        await _store.CommitAsync(new StoreTransaction().Delete(_store.View.Nodes.Find("m2")!), CancellationToken.None);
        await RepairAsync();
        Assert.Equal(["m3"], _copied);
        Assert.Equal(["m1", "m3"], Holders);
    }

    [Fact]
    public async Task Manager_that_restarts_keeps_its_copies()
    {
        await StartAsync("m1", "m2", "m3");
        await _catalog.AddBlobAsync("app", Blob, 1, ["m1", "m2"], CancellationToken.None);
        var replication = NewReplication();
        await SetStateAsync("m2", NodeState.Down);
        await replication.RepairAsync(CancellationToken.None);
        _time.Advance(TimeSpan.FromMinutes(4));
        await replication.RepairAsync(CancellationToken.None);
        Assert.Equal(["m1", "m2"], Holders);
        _time.Advance(TimeSpan.FromMinutes(2));
        await replication.RepairAsync(CancellationToken.None);
        Assert.Equal(["m1", "m3"], Holders);
    }

    [Fact]
    public async Task Last_copy_stays_listed_while_its_manager_is_down()
    {
        await StartAsync("m1", "m2");
        await _catalog.AddBlobAsync("app", Blob, 1, ["m1"], CancellationToken.None);
        var replication = NewReplication();
        await SetStateAsync("m1", NodeState.Down);
        await replication.RepairAsync(CancellationToken.None);
        _time.Advance(TimeSpan.FromDays(1));
        await replication.RepairAsync(CancellationToken.None);
        Assert.Equal(["m1"], Holders);
    }

    [Fact]
    public async Task Blob_without_a_manifest_is_removed_after_a_day()
    {
        await StartAsync("m1");
        await _catalog.AddBlobAsync("app", Blob, 1, ["m1"], CancellationToken.None);
        await CollectAsync(after: TimeSpan.FromHours(23));
        Assert.NotNull(_store.View.RegistryBlobs.Find(Blob));
        await CollectAsync(after: TimeSpan.FromHours(2));
        Assert.Null(_store.View.RegistryBlobs.Find(Blob));
    }

    [Fact]
    public async Task Push_that_still_needs_a_blob_keeps_it()
    {
        await StartAsync("m1");
        await _catalog.AddBlobAsync("app", Blob, 1, ["m1"], CancellationToken.None);
        _time.Advance(TimeSpan.FromHours(23));
        await PushAsync("v1", "sha256:1", Blob);
        await CollectAsync(after: TimeSpan.FromDays(100));
        Assert.NotNull(_store.View.RegistryBlobs.Find(Blob));
    }

    [Fact]
    public async Task Manifest_without_a_tag_is_removed_after_a_month_unless_a_service_uses_it()
    {
        await StartAsync("m1");
        await PushAsync("v1", "sha256:1");
        _time.Advance(TimeSpan.FromDays(100));
        await PushAsync("v1", "sha256:2");
        await PushAsync("v1", "sha256:3");
        await CollectAsync(after: TimeSpan.FromDays(29));
        Assert.Equal(3, _store.View.RegistryManifests.Count);
        var image = new TaskSpec { Container = new ContainerSpec { Image = "registry:5000/app@sha256:2" } };
        var service = new Service
        {
            Id = "s",
            PreviousSpec = new ServiceSpec { Task = image },
        };
        await _store.CommitAsync(new StoreTransaction().Create(service), CancellationToken.None);
        await CollectAsync(after: TimeSpan.FromDays(2));
        Assert.Equal(["sha256:2", "sha256:3"], _store.View.RegistryManifests.Select(one => one.Digest));
    }

    [Theory]
    [InlineData("sha256:1")]
    [InlineData("sha256:index", "sha256:1")]
    public async Task Manifest_that_is_pushed_during_its_removal_is_kept(string digest, params string[] references)
    {
        await StartAsync("m1");
        await PushAsync(tag: null, "sha256:1");
        _time.Advance(TimeSpan.FromDays(31));
        var beforePush = _store.View;
        await PushAsync("v1", digest, references);
        await new RegistryGarbage(_store, _time).CollectAsync(beforePush, CancellationToken.None);
        Assert.NotNull(RegistryCatalog.FindManifest(_store.View, "app", "sha256:1"));
    }

    [Fact]
    public async Task Index_can_take_the_tag_of_its_own_manifest()
    {
        await StartAsync("m1");
        await PushAsync("v1", "sha256:1");
        _time.Advance(TimeSpan.FromDays(31));
        await PushAsync("v1", "sha256:index", "sha256:1");
        Assert.Equal("sha256:index", RegistryCatalog.FindManifest(_store.View, "app", "v1")?.Digest);
    }

    [Fact]
    public async Task Mirrored_images_are_evicted_by_size_and_then_by_age()
    {
        await StartAsync("m1");
        var cluster = _store.View.Cluster!;
        var limited = cluster with { Registry = cluster.Registry! with { MirrorSize = 4 } };
        await _store.CommitAsync(new StoreTransaction().Update(limited), CancellationToken.None);
        _repository = "mirror/hub/app";
        foreach (var tag in new[] { "a", "b", "c", "a" })
        {
            // Each image is an index and a manifest of one byte each.
            await PushAsync(tag: null, $"sha256:{tag}-amd64");
            await PushAsync(tag, $"sha256:{tag}", $"sha256:{tag}-amd64");
            _time.Advance(TimeSpan.FromDays(1));
        }

        await CollectAsync(after: TimeSpan.Zero);
        Assert.Equal(["a", "c"], _store.View.RegistryTags.Select(tag => tag.Name));
        await CollectAsync(after: TimeSpan.FromDays(28.5));
        Assert.Equal(["sha256:a", "sha256:a-amd64"], _store.View.RegistryManifests.Select(one => one.Digest));
        await CollectAsync(after: TimeSpan.Zero);
        Assert.Equal(["sha256:a", "sha256:a-amd64"], _store.View.RegistryBlobs.Select(blob => blob.Id));
    }

    [Fact]
    public async Task Oldest_tags_beyond_the_configured_number_are_removed()
    {
        await StartAsync("m1");
        var cluster = _store.View.Cluster!;
        var limited = cluster with { Registry = cluster.Registry! with { KeptTags = 2 } };
        await _store.CommitAsync(new StoreTransaction().Update(limited), CancellationToken.None);
        foreach (var tag in new[] { "c", "a", "b" })
        {
            await PushAsync(tag, "sha256:" + tag);
            _time.Advance(TimeSpan.FromMinutes(1));
        }

        await CollectAsync(after: TimeSpan.Zero);
        Assert.Equal(["a", "b"], _store.View.RegistryTags.Select(tag => tag.Name));
    }

    [Fact]
    public async Task Limit_of_tags_counts_neither_backups_nor_signatures_which_go_with_their_images()
    {
        await StartAsync("m1");
        var cluster = _store.View.Cluster!;
        await _store.CommitAsync(
            new StoreTransaction().Update(cluster with { Registry = cluster.Registry! with { KeptTags = 1 } }),
            default
        );
        await _catalog.AddBlobAsync(_repository, "sha256:1", 1, ["m1"], default);
        await _catalog.PutManifestAsync(ManifestOf("sha256:1") with { ArtifactType = RegistryManifest.BackupType }, "backup", default);
        var (old, young) = (new string('a', 64), new string('b', 64));
        foreach (var hex in new[] { old, young })
        {
            _time.Advance(TimeSpan.FromMinutes(1));
            await PushAsync(hex[..1], "sha256:" + hex);
            await PushAsync($"sha256-{hex}.sig", "sha256:5" + hex[0]);
        }

        await CollectAsync(after: TimeSpan.Zero);
        Assert.Equal(["b", "backup", $"sha256-{old}.sig", $"sha256-{young}.sig"], _store.View.RegistryTags.Select(tag => tag.Name));
        await CollectAsync(after: RegistryGarbage.UntaggedLifetime * 2);
        await CollectAsync(after: TimeSpan.Zero);
        Assert.Equal(["b", "backup", $"sha256-{young}.sig"], _store.View.RegistryTags.Select(tag => tag.Name));
    }

    [Fact]
    public async Task Manifest_needs_all_blobs_in_its_own_repository()
    {
        await StartAsync("m1");
        await _catalog.AddBlobAsync("other", Blob, 1, ["m1"], CancellationToken.None);
        await _catalog.AddBlobAsync("app", "sha256:1", 1, ["m1"], CancellationToken.None);
        Assert.Equal(Blob, await _catalog.PutManifestAsync(ManifestOf("sha256:1", Blob), "v1", CancellationToken.None));
        Assert.Empty(_store.View.RegistryManifests);
    }

    [Theory]
    [InlineData("app", 2)]
    [InlineData("(stacks)", 3)]
    public async Task Blob_that_only_a_former_manager_has_is_copied_from_it(string repository, int copies)
    {
        await StartAsync("m1", "m2", "m3", "m4");
        await _catalog.AddBlobAsync(repository, Blob, 1, ["m4"], default);
        await _store.CommitAsync(new StoreTransaction().Update(_store.View.Nodes.Find("m4")! with { Role = NodeRole.Worker }), default);
        await RepairAsync();
        Assert.Equal(copies, Holders.Count());
        Assert.Equal(_copied, Holders);
    }

    [Fact]
    public async Task Image_of_an_early_revision_survives_its_deletion_and_goes_with_the_service()
    {
        await StartAsync("m1");
        await PushAsync("v1", "sha256:1");
        var spec = new ServiceSpec { Task = new() { Container = new() { Image = "app@sha256:1" } } };
        var service = new Service
        {
            Id = "s",
            History = new() { Current = 3, Revisions = [new() { Number = 1, Spec = Codec.Serialize(spec) }] },
        };
        await _store.CommitAsync(new StoreTransaction().Create(service), default);
        await _catalog.DeleteAsync("app", "sha256:1", default);
        await CollectAsync(after: TimeSpan.FromDays(100));
        Assert.True(RegistryCatalog.HasImage(_store.View, "sha256:1", []));

        await _store.CommitAsync(new StoreTransaction().Delete(_store.View.Services.Single()), default);
        await CollectAsync(after: TimeSpan.Zero);
        await CollectAsync(after: TimeSpan.Zero);
        Assert.Empty(_store.View.RegistryBlobs);
    }

    [Fact]
    public async Task Content_without_a_running_holder_is_a_failure_and_holds_its_node()
    {
        await StartAsync("m1", "m2");
        await PushAsync("v1", "sha256:1");
        Assert.Empty(DataConditions.Of(_store.View));
        await SetStateAsync("m1", NodeState.Down);
        var condition = Assert.Single(DataConditions.Of(_store.View));
        Assert.Equal(("no running node has all of repository app", false), (condition.Message, condition.IsWarning));
        Assert.Equal("repository app", Departures.Of(_store.View, "m1").Deleted);
    }

    Task IRegistryPeers.StoreBlobAsync(string address, string nodeId, StoreBlobRequest request, CancellationToken cancellation)
    {
        if (request.Sources.IsEmpty)
        {
            throw new RpcFault(RpcStatus.Unavailable, "no source");
        }

        _copied.Add(nodeId);
        return Task.CompletedTask;
    }

    HttpClient IRegistryPeers.Connect(string address, string nodeId) => throw new NotSupportedException("the leader does not read blobs");

    private IEnumerable<string> Holders => _store.View.RegistryBlobs.Find(Blob)!.Holders;

    private RegistryManifest ManifestOf(string digest, params string[] references) =>
        new()
        {
            Id = RegistryManifest.IdOf(_repository, digest),
            Repository = _repository,
            Digest = digest,
            References = [.. references],
        };

    private RegistryReplication NewReplication() => new(_store, this, _time, NullLogger<RegistryReplication>.Instance);

    private Task RepairAsync() => NewReplication().RepairAsync(CancellationToken.None);

    private async Task CollectAsync(TimeSpan after)
    {
        _time.Advance(after);
        await new RegistryGarbage(_store, _time).CollectAsync(_store.View, CancellationToken.None);
    }

    private async Task PushAsync(string? tag, string digest, params string[] references)
    {
        await _catalog.AddBlobAsync(_repository, digest, 1, ["m1"], CancellationToken.None);
        Assert.Null(await _catalog.PutManifestAsync(ManifestOf(digest, references), tag, CancellationToken.None));
    }

    private async Task StartAsync(params string[] managers)
    {
        var change = new StoreTransaction().Create(
            new Cluster
            {
                Id = "c",
                Registry = new ClusterRegistry { IsEnabled = true },
            }
        );
        foreach (var id in managers)
        {
            change.Create(
                new Node
                {
                    Id = id,
                    Role = NodeRole.Manager,
                    Status = new NodeStatus { State = NodeState.Ready },
                }
            );
        }

        Assert.True((await _store.CommitAsync(change, CancellationToken.None)).IsCommitted);
    }

    private async Task SetStateAsync(string id, NodeState state)
    {
        var node = _store.View.Nodes.Find(id)!;
        var changed = node with { Status = node.Status with { State = state } };
        Assert.True((await _store.CommitAsync(new StoreTransaction().Update(changed), CancellationToken.None)).IsCommitted);
    }
}
