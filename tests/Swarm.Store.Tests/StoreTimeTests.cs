using Swarm.Model;
using Swarm.Store.Replication;

namespace Swarm.Store.Tests;

/// <summary>The store's time passes evenly, whatever the managers' clocks do (docs/architecture/store.md).</summary>
public sealed class StoreTimeTests : IAsyncLifetime
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private MemoryTestCluster _cluster = null!;
    private int _written;

    public async ValueTask InitializeAsync() => _cluster = await MemoryTestCluster.FoundAsync("a", snapshotEvery: 4);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(3)]
    [InlineData(-3)]
    public async Task A_jump_of_the_leaders_clock_changes_only_the_display_of_later_records(int hours)
    {
        var first = await WriteAsync();
        _cluster.ClockErrors["a"] = TimeSpan.FromHours(hours);
        var second = await WriteAsync();

        AssertFollows(first, second);
        Assert.Equal((first, second.AddHours(hours)), (_cluster["a"].View.TimeOfDay(first), Rounded(second)));

        DateTimeOffset Rounded(DateTimeOffset at) => at.AddMinutes(Math.Round((_cluster["a"].View.TimeOfDay(at) - at).TotalMinutes));
    }

    [Fact]
    public async Task A_new_leader_with_another_clock_continues_the_time_also_after_a_pause_between_entries()
    {
        _cluster.ClockErrors["b"] = _cluster.ClockErrors["c"] = TimeSpan.FromDays(-1);
        await _cluster.GrowAsync("b", "c");
        var first = await WriteAsync();
        await _cluster.Until(() => _cluster.Up.Values.All(store => store.View.Time == first));
        _cluster.Time.Advance(5 * Minute);
        await _cluster.StopAsync("a");

        AssertFollows(first + (5 * Minute), await WriteAsync());
    }

    [Fact]
    public async Task A_follower_that_has_just_started_knows_the_time_after_its_first_read()
    {
        await _cluster.GrowAsync("b", "c");
        await WriteAsync();
        await _cluster.StopAsync("b");
        _cluster.Time.Advance(5 * Minute);
        await _cluster.RestartAsync("b");
        await _cluster.Until(() => _cluster["b"].Leadership.LeaderId is not null);

        var view = await _cluster.Run(_cluster["b"].ReadAsync(default).AsTask());
        Assert.Equal(_cluster["a"].View.Now, view.Now, Minute);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(9)]
    public async Task The_time_stands_still_while_all_managers_are_off(int writes)
    {
        var last = DateTimeOffset.MinValue;
        for (var i = 0; i < writes; i++)
        {
            last = await WriteAsync();
        }

        await _cluster.StopAsync("a");
        _cluster.Time.Advance(TimeSpan.FromDays(3));
        await _cluster.RestartAsync("a");
        var next = await WriteAsync();

        AssertFollows(last, next);
        Assert.Equal(_cluster.Time.GetUtcNow(), _cluster["a"].View.TimeOfDay(next), Minute);
    }

    [Fact]
    public async Task The_time_is_not_behind_the_time_of_day_while_a_manager_is_older()
    {
        var older = new Node
        {
            Id = "older",
            Manager = new(),
            Description = new() { EngineVersion = "1.2" },
        };
        await _cluster.Run(_cluster["a"].CommitAsync(new StoreTransaction().Create(older), default));
        await _cluster.StopAsync("a");
        _cluster.Time.Advance(TimeSpan.FromDays(3));
        await _cluster.RestartAsync("a");

        Assert.Equal(_cluster.Time.GetUtcNow(), await WriteAsync(), Minute);
    }

    [Fact]
    public async Task An_idle_leader_records_the_time_for_its_next_start()
    {
        var first = await WriteAsync();
        using var stop = new CancellationTokenSource();
        var keeping = _cluster["a"].Timekeeper.RunAsync(stop.Token);
        _cluster.Time.Advance(Timekeeper.MaxPause);
        await _cluster.Until(() => _cluster["a"].View.Time > first);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => keeping);
        await _cluster.StopAsync("a");
        await _cluster.RestartAsync("a");

        AssertFollows(first + Timekeeper.MaxPause, await WriteAsync());
    }

    [Fact]
    public void Entries_follow_those_of_an_older_leader_whose_clock_was_set_back()
    {
        var (tables, now) = (new ObjectTables(_cluster.Time), _cluster.Time.GetUtcNow());
        tables.Apply(1, now.AddHours(3), new StoreTransaction().Create(new Node { Id = "early" }).Changes);
        tables.Apply(2, now, new StoreTransaction().Create(new Node { Id = "late" }).Changes);

        Assert.Equal(now, tables.View.TimeOfDay(tables.View.Nodes.Find("late")!.Meta.CreatedAt));
        AssertFollows(now.AddHours(3), tables.View.NextEntry().Time);
    }

    [Fact]
    public async Task The_history_of_the_clock_is_limited_and_keeps_the_large_steps()
    {
        var error = TimeSpan.Zero;
        var store = new MemoryStore(new Testing.WrongClock(_cluster.Time, () => error));
        await store.CommitAsync(new StoreTransaction(), default);
        error = TimeSpan.FromDays(1);
        for (var i = 0; i < 1100; i++, error += TimeSpan.FromSeconds(1))
        {
            await store.CommitAsync(new StoreTransaction().Create(new Node { Id = $"n{i}" }), default);
        }

        Assert.Equal(1000, ((ClockHistory)store.View.Find(TableKind.ClockHistory, "clock")!).Steps.Length);
        Assert.Equal(_cluster.Time.GetUtcNow().AddDays(1), store.View.TimeOfDay(store.View.Nodes.Find("n0")!.Meta.CreatedAt), Minute);
    }

    private static void AssertFollows(DateTimeOffset first, DateTimeOffset second) =>
        Assert.InRange(second, first.AddTicks(1), first + Minute);

    private async Task<DateTimeOffset> WriteAsync()
    {
        var (store, id) = (_cluster[await _cluster.LeaderAsync()], $"n{_written++}");
        Assert.True((await _cluster.Run(store.CommitAsync(new StoreTransaction().Create(new Node { Id = id }), default))).IsCommitted);
        return store.View.Nodes.Find(id)!.Meta.CreatedAt;
    }
}
