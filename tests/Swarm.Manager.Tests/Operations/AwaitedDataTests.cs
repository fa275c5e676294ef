using Swarm.Manager.Control.Requests;
using Swarm.Manager.Inventory;
using Swarm.Manager.Operations.Backup;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Operations;

public sealed class AwaitedDataTests
{
    [Fact]
    public void Task_waits_for_a_volume_that_only_its_node_knew_to_be_on_a_file_server()
    {
        var mount = new Mount
        {
            Type = MountType.Volume,
            Source = "share",
            Target = "/v",
        };
        var spec = new ServiceSpec
        {
            Annotations = new() { Name = "db" },
            Replicas = 1,
            Task = new()
            {
                Container = new() { Image = "busybox", Mounts = [mount] },
            },
        };
        var node = new Node
        {
            Description = new()
            {
                Hostname = "w1",
                RunsProjects = true,
                ReportsVolumes = true,
            },
            ServerData = ["db.1:share"],
        };
        var backup = new StateBackup
        {
            Cluster = new(),
            Nodes = [node],
            Services = [new Service { Spec = spec }],
        };

        Assert.Equal("share@w1", Assert.Single(new RestoredData(backup).Awaited()).Reference);
    }

    [Theory]
    [InlineData("restored")]
    [InlineData("located")]
    [InlineData("given up")]
    public async Task Answer_for_one_host_of_a_share_holds_for_all(string answer)
    {
        var store = new MemoryStore(TimeProvider.System);
        AwaitedData[] awaited = [Share("/mnt/a", "w1"), Share("/mnt/a", "w2"), Share("/mnt/b", "w1")];
        store.Commit(new StoreTransaction().Create(new Cluster { Id = "c", AwaitedData = [.. awaited] }).Create(NodeOf("w3")));
        var control = new InventoryControl(store);

        await (
            answer switch
            {
                "restored" => control.RecordRestoreAsync("/mnt/a@w4", "w3", default),
                "located" => control.LocateAsync("/mnt/a", "w3", (_, _) => Task.FromResult<bool?>(true), default),
                _ => control.GiveUpAsync("/mnt/a", default),
            }
        );

        Assert.Equal("/mnt/b", Assert.Single(store.View.Cluster!.AwaitedData).Reference);

        static AwaitedData Share(string path, string host) =>
            new()
            {
                Name = path,
                Hostname = host,
                IsShared = true,
            };
    }

    [Theory]
    [InlineData("w1", false, "w1")]
    [InlineData("w1", null, "")]
    [InlineData("w2", false, "")]
    public async Task Node_that_an_operator_has_found_empty_is_not_searched_later(string node, bool? hasFiles, string skipped)
    {
        var store = new MemoryStore(TimeProvider.System);
        var awaited = new AwaitedData
        {
            Service = "web",
            Source = "/srv",
            Name = "/srv",
            Hostname = "w1",
        };
        store.Commit(
            new StoreTransaction().Create(new Cluster { Id = "c", AwaitedData = [awaited] }).Create(NodeOf("w1")).Create(NodeOf("w2"))
        );

        var locating = new InventoryControl(store).LocateAsync("/srv", node, (_, _) => Task.FromResult(hasFiles), default);

        Assert.Contains("put the files there first", (await Assert.ThrowsAsync<ControlException>(() => locating)).Message);
        Assert.Equal(skipped, Assert.Single(store.View.Cluster!.AwaitedData).EmptyNodeId);
    }

    private static Node NodeOf(string name) =>
        new()
        {
            Id = name,
            Description = new() { Hostname = name },
        };
}
