using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using Swarm.Api.Daemon;
using Swarm.Api.Hosting;
using Swarm.Api.Membership;
using Swarm.Engine.Runtime;
using Swarm.Images;
using Swarm.Manager.Control;
using Swarm.Manager.Features.Updates;
using Swarm.Manager.Forecasts;
using Swarm.Manager.Membership.Certificates;
using Swarm.Manager.Operations.Logs;
using Swarm.Model;
using Swarm.Security.Certificates;
using Swarm.Store;

namespace Swarm.Api.Tests;

/// <summary>
/// Serves the cluster's part of the API with an in-memory store. The test controls the state of the node.
/// </summary>
public sealed class ClusterHost : IAsyncDisposable
{
    private readonly FakeSystem _system;

    private ClusterHost(TestHost http, FakeNode node, MemoryStore store, FakeSystem system)
    {
        _system = system;
        Http = http;
        Node = node;
        Store = store;
    }

    public TestHost Http { get; }

    public FakeNode Node { get; }

    public MemoryStore Store { get; }

    /// <summary>Number of calls to <see cref="ISystemInfo.Prepare"/>.</summary>
    public int Preparations => _system.Preparations;

    /// <summary>Starts a manager of a cluster with a single node.</summary>
    public static async Task<ClusterHost> StartManagerAsync()
    {
        var host = await StartAsync();
        await host.Node.InitAsync(null!, CancellationToken.None);
        return host;
    }

    /// <summary>Starts a node that is not in a cluster.</summary>
    public static async Task<ClusterHost> StartAsync()
    {
        var store = new MemoryStore(TimeProvider.System);
        var node = new FakeNode(store);
        var access = AccessOf(node);
        var facts = new DaemonFacts
        {
            Host = new HostFacts
            {
                Hostname = "n1",
                Architecture = "amd64",
                Machine = "x86_64",
                Cpus = 2,
                MemoryBytes = 1 << 30,
                KernelVersion = "6.1",
                OperatingSystem = "Test",
            },
            EngineId = "engine-1",
            EngineVersion = "0.1.0",
            DataRoot = "/var/lib/swarm",
        };
        var system = new FakeSystem();
        var api = new ClusterApi(node, access, facts, system, new FakeNetworks(), TimeProvider.System);
        return new ClusterHost(await TestHost.StartAsync(api.Map), node, store, system);
    }

    internal static ManagerAccess AccessOf(FakeNode node) =>
        new(
            node,
            new IdSource(new Random(1)),
            TimeProvider.System,
            _ => $"SWMTKN-1-{Guid.NewGuid():N}",
            new RootRotationPolicy(null, TimeProvider.System)
        );

    public async Task<JsonElement> GetAsync(string path)
    {
        var (status, body) = await Http.SendAsync(HttpMethod.Get, path);
        Assert.True(status == HttpStatusCode.OK, $"{path}: {status} {body}");
        return JsonDocument.Parse(body).RootElement;
    }

    public async Task<JsonElement> PostAsync(string path, string body, HttpStatusCode expected = HttpStatusCode.OK)
    {
        var (status, answer) = await Http.SendAsync(HttpMethod.Post, path, body);
        Assert.True(status == expected, $"{path}: {status} {answer}");
        return answer.Length == 0 ? default : JsonDocument.Parse(answer).RootElement;
    }

    /// <summary>Sends a request that must fail, and returns its status and message.</summary>
    public async Task<(int Status, string Message)> ErrorAsync(
        HttpMethod method,
        string path,
        string? body = null,
        string? contentType = "application/json"
    )
    {
        var (status, answer) = await Http.SendAsync(method, path, body, contentType);
        Assert.True((int)status >= 400, $"{path}: {status} {answer}");
        return ((int)status, JsonDocument.Parse(answer).RootElement.GetProperty("message").GetString()!);
    }

    public async Task CommitAsync(Func<StoreTransaction, StoreTransaction> fill)
    {
        var result = await Store.CommitAsync(fill(new StoreTransaction()), CancellationToken.None);
        Assert.True(result.IsCommitted, result.ToString());
    }

    public ValueTask DisposeAsync() => Http.DisposeAsync();

    private sealed class FakeSystem : ISystemInfo
    {
        public int Preparations { get; private set; }

        public ContainerCounts Containers => new(1, 2, 3);

        public int Images => 4;

