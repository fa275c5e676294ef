using Microsoft.Extensions.Time.Testing;
using Swarm.Model;

namespace Swarm.Store.Tests;

public sealed class WatchTests
{
    private readonly MemoryStore _store = new(new FakeTimeProvider());

    [Fact]
    public async Task A_watch_delivers_every_commit_after_its_start_once_and_in_order()
    {
        await CreateAsync("before");
        using var watch = _store.Watch();
        Assert.NotNull(watch.Start.Nodes.Find("before"));
        for (var i = 0; i < 100; i++)
        {
            await CreateAsync($"n{i:D2}");
        }

        for (var i = 0; i < 100; i++)
        {
            var commit = Assert.IsType<StoreCommit>(watch.TryRead());
            var change = Assert.Single(commit.Changes);
            Assert.Equal((ChangeKind.Create, $"n{i:D2}"), (change.Kind, change.Object.Id));
            Assert.NotNull(commit.View.Nodes.Find($"n{i:D2}"));
        }

        Assert.Null(watch.TryRead());
    }

    [Fact]
    public async Task A_change_contains_the_old_and_the_new_record()
    {
        await CreateAsync("n1");
        using var watch = _store.Watch();
        var read = _store.View.Nodes.Find("n1")!;
        await _store.CommitAsync(new StoreTransaction().Update(read), CancellationToken.None);
        await _store.CommitAsync(new StoreTransaction().Delete(_store.View.Nodes.Find("n1")!), CancellationToken.None);
        var update = Assert.IsType<StoreCommit>(watch.TryRead());
        Assert.Same(read, update.Changes[0].Old);
        Assert.NotNull(update.Changes[0].New);
        var delete = Assert.IsType<StoreCommit>(watch.TryRead());
        Assert.Null(delete.Changes[0].New);
    }

    [Fact]
    public void The_transactions_of_one_entry_become_visible_together_and_are_delivered_one_by_one()
    {
        var tables = new ObjectTables(TimeProvider.System);
        using var watch = tables.Watch();
        var results = tables.Apply(7, DateTimeOffset.UnixEpoch, [Creating("n1"), Creating("n1"), Creating("n2")]);
        Assert.Equal([CommitStatus.Committed, CommitStatus.Exists, CommitStatus.Committed], results.Select(result => result.Status));
        Assert.Equal((7, 2), (tables.View.Index, tables.View.Nodes.Count));
        var first = Assert.IsType<StoreCommit>(watch.TryRead());
        Assert.Equal((7, 1), (first.View.Index, first.View.Nodes.Count));
        var second = Assert.IsType<StoreCommit>(watch.TryRead());
        Assert.Same(tables.View, second.View);
        Assert.Null(watch.TryRead());
        tables.Apply(8, DateTimeOffset.UnixEpoch, [Creating("n2")]);
        Assert.Equal(8, tables.View.Index);
        Assert.Null(watch.TryRead());

        static LogTransaction Creating(string id) => new() { Changes = [.. new StoreTransaction().Create(new Node { Id = id }).Changes] };
    }

    [Fact]
    public async Task A_failed_transaction_is_not_delivered()
    {
        await CreateAsync("n1");
        using var watch = _store.Watch();
        Assert.Equal(
            CommitStatus.Exists,
            (await _store.CommitAsync(new StoreTransaction().Create(new Node { Id = "n1" }), CancellationToken.None)).Status
        );
        Assert.Null(watch.TryRead());
    }

    [Fact]
    public async Task A_reader_that_falls_behind_gets_an_exception_and_must_start_over()
    {
        using var watch = _store.Watch();
        for (var i = 0; i <= Thresholds.Current.WatchQueue; i++)
        {
            await CreateAsync($"n{i}");
        }

        var read = 0;
        while (watch.TryRead() is not null)
        {
            read++;
        }

        Assert.Equal(Thresholds.Current.WatchQueue, read);
        Assert.True(watch.IsAtGap);
    }

    [Fact]
    public async Task A_disposed_watch_receives_no_further_commits()
    {
        var watch = _store.Watch();
        watch.Dispose();
        await CreateAsync("n1");
        Assert.Null(watch.TryRead());
    }

    [Fact]
    public async Task A_flood_of_commits_is_readable_at_once_and_wakes_a_reader_once_in_an_interval()
    {
        var time = new FakeTimeProvider(DateTimeOffset.MinValue);
        var tables = new ObjectTables(time, new WakePace(time));
        using var watch = tables.Watch();
        for (var i = 0; i < WakePace.Burst; i++)
        {
            await WaitForCommitAsync();
            Assert.NotNull(watch.TryRead());
        }

        var late = WaitForCommitAsync();
        Commit();
        Assert.NotNull(watch.TryRead());
        Assert.False(late.IsCompleted);
        time.Advance(WakePace.Interval);
        await late;
        Assert.NotNull(watch.TryRead());

        time.Advance(WakePace.Interval);
        await WaitForCommitAsync();

        Task WaitForCommitAsync()
        {
            var waiting = watch.WaitAsync(TestContext.Current.CancellationToken).AsTask();
            Commit();
            return waiting.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        }

        void Commit()
        {
            var index = tables.View.Index + 1;
            tables.Apply(index, time.GetUtcNow(), new StoreTransaction().Create(new Node { Id = $"n{index}" }).Changes);
        }
    }

    [Fact]
    public void Commits_at_the_pace_never_wait_and_a_flood_waits_one_interval_at_a_time()
    {
        var time = new FakeTimeProvider(DateTimeOffset.MinValue);
        var pace = new WakePace(time);
        for (var i = 0; i < 10 * WakePace.Burst; i++)
        {
            Assert.Equal(TimeSpan.Zero, pace.Next());
            time.Advance(WakePace.Interval);
        }

        Assert.All(Enumerable.Range(0, WakePace.Burst), _ => Assert.Equal(TimeSpan.Zero, pace.Next()));
        for (var i = 0; i < 10 * WakePace.Burst; i++)
        {
            Assert.Equal(WakePace.Interval, pace.Next());
            time.Advance(WakePace.Interval);
        }
    }

    [Fact]
    public async Task Disposing_a_watch_ends_the_wait_of_its_reader()
    {
        var watch = _store.Watch();
        var waiting = watch.WaitAsync(TestContext.Current.CancellationToken).AsTask();
        watch.Dispose();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting);
    }

    private Task CreateAsync(string id) => _store.CommitAsync(new StoreTransaction().Create(new Node { Id = id }), CancellationToken.None);
}
