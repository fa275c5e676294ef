using Swarm.Manager.Control.Requests;
using Swarm.Manager.Operations.Images;
using Swarm.Manager.Tests.Operations.Logs;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Images;
using Swarm.Rpc.Work;
using Swarm.Security;
using Swarm.Store;

namespace Swarm.Manager.Tests.Operations.Images;

public sealed class ClusterImagesTests
{
    private static readonly CancellationToken None = CancellationToken.None;
    private readonly MemoryStore _store = new(TimeProvider.System);
    private readonly Dictionary<string, FindImageResponse> _images = [];
    private readonly ScriptedNodeWork _nodes = new();

    public ClusterImagesTests()
    {
        _nodes.Images = (node, reference, _) =>
            node == "silent"
                ? throw new RpcFault(RpcStatus.Unavailable, "no response")
                : Task.FromResult(_images.GetValueOrDefault($"{node} {reference}", new FindImageResponse()));
        foreach (var id in (string[])["m1", "m2", "m3", "silent"])
        {
            Add(id, NodeRole.Manager);
        }

        Add("w1", NodeRole.Worker);
    }

    [Fact]
    public async Task Tag_without_a_record_is_pinned_with_its_platform()
    {
        Put("m1", "app", created: 2);
        Put("m2", "app", created: 1);
        var task = (await PinAsync("app")).Task;
        Assert.Equal("app:latest@sha256:m1", task.Container.Image);
        Assert.Equal(("linux", "amd64"), task.Placement.ImagePlatforms.Select(one => (one.Os, one.Architecture)).Single());
        Assert.Empty(task.Placement.Platforms);
    }

    [Fact]
    public async Task Newest_image_of_the_other_managers_is_pinned()
    {
        Put("m2", "app", created: 3);
        Put("m3", "app", created: 2);
        Put("w1", "app", created: 9);
        Assert.Equal("app:latest@sha256:m2", (await PinAsync("app")).Task.Container.Image);
    }

    [Theory]
    [InlineData("m1:5000/team/app", "m1:5000/team/app:latest@sha256:1")]
    [InlineData("registry.example.com:5000/team/app:latest", "registry.example.com:5000/team/app:latest@sha256:1")]
    [InlineData("m1:5000/team/app:2", "m1:5000/team/app:2")]
    [InlineData("m1:5001/team/app", "m1:5001/team/app")]
    [InlineData("other.example.com:5000/team/app", "other.example.com:5000/team/app")]
    public async Task Tag_of_the_clusters_registry_is_pinned(string image, string expected)
    {
        var registry = new ClusterRegistry { IsEnabled = true, Names = ["registry.example.com"] };
        var change = new StoreTransaction()
            .Create(new Cluster { Id = "c", Registry = registry })
            .Create(
                new RegistryTag
                {
                    Id = "team/app:latest",
                    Repository = "team/app",
                    Name = "latest",
                    Digest = "sha256:1",
                }
            );
        await _store.CommitAsync(change, None);
        Assert.Equal(expected, (await PinAsync(image)).Task.Container.Image);
    }

    [Fact]
    public async Task Images_that_only_workers_or_registries_have_are_not_pinned()
    {
        Put("w1", "app", created: 1);
        Put("m2", "app", created: 1, isFromRegistry: true);
        Assert.Equal("app", (await PinAsync("app")).Task.Container.Image);

        Assert.Equal("nginx:1@sha256:00", (await PinAsync("nginx:1@sha256:00")).Task.Container.Image);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Image_of_another_manager_is_pinned_instead_of_a_pulled_copy(int created)
    {
        Put("m1", "app", created: 1, isFromRegistry: true);
        Put("m2", "app", created);
        Assert.Equal("app:latest@sha256:m2", (await PinAsync("app")).Task.Container.Image);
    }

    [Fact]
    public async Task Tag_is_found_only_on_managers()
    {
        Put("m2", "app", created: 2);
        Put("m3", "app", created: 1);
        Put("w1", "app", created: 3);
        var found = await Images.FindTagAsync(
            new NodeIdentity("m3", NodeRole.Manager, "c1"),
            new FindImageRequest { Reference = "app" },
            None
        );
        Assert.Equal("app:latest@sha256:m2", found.Reference);
    }

    [Fact]
    public async Task Tag_without_a_record_does_not_go_back_while_a_manager_is_silent()
    {
        Put("m1", "app", created: 1);
        Put("w1", "app:latest@sha256:00", created: 2);
        var refusal = await Assert.ThrowsAsync<ControlException>(() => PinAsync("app", Spec("app:latest@sha256:00")));
        Assert.Contains("silent does not respond", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("may have a newer image", (await Images.PinAsync(Spec("app"), null, None)).Warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Update_pins_a_tag_again_only_if_it_is_named_or_forced()
    {
        Put("w1", "app:latest@sha256:00", created: 0);
        Put("m1", "app", created: 1);
        var before = Spec("app");
        Assert.Equal("app", (await PinAsync("app", before)).Task.Container.Image);
        Assert.Equal("app:latest@sha256:m1", (await PinAsync("app", Spec("app:latest@sha256:00"))).Task.Container.Image);
        var forced = before with { Task = before.Task with { ForceUpdate = 1 } };
        Assert.Equal("app:latest@sha256:m1", (await PinAsync("app", forced)).Task.Container.Image);
    }

    [Fact]
    public async Task Update_that_repeats_the_image_without_its_platforms_changes_nothing()
    {
        Put("m1", "app", created: 1);
        var before = await PinAsync("app");
        var repeated = await PinAsync(before.Task.Container.Image, before);
        Assert.Equal(Assert.Single(before.Task.Placement.ImagePlatforms), Assert.Single(repeated.Task.Placement.ImagePlatforms));
    }

    [Fact]
    public async Task Holders_are_the_other_nodes_that_have_the_content()
    {
        foreach (var node in (string[])["m2", "m3", "w1"])
        {
            Put(node, "image@sha256:aa", created: 1);
        }

        var found = await Images.FindHoldersAsync(
            new NodeIdentity("m2", NodeRole.Manager, "c1"),
            new FindHoldersRequest { Digest = "sha256:aa" },
            None
        );
        Assert.Equal([("m3", "m3:2377"), ("w1", "w1:2377")], found.Holders.Select(one => (one.NodeId, one.Address)).Order());
    }

    private ClusterImages Images => new(_store, _nodes, TimeProvider.System);

    private async Task<ServiceSpec> PinAsync(string image, ServiceSpec? before = null) =>
        (await Images.PinAsync(Spec(image), before, None)).Spec;

    private static ServiceSpec Spec(string image) => new() { Task = new TaskSpec { Container = new ContainerSpec { Image = image } } };

    private void Put(string node, string reference, int created, bool isFromRegistry = false) =>
        _images[$"{node} {reference}"] = new FindImageResponse
        {
            Reference = $"{reference}:latest@sha256:{node}",
            IsFromRegistry = isFromRegistry,
            Created = DateTimeOffset.UnixEpoch.AddDays(created),
            Os = "linux",
            Architecture = "amd64",
        };

    private void Add(string id, NodeRole role) =>
        Assert.True(
            _store
                .CommitAsync(
                    new StoreTransaction().Create(
                        new Node
                        {
                            Id = id,
                            Role = role,
                            Description = new NodeDescription { Hostname = id },
                            Status = new NodeStatus { State = NodeState.Ready, Address = id },
                        }
                    ),
                    None
                )
                .Result.IsCommitted
        );
}
