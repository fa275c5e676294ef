using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Swarm.Manager.Allocation.Networks;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Dispatch;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Store;
using TaskStatus = Swarm.Model.TaskStatus;

namespace Swarm.Manager.Tests.Dispatch;

public sealed class NetworkCheckTests : INodeWorkClient
{
    private static readonly CancellationToken None = CancellationToken.None;
    private readonly MemoryStore _store = new(TimeProvider.System);
    private readonly Dictionary<string, NetworkState> _states = [];

    public NetworkCheckTests()
    {
        var transaction = new StoreTransaction().Create(
            new Network
            {
                Id = "net",
                Annotations = new Annotations { Name = "front" },
                Pools = [new NetworkPool { Subnet = "10.1.0.0/24" }],
            }
        );
        foreach (var id in (string[])["n1", "n2", "n3"])
        {
            transaction.Create(
                new Node
                {
                    Id = id,
                    Status = new NodeStatus
                    {
                        State = NodeState.Ready,
                        Address = id,
                        RpcAddress = id,
                    },
                }
            );
        }

        foreach (var (id, node) in (ReadOnlySpan<(string, string)>)[("t1", "n1"), ("t2", "n2")])
        {
            transaction.Create(
                new SwarmTask
                {
                    Id = id,
                    NodeId = node,
                    DesiredState = TaskState.Running,
                    Status = new TaskStatus { State = TaskState.Running },
                    Networks = [new NetworkAttachment { NetworkId = "net", Addresses = [$"10.1.0.{id[1..]}/24"] }],
                }
            );
        }

        Assert.True(_store.CommitAsync(transaction, None).Result.IsCommitted);
        using var tables = new NetworkTables(_store);
        var table = tables.Take().ByNetwork["net"];
        _states["n1"] = _states["n2"] = new NetworkState { NetworkId = "net", Table = table };
        _states["n3"] = new NetworkState { NetworkId = "net" };
    }

    [Fact]
    public async Task Nodes_in_line_with_the_store_have_no_differences() =>
        Assert.Equal([("n1", 0), ("n2", 0)], (await RunAsync("front")).Select(one => (one.NodeId, one.Differences.Length)));

    [Fact]
    public async Task Differences_are_listed()
    {
        var table = _states["n1"].Table!;
        _states["n1"] = new NetworkState
        {
            Table = table with
            {
                Endpoints = table.Endpoints.Remove("t2").SetItem("t1", table.Endpoints["t1"] with { IsServing = false }),
                Peers = table.Peers.SetItem("n9", new NetworkPeer()),
            },
            Differences = ["no forwarding entry for 02:42:0a:01:00:02"],
        };
        _states["n3"] = new NetworkState { Table = table };
        _states.Remove("n2");
        Assert.Equal(
            [
                "n1: endpoint t2 is missing; endpoint t1 differs; peer n9 should not exist; no forwarding entry for 02:42:0a:01:00:02",
                "n2: no response: no such host",
                "n3: the node still takes part in the network",
            ],
            (await RunAsync("net")).Select(one => $"{one.NodeId}: {string.Join("; ", one.Differences)}")
        );
    }

    [Fact]
    public async Task Unknown_network_is_not_found() =>
        Assert.Equal(404, (await Assert.ThrowsAsync<ControlException>(() => RunAsync("other"))).Status);

    public Task<FindImageResponse> FindImageAsync(
        string address,
        string nodeId,
        FindImageRequest request,
        CancellationToken cancellation
    ) => throw new NotSupportedException();

    public Task<PruneNodeResponse> PruneAsync(string address, string nodeId, PruneNodeRequest request, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public Task<NodeLoad> LoadAsync(string address, string nodeId, NodeLoadRequest request, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public async IAsyncEnumerable<NetworkState> NetworksAsync(
        string address,
        string nodeId,
        NetworkStateRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        await Task.Yield();
        yield return _states.GetValueOrDefault(nodeId) ?? throw new RpcFault(RpcStatus.Unavailable, "no such host");
    }

    public IAsyncEnumerable<LogBatch> LogsAsync(string address, string nodeId, TaskLogRequest request, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public IAsyncEnumerable<ExecOutput> ExecAsync(
        string address,
        string nodeId,
        IAsyncEnumerable<ExecInput> input,
        CancellationToken cancellation
    ) => throw new NotSupportedException();

    IAsyncEnumerable<ArchiveOutput> INodeWorkClient.ArchiveAsync(
        string address,
        string nodeId,
        IAsyncEnumerable<ArchiveInput> input,
        CancellationToken cancellation
    ) => throw new RpcFault(RpcStatus.FailedPrecondition, "this fake does not copy the files of tasks");

    Task<CheckupResponse> INodeWorkClient.CheckupAsync(
        string address,
        string nodeId,
        CheckupRequest request,
        CancellationToken cancellation
    ) => throw new RpcFault(RpcStatus.FailedPrecondition, "this fake cannot ask nodes to check their machines");

    Task<EncryptionTrialResponse> INodeWorkClient.TryEncryptionAsync(
        string address,
        string nodeId,
        EncryptionTrialRequest request,
        CancellationToken cancellation
    ) => throw new RpcFault(RpcStatus.FailedPrecondition, "this fake cannot ask nodes to try encryption");

    Task<bool> INodeWorkClient.IsLockedAsync(string address, string nodeId, CancellationToken cancellation) => Task.FromResult(false);

    Task<AuditResponse> INodeWorkClient.AuditAsync(string address, string nodeId, AuditQuery query, CancellationToken cancellation) =>
        throw new RpcFault(RpcStatus.FailedPrecondition, "this fake cannot read the audit trails of nodes");

    Task<FloatingResponse> INodeWorkClient.FloatingAsync(
        string address,
        string nodeId,
        FloatingRequest request,
        CancellationToken cancellation
    ) => throw new RpcFault(RpcStatus.FailedPrecondition, "this fake cannot ask nodes about floating addresses");

    Task<MountSources> INodeWorkClient.PathsAsync(
        string address,
        string nodeId,
        MountSourcesRequest request,
        CancellationToken cancellation
    ) => throw new RpcFault(RpcStatus.Unavailable, "this fake does not ask for paths");

    private Task<IReadOnlyList<NodeNetworkCheck>> RunAsync(string network) => new NetworkCheck(_store, this).RunAsync(network, None);
}
