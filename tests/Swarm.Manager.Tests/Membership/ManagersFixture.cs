using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Membership;
using Swarm.Model;
using Swarm.Rpc.Clients;
using Swarm.Security;
using Swarm.Store;
using Swarm.Testing;

namespace Swarm.Manager.Tests.Membership;

/// <summary>A leader with the id "self", its store, and the members of its Raft group.</summary>
internal sealed class ManagersFixture : IAsyncDisposable
{
    private readonly string _path = Directory.CreateTempSubdirectory("swarm-members-").FullName;
    private readonly CancellationTokenSource _stop = new(TimeSpan.FromSeconds(60));
    private readonly List<Task> _loops = [];

    internal ManagersFixture(params string[] managers)
    {
        Store = new MemoryStore(Time);
        Consensus = new FakeConsensus(managers);
        Book = new PeerAddressBook(new NodeDirectory(_path));
        Service = new MembershipService(Store, Consensus, Queue, Book, Time, NullLogger<MembershipService>.Instance);
        Reconciler = new RoleReconciler(Store, Consensus, Queue, Time, NullLogger<RoleReconciler>.Instance);
        var transaction = new StoreTransaction().Create(new Cluster { Id = "c1" });
        foreach (var id in managers)
        {
            transaction.Create(Manager(id));
        }

        Assert.True(Store.CommitAsync(transaction, default).Result.IsCommitted);
    }

    internal FakeTimeProvider Time { get; } = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));

    internal MemoryStore Store { get; }

    internal FakeConsensus Consensus { get; }

    internal PeerAddressBook Book { get; }

    internal MembershipQueue Queue { get; } = new();

    internal MembershipService Service { get; }

    internal RoleReconciler Reconciler { get; }

    internal CancellationToken Token => _stop.Token;

    internal static Node Manager(string id) =>
        new()
        {
            Id = id,
            Description = Descriptions.Current(id),
            Role = NodeRole.Manager,
            Spec = new NodeSpec { Role = NodeRole.Manager },
            Manager = new ManagerStatus { Address = id + ".example:2377" },
        };

    internal static Node Worker(string id) => new() { Id = id, Description = Descriptions.Current(id) };

    internal Node Node(string id) => Store.View.Nodes.Find(id)!;

    internal void Start(Func<CancellationToken, Task> loop) => _loops.Add(loop(_stop.Token));

    internal async Task CommitAsync(StoreTransaction transaction) => Assert.True((await Store.CommitAsync(transaction, Token)).IsCommitted);

    internal Task SetDesiredRoleAsync(string id, NodeRole role) =>
        CommitAsync(new StoreTransaction().Update(Node(id) with { Spec = Node(id).Spec with { Role = role } }));

    /// <summary>Advances the time until the condition holds.</summary>
    internal async Task UntilAsync(Func<bool> condition, string what)
    {
        while (!condition())
        {
            Assert.False(Token.IsCancellationRequested, "condition not met within 60 s: " + what);
            Assert.DoesNotContain(_loops, loop => loop.IsFaulted);
            Time.Advance(TimeSpan.FromMilliseconds(100));
            // The managers run on other threads. If virtual time passed faster, their timeouts would expire before they
            // run.
            await Task.Delay(TimeSpan.FromMilliseconds(1));
        }
    }

    /// <summary>Lets the reconciler run a few passes, so that a test can assert that it changed nothing.</summary>
    internal async Task RunPassesAsync()
    {
        for (var pass = 0; pass < 5; pass++)
        {
            Time.Advance(TimeSpan.FromSeconds(2));
            // The queue is processed in order, so everything queued before this is done.
            await Assert.ThrowsAsync<Rpc.RpcFault>(() =>
                Service.LeaveManagerAsync(new NodeIdentity("unknown", NodeRole.Manager, "c1"), new(), Token)
            );
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        foreach (var loop in _loops)
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => loop);
        }

        _stop.Dispose();
        Directory.Delete(_path, recursive: true);
    }
}
