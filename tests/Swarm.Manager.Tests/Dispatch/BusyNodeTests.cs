using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Dispatch;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Dispatch;

/// <summary>Three nodes send a heartbeat each second, until node "a" falls silent.</summary>
public sealed class BusyNodeTests : IAsyncLifetime
{
    private static readonly string[] Nodes = ["a", "b", "c"];
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);

    private readonly FakeTimeProvider _time = new();
    private readonly MemoryStore _store;
    private readonly SessionTable _sessions;
    private readonly LivenessLoop _loop;
    private TimeSpan _elapsed;

    public BusyNodeTests()
    {
        _store = new MemoryStore(_time);
        _sessions = new SessionTable(_time);
        _loop = new LivenessLoop(_sessions, _time);
    }

    public async ValueTask InitializeAsync()
    {
        var transaction = new StoreTransaction();
        foreach (var id in Nodes)
        {
            transaction.Create(
                new Node
                {
                    Id = id,
                    Status = new NodeStatus { State = NodeState.Ready },
                }
            );
            _sessions.Open(id, id).Period = Period;
        }

        await _store.CommitAsync(transaction, CancellationToken.None);
        _loop.Reset(_store.View, TimeSpan.Zero);
        await DecideAsync();
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Theory]
    [InlineData("", 3)]
    [InlineData("b", 3)]
    [InlineData("a", 6)]
    [InlineData("bc", 6)]
    public async Task Grace_period_grows_if_the_node_or_several_others_were_a_second_late(string late, double seconds)
    {
        await PassAsync(2, silent: late);
        Beat(silent: "");
        Assert.Equal(seconds, await SecondsUntilDownAsync());
    }

    [Fact]
    public async Task Delays_are_forgotten_after_ten_seconds()
    {
        await PassAsync(2, silent: "abc");
        await PassAsync(8, silent: "");
        Assert.Equal(3, await SecondsUntilDownAsync());
    }

    [Fact]
    public async Task Leader_that_stood_still_waits_for_the_heartbeats_that_it_missed()
    {
        Advance(TimeSpan.FromSeconds(20));
        await DecideAsync();
        Assert.All(_store.View.Nodes, node => Assert.Equal(NodeState.Suspect, node.Status.State));
        Assert.InRange(await SecondsUntilDownAsync(), 10, 11);
    }

    [Fact]
    public async Task Nodes_that_register_again_just_in_time_extend_the_grace_period_of_the_rest()
    {
        await PassAsync(2.75, silent: "abc");
        foreach (var id in Nodes.Skip(1))
        {
            _loop.NoteReturn(_store.View, id);
            _sessions.Open(id, id).Period = Period;
        }

        Assert.Equal(5 - 2.75, await SecondsUntilDownAsync());
    }

    private async Task<double> SecondsUntilDownAsync()
    {
        var start = _elapsed;
        while (_store.View.Nodes.Find("a")!.Status.State != NodeState.Down && _elapsed - start < TimeSpan.FromMinutes(1))
        {
            await PassAsync(Tick.TotalSeconds, silent: "a");
        }

        return (_elapsed - start).TotalSeconds;
    }

    private async Task PassAsync(double seconds, string silent)
    {
        for (var end = _elapsed + TimeSpan.FromSeconds(seconds); _elapsed < end; )
        {
            Advance(Tick);
            Beat(silent);
            await DecideAsync();
        }
    }

    private void Beat(string silent)
    {
        foreach (var id in Nodes.Where(id => !silent.Contains(id, StringComparison.Ordinal)))
        {
            _sessions.Touch(id, id);
        }
    }

    private void Advance(TimeSpan time)
    {
        _time.Advance(time);
        _elapsed += time;
    }

    private async Task DecideAsync()
    {
        var batch = new ChangeBatch(StoreTransaction.MaxChanges);
        _loop.Decide(_store.View, batch, _time.GetUtcNow(), _elapsed);
        if (!batch.IsEmpty)
        {
            Assert.True((await _store.CommitAsync(batch.Transaction, CancellationToken.None)).IsCommitted);
        }
    }
}
