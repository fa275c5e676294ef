using Microsoft.Extensions.Time.Testing;
using Swarm.Model;

namespace Swarm.Store.Tests;

public sealed class StoreFeedTests
{
    private readonly MemoryStore _store = new(new FakeTimeProvider());

    [Fact]
    public async Task Reader_that_falls_behind_gets_the_difference_and_continues()
    {
        using var feed = new StoreFeed(_store);
        for (var i = 0; i < Thresholds.Current.WatchQueue; i++)
        {
            await CommitAsync(new StoreTransaction().Create(new Node { Id = $"n{i}" }));
        }

        await CommitAsync(new StoreTransaction().Delete(Node("n0")).Update(Node("n1")).Create(new Node { Id = "brief" }));
        await CommitAsync(new StoreTransaction().Delete(Node("brief")).Create(new Node { Id = "added" }));
        var (commits, gaps) = (new List<StoreCommit>(), new List<StoreGap>());
        feed.Read(commits.Add, gaps.Add);

        var gap = Assert.Single(gaps);
        Assert.Same(commits[^1].View, gap.Before);
        Assert.Same(_store.View, feed.View);
        var changes = gap.ChangesOf(view => view.Nodes).Select(change => $"{change.Kind} {change.Object.Id}");
        Assert.Equal(["Update n1", "Create added", "Delete n0"], changes);

        await CommitAsync(new StoreTransaction().Delete(Node("added")));
        feed.Read(commits.Add, gaps.Add);
        Assert.Equal((Thresholds.Current.WatchQueue + 1, 1), (commits.Count, gaps.Count));
    }

    [Fact]
    public async Task Snapshot_wakes_a_waiting_reader_without_an_exception()
    {
        var tables = new ObjectTables(TimeProvider.System);
        using var watch = tables.Watch();
        var waiting = watch.WaitForAsync(_ => false, default);

        tables.Restore(StoreView.Empty);

        await waiting.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.True(watch.IsAtGap);
    }

    private Node Node(string id) => _store.View.Nodes.Find(id)!;

    private async Task CommitAsync(StoreTransaction transaction) =>
        Assert.True((await _store.CommitAsync(transaction, default)).IsCommitted);
}
