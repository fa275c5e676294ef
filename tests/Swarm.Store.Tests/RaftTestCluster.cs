using Swarm.Store.Consensus.Raft;
using Swarm.Store.Replication;

namespace Swarm.Store.Tests;

internal sealed class RaftTestCluster : TestCluster
{
    private readonly string _root = Directory.CreateTempSubdirectory("swarm-store-").FullName;
    private readonly Dictionary<string, RaftNode> _nodes = [];
    private readonly Dictionary<string, TestDisk> _disks = [];
    private readonly Func<RaftOptions, RaftOptions> _configure;

    private RaftTestCluster(Func<RaftOptions, RaftOptions> configure) => _configure = configure;

    internal Network Network { get; } = new();

    /// <summary>Receives the logs of the nodes that start from now on.</summary>
    internal Microsoft.Extensions.Logging.ILoggerFactory? Loggers { get; set; }

    internal override IReadOnlyDictionary<string, ReplicatedStore> Up => _nodes.ToDictionary(node => node.Key, node => node.Value.Store);

    internal static async Task<RaftTestCluster> FoundAsync(string id, Func<RaftOptions, RaftOptions>? configure = null)
    {
        var cluster = new RaftTestCluster(configure ?? (options => options));
        await cluster.StartAsync(id, RaftBootstrap.Found);
        return cluster;
    }

    internal static async Task<RaftTestCluster> OfEmptyNodesAsync(params string[] ids)
    {
        var cluster = new RaftTestCluster(options => options);
        foreach (var id in ids)
        {
            await cluster.StartEmptyAsync(id);
        }

        return cluster;
    }

    /// <summary>Lets the founder lead throughout a test, also on a busy machine.</summary>
    internal static RaftOptions WithoutElections(RaftOptions options) =>
        options with
        {
            LowerElectionTimeout = TimeSpan.FromSeconds(30),
            UpperElectionTimeout = TimeSpan.FromSeconds(40),
            AppendTimeout = TimeSpan.FromSeconds(30),
        };

    internal string DirectoryOf(string id) => Path.Combine(_root, id);

    internal override Task StartEmptyAsync(string id) => StartAsync(id, RaftBootstrap.Join);

    internal override async Task StopAsync(string id)
    {
        Network.Detach(id);
        _nodes.Remove(id, out var node);
        await node!.DisposeAsync();
    }

    internal override Task RestartAsync(string id) => StartAsync(id, RaftBootstrap.Join);

    /// <summary>Returns the node's disk. Can be called before the node is started.</summary>
    internal TestDisk DiskOf(string id) => _disks.TryGetValue(id, out var disk) ? disk : _disks[id] = new TestDisk();

    internal RaftConsensus Raft(string id) => _nodes[id].Consensus;

    internal Task RecoverAsync(string id) => StartAsync(id, RaftBootstrap.Recover);

    internal override void Isolate(string id) => Network.Isolate(id, _nodes.Keys);

    internal override void Heal() => Network.Heal();

    protected override Task StepAsync() => Task.Delay(5);

    public override async ValueTask DisposeAsync()
    {
        Network.Heal();
        foreach (var id in _nodes.Keys.ToArray())
        {
            await StopAsync(id);
        }

        Directory.Delete(_root, recursive: true);
    }

    private async Task StartAsync(string id, RaftBootstrap bootstrap) =>
        _nodes[id] = await RaftNode.StartAsync(Network, id, DirectoryOf(id), bootstrap, _configure, DiskOf(id), Loggers);
}
