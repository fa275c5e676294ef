using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests;

public sealed class ControlLoopRunnerTests
{
    [Theory]
    [InlineData(10, 30)]
    [InlineData(5000, 100)]
    public async Task Loop_that_worked_in_vain_rests_before_it_sees_the_next_commit(int workMilliseconds, int restMilliseconds)
    {
        var time = new FakeTimeProvider();
        var store = new MemoryStore(time);
        var loop = new IdleLoop(() =>
        {
            time.Advance(TimeSpan.FromMilliseconds(workMilliseconds));
            Assert.True(store.CommitAsync(new StoreTransaction().Create(new Node { Id = "n1" }), default).IsCompletedSuccessfully);
        });
        var supervisor = new LoopSupervisor(new ConditionBoard(time), time, NullLogger.Instance);
        using var stop = new CancellationTokenSource();
        var running = new ControlLoopRunner(store, supervisor, time, NullLogger.Instance).RunAsync(loop, stop.Token);

        time.Advance(TimeSpan.FromMilliseconds(restMilliseconds - 1));
        Assert.False(loop.Observed.Task.IsCompleted);
        time.Advance(TimeSpan.FromMilliseconds(1));
        await loop.Observed.Task.WaitAsync(TimeSpan.FromMinutes(1));
        await stop.CancelAsync();
        await running;
    }

    [Fact]
    public async Task Change_that_is_too_large_is_reported_and_holds_up_no_other()
    {
        var time = new FakeTimeProvider();
        var (store, board, loop) = (new MemoryStore(time), new ConditionBoard(time), new CreatingLoop());
        var supervisor = new LoopSupervisor(board, time, NullLogger.Instance);
        using var stop = new CancellationTokenSource();
        var running = new ControlLoopRunner(store, supervisor, time, NullLogger.Instance).RunAsync(loop, stop.Token);

        await loop.HasLast.Task.WaitAsync(TimeSpan.FromSeconds(30));
        time.Advance(ConditionBoard.Delay);

        Assert.Equal(["first", "last"], store.View.Nodes.Select(node => node.Id).Order());
        Assert.Contains("the loop \"creator\" cannot change huge", Assert.Single(board.Current).Message, StringComparison.Ordinal);
        await stop.CancelAsync();
        await running;
    }

    [Fact]
    public void First_group_of_changes_stays_whole_in_the_smallest_batch()
    {
        var batch = new ChangeBatch(limit: 1);

        Assert.True(batch.HasRoom(2) && batch.Create(new Node { Id = "a" }) && batch.Create(new Node { Id = "b" }));
        Assert.False(batch.Create(new Node { Id = "c" }));
    }

    /// <summary>Creates three records, of which the second does not fit into a transaction.</summary>
    private sealed class CreatingLoop : ControlLoop
    {
        internal TaskCompletionSource HasLast { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal override string Name => "creator";

        protected override void Begin(StoreView view) => Mark(["first", "huge", "last"]);

        internal override void Observe(StoreCommit commit) => Mark("last");

        protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
        {
            if (view.Nodes.Find(key) is null)
            {
                batch.Create(
                    new Node
                    {
                        Id = key,
                        Description = new() { Hostname = key == "huge" ? new string('h', 2 << 20) : key },
                    }
                );
            }
            else if (key == "last")
            {
                HasLast.TrySetResult();
            }
        }
    }

    /// <summary>Works once, and changes nothing.</summary>
    private sealed class IdleLoop(Action work) : ControlLoop
    {
        internal TaskCompletionSource Observed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal override string Name => "idle";

        protected override void Begin(StoreView view) => Mark("once");

        internal override void Observe(StoreCommit commit) => Observed.TrySetResult();

        protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now) => work();
    }
}
