using Swarm.Manager.Membership.Certificates;
using Swarm.Model;
using Swarm.Rpc.Clients;
using Swarm.Security;
using Swarm.Store;
using Swarm.Store.Consensus.Raft;
using Swarm.Testing;

namespace Swarm.Manager.Tests.Membership;

/// <summary>
/// Three managers that use Raft over mutual TLS. They join with tokens, and their roles change in operation.
/// </summary>
public sealed class ManagersOverTheWireTests : IAsyncLifetime
{
    private readonly string _path = Directory.CreateTempSubdirectory("swarm-wire-").FullName;
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromSeconds(60));
    private readonly List<WireManager> _managers = [];

    public async ValueTask InitializeAsync()
    {
        var options = new FoundingOptions("", new ClusterSpec(), NodeAvailability.Active, [], 24, 4789);
        var founded = ClusterFounding.Found(options, Folder(0), new Random(1), TimeProvider.System);
        var first = await WireManager.StartAsync(founded.Credentials, PathOf(0), RaftBootstrap.Found, [], _deadline.Token);
        _managers.Add(first);
        var node = founded.FirstManager with { Manager = new ManagerStatus { Address = first.Address } };
        Assert.True(
            (await first.Store.CommitAsync(new StoreTransaction().Create(founded.Cluster).Create(node), _deadline.Token)).IsCommitted
        );
        await JoinAsync(1);
        await JoinAsync(2);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var manager in _managers)
        {
            await manager.DisposeAsync();
        }

        _deadline.Dispose();
        Directory.Delete(_path, recursive: true);
    }

    [Fact]
    public async Task Demoted_leader_transfers_its_leadership_and_leaves_while_the_others_keep_working()
    {
        var leader = await LeaderOfThreeAsync();
        var others = _managers.FindAll(manager => manager != leader);
        await SetDesiredRoleAsync(leader.Id, NodeRole.Worker, by: others[0]);

        await WaitUntilAsync(others[0].Store, view => view.Nodes.Find(leader.Id)!.Role == NodeRole.Worker);
        await WaitUntilAsync(others[1].Store, view => view.Nodes.Find(leader.Id)!.Manager is null);
        var next = others.Single(manager => manager.Store.Leadership.IsLeader);
        Assert.Equal(others.Select(manager => manager.Id).Order(), next.Store.Consensus.Members.Select(member => member.NodeId).Order());
        await SetDesiredRoleAsync(others[1].Id, NodeRole.Manager, by: others[0]); // this write was committed by the majority of two
    }

    [Fact]
    public async Task Stopped_manager_is_demoted_by_the_others()
    {
        var stopped = _managers[2];
        _managers.RemoveAt(2);
        await stopped.DisposeAsync();
        await SetDesiredRoleAsync(stopped.Id, NodeRole.Worker, by: _managers[1]);
        await WaitUntilAsync(_managers[0].Store, view => view.Nodes.Find(stopped.Id) is { Role: NodeRole.Worker, Manager: null });
    }

    /// <summary>The founder need not be the leader, because a busy machine can cause an election during the joins.</summary>
    private async Task<WireManager> LeaderOfThreeAsync()
    {
        while (true)
        {
            if (_managers.Find(manager => manager.Store.Leadership.IsLeader && manager.Store.Consensus.Members.Count == 3) is { } leader)
            {
                return leader;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(10), _deadline.Token);
        }
    }

    private async Task JoinAsync(int index)
    {
        var token = _managers[0].Store.View.Cluster!.RootCa.ManagerJoinToken;
        var joined = await new JoinClient(TimeProvider.System).JoinAsync(
            [_managers[0].Address],
            token,
            NodeAvailability.Active,
            Folder(index),
            _deadline.Token
        );
        var manager = await WireManager.StartAsync(
            joined.Credentials,
            PathOf(index),
            RaftBootstrap.Join,
            joined.Managers.Select(peer => (peer.NodeId, peer.Address)),
            _deadline.Token
        );
        _managers.Add(manager);

        // No agent runs here to register the node.
        var node = (await _managers[0].Store.ReadAsync(_deadline.Token)).Nodes.Find(joined.Credentials.Identity.NodeId)!;
        var registration = new StoreTransaction().Update(node with { Description = Descriptions.Current(node.Id) });
        Assert.True((await _managers[0].Store.CommitAsync(registration, _deadline.Token)).IsCommitted);
        await manager.JoinAsync(_deadline.Token);
    }

    private async Task SetDesiredRoleAsync(string id, NodeRole role, WireManager by)
    {
        while (true)
        {
            var node = (await by.Store.ReadAsync(_deadline.Token)).Nodes.Find(id)!;
            var commit = await by.Store.CommitAsync(
                new StoreTransaction().Update(node with { Spec = node.Spec with { Role = role } }),
                _deadline.Token
            );
            if (commit.IsCommitted)
            {
                return;
            }

            Assert.Equal(CommitStatus.Conflict, commit.Status);
        }
    }

    private async Task WaitUntilAsync(IObjectStore store, Func<StoreView, bool> condition)
    {
        using var watch = store.Watch();
        for (var view = watch.Start; !condition(view); view = (await watch.NextAsync(_deadline.Token)).View) { }
    }

    private string PathOf(int index) => Path.Combine(_path, "m" + index);

    private NodeDirectory Folder(int index) => new(PathOf(index));
}
