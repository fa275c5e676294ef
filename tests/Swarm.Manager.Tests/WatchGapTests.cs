using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Manager.Dispatch;
using Swarm.Manager.Loops;
using Swarm.Manager.Membership;
using Swarm.Manager.Operations.Monitoring;
using Swarm.Manager.Tests.Membership;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests;

/// <summary>What the readers of the store do about commits that they have missed.</summary>
public sealed class WatchGapTests : IAsyncLifetime
{
    private readonly ManagersFixture _managers = new("self", "m2", "m3");
    private readonly SkippingStore _store;

    public WatchGapTests() => _store = new SkippingStore(_managers.Store);

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _managers.DisposeAsync();

    [Fact]
    public async Task Address_book_learns_of_moved_removed_and_new_managers()
    {
        _managers.Start(new ManagerAddressSync(_store, _managers.Book).RunAsync);
        var moved = _managers.Node("m2") with { Manager = new ManagerStatus { Address = "new:1" } };

        _store.CommitInGap(new StoreTransaction().Update(moved).Delete(_managers.Node("m3")).Create(ManagersFixture.Manager("m4")));

        await _managers.UntilAsync(() => _managers.Book.Find("m4") is not null, "m4 is known");
        Assert.Equal("new:1", _managers.Book.Find("m2"));
        Assert.Null(_managers.Book.Find("m3"));
    }

    [Fact]
    public async Task Container_gets_its_attachment()
    {
        var network = new Network
        {
            Id = "net",
            Annotations = new() { Name = "front" },
            Attachable = true,
        };
        await _managers.CommitAsync(new StoreTransaction().Create(network));
        var attachments = new ContainerAttachments(_store, new Random(1), _managers.Time, NullLogger.Instance);
        var attaching = attachments.AttachAsync("m2", new() { Network = "front", ContainerId = "c1" }, _managers.Token);
        var task = _store.View.Tasks.Single() with
        {
            Status = new() { State = TaskState.Running },
            Networks = [new() { NetworkId = "net" }],
        };

        _store.CommitInGap(new StoreTransaction().Update(task));

        Assert.Equal(task.Id, (await attaching).TaskId);
    }

    [Fact]
    public async Task Restart_is_counted()
    {
        var statistics = new TaskStatistics();
        _managers.Start(token => statistics.RunAsync(_store, token));
        var task = new SwarmTask
        {
            Id = "t1",
            ServiceId = "web",
            Restarts = 1,
        };

        _store.CommitInGap(new StoreTransaction().Create(new Service { Id = "web" }).Create(task));

        await _managers.UntilAsync(() => statistics.RestartsOf("web") == 1, "the restart is counted");
    }

    [Fact]
    public async Task Wait_for_a_condition_ends_at_its_limit()
    {
        var waiting = _store.WaitUntilAsync(_ => false, TimeSpan.FromHours(1), _managers.Time, _managers.Token);

        await PassAnHourWithAGapAsync();

        Assert.False(await waiting);
    }

    [Fact]
    public async Task Control_loop_keeps_its_deadline()
    {
        var (loop, time) = (new HourlyLoop(), _managers.Time);
        var supervisor = new LoopSupervisor(new ConditionBoard(time), time, NullLogger.Instance);
        using var stop = new CancellationTokenSource();
        var running = new ControlLoopRunner(_store, supervisor, time, NullLogger.Instance).RunAsync(loop, stop.Token);

        await PassAnHourWithAGapAsync();
        await _managers.CommitAsync(new StoreTransaction().Update(_managers.Node("m2")));

        await _managers.UntilAsync(() => loop.Decided.Task.IsCompleted, "the loop has decided");
        Assert.InRange((await loop.Decided.Task - time.Start).TotalMinutes, 60, 100);
        await stop.CancelAsync();
        await running;
    }

    private async Task PassAnHourWithAGapAsync()
    {
        _managers.Time.Advance(TimeSpan.FromMinutes(50));
        _store.CommitInGap(new StoreTransaction().Update(_managers.Node("m2")));
        await _managers.UntilAsync(() => _store.IsWatched, "the reader has continued");
        _managers.Time.Advance(TimeSpan.FromMinutes(10));
    }

    private sealed class HourlyLoop : ControlLoop
    {
        internal TaskCompletionSource<DateTimeOffset> Decided { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal override string Name => "hourly";

        protected override void Begin(StoreView view) => MarkIn(Name, TimeSpan.FromHours(1));

        internal override void Observe(StoreCommit commit) { }

        protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now) => Decided.TrySetResult(now);
    }
}
