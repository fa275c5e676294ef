using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Allocation.Networks;
using Swarm.Manager.Operations.Backup;
using Swarm.Manager.Operations.Checkups;
using Swarm.Manager.Tests.Operations.Logs;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Store;
using Swarm.Testing;

namespace Swarm.Manager.Tests.Operations.Checkups;

public sealed class EncryptionTrialsTests
{
    private readonly MemoryStore _store = new(new FakeTimeProvider());
    private readonly ScriptedNodeWork _nodes = new();

    private Cluster Cluster => _store.View.Cluster!;

    [Theory]
    [InlineData("10.0.0.5", false)]
    [InlineData("172.31.255.1", false)]
    [InlineData("192.168.77.1", false)]
    [InlineData("100.101.102.103", false)]
    [InlineData("fd7a:115c::1", false)]
    [InlineData("172.32.0.1", true)]
    [InlineData("203.0.113.7", true)]
    [InlineData("2001:db8::7", true)]
    public async Task One_public_data_address_encrypts_the_cluster(string address, bool isEncrypted)
    {
        await StartAsync(NodeAt("b", address));

        Assert.Null(await TryAsync());

        Assert.Equal(isEncrypted, Cluster.EncryptsAll);
    }

    [Fact]
    public async Task Encryption_waits_for_the_last_node_and_says_for_what()
    {
        var node = NodeAt("b", "203.0.113.7");
        await StartAsync(node with { Description = Descriptions.Previous("b") });
        Assert.Equal("node b still has Swarm 1.4.0", await TryAsync());

        await ChangeAsync(stored => stored with { Description = node.Description, Status = node.Status with { State = NodeState.Down } });
        Assert.Equal("node b is not ready", await TryAsync());

        await ChangeAsync(stored => stored with { Status = node.Status });
        _nodes.TryEncryption = id => id == "b" ? throw new RpcFault(RpcStatus.FailedPrecondition, "no tun") : new();
        Assert.Equal("node b cannot encrypt: no tun", await TryAsync());

        await _store.CommitAsync(new StoreTransaction().Create(new SwarmTask { Id = "task" }), default);
        _nodes.TryEncryption = id => new() { Unheard = id == "b" ? ["a"] : [] };
        Assert.Equal("no datagram of a reaches node b", await TryAsync());
        Assert.False(Cluster.EncryptsAll);
    }

    [Fact]
    public async Task Encryption_outlasts_its_public_node_until_the_setting_ends_it()
    {
        await StartAsync(NodeAt("b", "203.0.113.7"));
        await TryAsync();
        Assert.True(Encryption.Set(Cluster, EncryptionPolicy.Auto, _store.View).EncryptsAll);
        Assert.False(Encryption.Set(Cluster, EncryptionPolicy.Off, _store.View).EncryptsAll);

        await _store.CommitAsync(new StoreTransaction().Delete(_store.View.Nodes.Find("b")!), default);

        Assert.EndsWith("is encrypted, because a node has had a public address", Encryption.Describe(Cluster, _store.View));
        Assert.False(Encryption.Set(Cluster, EncryptionPolicy.Auto, _store.View).EncryptsAll);
    }

    [Fact]
    public async Task Restore_keeps_the_encryption_of_the_present_cluster()
    {
        await StartAsync(NodeAt("b", "203.0.113.7"));
        await TryAsync();

        var restored = RestoredRecords.Settings(new Cluster { Encryption = EncryptionPolicy.Off }, Cluster);

        Assert.Equal((EncryptionPolicy.Auto, true), (restored.Encryption, restored.EncryptsAll));
        Assert.NotNull(RestoredRecords.Network(new Network(), _store.View).Keys);
    }

    private static Node NodeAt(string name, string address) =>
        new()
        {
            Id = name,
            Description = Descriptions.Current(name),
            Status = new()
            {
                State = NodeState.Ready,
                Address = "10.0.0.1",
                DataPathAddress = address,
            },
        };

    private async Task StartAsync(Node second) =>
        await _store.CommitAsync(new StoreTransaction().Create(new Cluster { Id = "c" }).Create(NodeAt("a", "")).Create(second), default);

    private async Task ChangeAsync(Func<Node, Node> change) =>
        await _store.CommitAsync(new StoreTransaction().Update(change(_store.View.Nodes.Find("b")!)), default);

    private async Task<string?> TryAsync()
    {
        var trials = new EncryptionTrials(_store, _nodes, new ConditionBoard(TimeProvider.System), TimeProvider.System);
        return (await trials.TryAsync(_store.View, default))?.Text;
    }
}