        public void Prepare() => Preparations++;

        int ISystemInfo.EventListeners => 0;

        Task<RuntimeVersion> ISystemInfo.RuntimeVersionAsync(CancellationToken cancellation) => Task.FromResult(new RuntimeVersion("", ""));

        ConfiguredFacts ISystemInfo.Configured => new();
    }
}

public sealed class FakeNode(MemoryStore store) : INodeLifecycle
{
    public const string NodeId = "nodeid0000000000000000001";

    private static readonly NodeSwarmState Inactive = new(LocalNodeState.Inactive, "", "", "", false, "", []);

    public NodeSwarmState State { get; set; } = Inactive;

    /// <summary>The node is no manager while its store meets this condition.</summary>
    public Func<StoreView, bool> IsDemoted { get; set; } = _ => false;

    public IObjectStore? Store =>
        State is { LocalState: LocalNodeState.Active, ControlAvailable: true } && !IsDemoted(store.View) ? store : null;

    public NodeTaskAccess? Tasks { get; set; }

    public ImageFollower? Follower { get; set; }

    public Swarm.Store.Inspection.ReplicaInspection? Inspection => null;

    public SwarmInit? Init { get; private set; }

    public SwarmJoin? Join { get; private set; }

    public async Task<string> InitAsync(SwarmInit request, CancellationToken cancellation)
    {
        if (State.LocalState != LocalNodeState.Inactive)
        {
            throw new EngineException(
                503,
                "This node is already part of a swarm. Use \"docker swarm leave\" to leave this swarm and join another one."
            );
        }

        Init = request;
        var node = new Node
        {
            Id = NodeId,
            Role = NodeRole.Manager,
            Spec = new NodeSpec { Role = NodeRole.Manager },
            Description = new NodeDescription
            {
                Hostname = "n1",
                EngineVersion = "0.1.0",
                Platform = new Platform { Architecture = "x86_64", Os = "linux" },
            },
            Status = new NodeStatus { State = NodeState.Ready, Address = "10.0.0.1" },
            Manager = new ManagerStatus { Address = "10.0.0.1:2377" },
        };
        using var root = RootCertificate.Create(TimeProvider.System);
        var cluster = new Cluster
        {
            Id = "cluster000000000000000001",
            NetworksCreated = 1,
            RootCa = new RootCa
            {
                Certificate = root.Pem,
                Key = root.ExportKeyPem(),
                Digest = root.Digest,
                WorkerJoinToken = "SWMTKN-1-w",
                ManagerJoinToken = "SWMTKN-1-m",
            },
        };
        var result = await store.CommitAsync(new StoreTransaction().Create(node).Create(cluster), cancellation);
        Assert.True(result.IsCommitted);
        State = new NodeSwarmState(LocalNodeState.Active, NodeId, cluster.Id, "10.0.0.1", true, "", [(NodeId, "10.0.0.1:2377")]);
        return NodeId;
    }

    public Task JoinAsync(SwarmJoin request, CancellationToken cancellation)
    {
        Join = request;
        State = new NodeSwarmState(LocalNodeState.Active, NodeId, "", "10.0.0.2", false, "", [("other", "10.0.0.1:2377")]);
        return Task.CompletedTask;
    }

    public List<string> Transfers { get; } = [];

    public Task<string> TransferLeadershipAsync(string successor, CancellationToken cancellation)
    {
        Transfers.Add(successor);
        return Task.FromResult(NodeId);
    }

    public Task MeetAsync(string address, CancellationToken cancellation) => Task.CompletedTask;

    public List<string> UnlockKeys { get; } = [];

    public Task UnlockAsync(string key, CancellationToken cancellation)
    {
        UnlockKeys.Add(key);
        return Task.CompletedTask;
    }

    public Task LeaveAsync(bool force, CancellationToken cancellation)
    {
        State = Inactive;
        return Task.CompletedTask;
    }

    ServedPort? INodeLifecycle.RegistryPort => null;

    PlanQueue? INodeLifecycle.Plans { get; } = new();

    ServedPort? INodeLifecycle.UiPort => null;

    Task<Swarm.Api.Wire.RecoveryReport> INodeLifecycle.InquireAsync(CancellationToken cancellation) => throw new NotSupportedException();

    Task<IReadOnlyList<string>> INodeLifecycle.PrepareLeaveAsync(bool force, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<string>>([]);
}
