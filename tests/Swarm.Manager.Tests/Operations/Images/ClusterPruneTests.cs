using Swarm.Manager.Operations.Images;
using Swarm.Manager.Tests.Operations.Logs;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Tests.Operations.Images;

public sealed class ClusterPruneTests
{
    private readonly MemoryStore _store = new(TimeProvider.System);
    private readonly ScriptedNodeWork _nodes = new();

    [Fact]
    public async Task All_ready_nodes_are_pruned_and_keep_the_images_that_services_and_rollbacks_need()
    {
        var requests = new Dictionary<string, PruneNodeRequest>();
        _nodes.Prune = (node, request) =>
        {
            requests.Add(node, request);
            return node == "full" ? throw new RpcFault(RpcStatus.Unavailable, "no response") : new PruneNodeResponse { SpaceReclaimed = 7 };
        };
        var change = new StoreTransaction()
            .Create(
                new Service
                {
                    Id = "s",
                    Spec = Using("s", "app:2"),
                    PreviousSpec = Using("s", "app:1"),
                }
            )
            .Create(new Service { Id = "t", Spec = Using("t", "app:2") });
        foreach (var (id, state) in new[] { ("a", NodeState.Ready), ("full", NodeState.Ready), ("off", NodeState.Down) })
        {
            change = change.Create(
                new Node
                {
                    Id = id,
                    Status = new NodeStatus { State = state },
                }
            );
        }

        await _store.CommitAsync(change, CancellationToken.None);

        var results = await new ClusterPrune(_store, _nodes).RunAsync(all: true, volumes: false, CancellationToken.None);

        Assert.Equal(["a", "full"], requests.Keys.Order());
        Assert.All(requests.Values, request => Assert.Equal(["app:1", "app:2"], request.KeptImages.Order()));
        Assert.All(requests.Values, request => Assert.Equal((true, false), (request.All, request.Volumes)));
        Assert.Equal(
            [("a", 7, ""), ("full", 0, "no response"), ("off", 0, "the node is down")],
            results.Select(one => (one.Node.Id, one.SpaceReclaimed, one.Error)).Order()
        );
    }

    private static ServiceSpec Using(string service, string image) =>
        new()
        {
            Annotations = new Annotations { Name = service },
            Task = new TaskSpec { Container = new ContainerSpec { Image = image } },
        };
}
