using CsCheck;
using Swarm.Model;
using Swarm.Store.Replication;

namespace Swarm.Store.Tests;

/// <summary>
/// Tests that a copy maintained from a watch always equals the store, whatever happens: commits, failed transactions, a
/// snapshot that replaces the store, or a reader too slow for the buffer.
/// </summary>
public sealed class WatchPropertyTests
{
    private static readonly DateTimeOffset Time = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    /// <summary>
    /// The random steps: mostly writes, sometimes reads of the queue, rarely a snapshot or a flood of writes.
    /// </summary>
    private static readonly Gen<(int What, int Id, int Count)> Steps = Gen.Select(Gen.Int[0, 99], Gen.Int[0, 9], Gen.Int[1, 40]);

    [Fact(Explicit = true)]
    public void A_copy_maintained_from_a_watch_equals_the_store() =>
        Steps
            .List[1, 120]
            .Sample(
                steps =>
                {
                    var tables = new ObjectTables(TimeProvider.System);
                    var mirror = new Mirror(tables);
                    foreach (var (what, id, count) in steps)
                    {
                        switch (what)
                        {
                            case < 60:
                                Write(tables, id, what);
                                break;
                            case < 90:
                                mirror.Read(count);
                                break;
                            case < 98:
                                Replace(tables, id);
                                break;
                            default:
                                Flood(tables);
                                break;
                        }
                    }

                    mirror.Read(int.MaxValue);
                    Assert.Equal(Content(tables.View), mirror.Content);
                    mirror.Close();
                },
                iter: 300
            );

    [Fact]
    public void All_readers_see_the_same_commits_whenever_they_read() =>
        Gen.Select(Steps.List[1, 60], Gen.Int[2, 5])
            .Sample(
                (steps, readers) =>
                {
                    var tables = new ObjectTables(TimeProvider.System);
                    Mirror[] mirrors = [.. Enumerable.Range(0, readers).Select(_ => new Mirror(tables))];
                    foreach (var (what, id, count) in steps)
                    {
                        Write(tables, id, what);
                        mirrors[what % readers].Read(count);
                    }

                    Assert.All(mirrors, mirror => mirror.Read(int.MaxValue));
                    Assert.All(mirrors, mirror => Assert.Equal(Content(tables.View), mirror.Content));
                    Assert.All(mirrors, mirror => Assert.Equal(0, mirror.StartedOver));
                },
                iter: 200
            );

    [Fact]
    public async Task A_watch_on_any_member_misses_nothing_during_leader_changes_and_snapshot_installations()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a", options => options with { SnapshotEvery = 20 });
        await cluster.LeaderAsync();
        await cluster.GrowAsync("b", "c");
        using var stop = new CancellationTokenSource();
        var mirrors = cluster.Up.ToDictionary(node => node.Key, node => FollowAsync(node.Value, stop.Token));
        var number = 0;
        for (var round = 0; round < 3; round++)
        {
            var leader = await cluster.LeaderAsync();
            await WriteAsync(10, cluster.Up.Keys.ToArray());
            cluster.Isolate(leader);
            await cluster.LeaderAsync(leader);

            // More entries than the log keeps, so that the isolated member needs a snapshot.
            await WriteAsync(50, [.. cluster.Up.Keys.Where(id => id != leader)]);
            cluster.Heal();
        }

        await WriteAsync(1, ["a"]);
        await cluster.Until(() =>
            cluster.Up.Values.Select(store => store.View.Index).Distinct().Count() == 1 && cluster["a"].View.Nodes.Count == number
        );
        var expected = Content(cluster["a"].View);
        foreach (var (_, mirror) in mirrors)
        {
            await cluster.Until(
                () => mirror.Mirror.Content.SequenceEqual(expected),
                () => $"{mirror.Mirror.Content.Length} of {expected.Length}, started over {mirror.Mirror.StartedOver} times"
            );
        }

        await stop.CancelAsync();
        await cluster.Run(Task.WhenAll(mirrors.Values.Select(mirror => mirror.Done)));

        async Task WriteAsync(int count, string[] through)
        {
            for (var i = 0; i < count; i++)
            {
                var node = new Node { Id = $"n{number:D4}" };
                var store = cluster[through[i % through.Length]];
                CommitResult result;
                do
                {
                    result = await cluster.Run(store.CommitAsync(new StoreTransaction().Create(node), CancellationToken.None));
                } while (!result.IsCommitted && result.Status != CommitStatus.Exists);
                number++;
            }
        }
    }

    private static (Mirror Mirror, Task Done) FollowAsync(ReplicatedStore store, CancellationToken stop)
    {
        var mirror = new Mirror(store.Watch);
        return (
            mirror,
            Task.Run(
                async () =>
                {
                    while (!stop.IsCancellationRequested)
                    {
                        mirror.Read(int.MaxValue);
                        try
                        {
                            await mirror.WaitAsync(stop);
                        }
                        catch (OperationCanceledException)
                        {
                            // The next read starts over, unless the test has ended.
                        }
                    }

                    mirror.Close();
                },
                CancellationToken.None
            )
        );
    }

    private static void Write(ObjectTables tables, int id, int what)
    {
        var old = tables.View.Nodes.Find($"n{id}");
        var transaction = new StoreTransaction();
        _ = (what % 4, old) switch
        {
            (0, not null) => transaction.Delete(old),
            (1, not null) => transaction.Update(old with { Meta = old.Meta with { Version = -1 } }),
            (_, not null) => transaction.Update(old with { Role = NodeRole.Manager }),
            _ => transaction.Create(new Node { Id = $"n{id}" }),
        };
        tables.Apply(tables.View.Index + 1, Time, transaction.Changes);
    }

    private static void Flood(ObjectTables tables)
    {
        for (var i = 0; i <= Thresholds.Current.WatchQueue; i++)
        {
            Write(tables, i % 10, 2);
        }
    }

    /// <summary>
    /// Simulates a snapshot from the leader: entries are skipped, so some created and deleted objects are never seen.
    /// </summary>
    private static void Replace(ObjectTables tables, int id)
    {
        var ahead = new ObjectTables(TimeProvider.System);
        ahead.Restore(tables.View);
        Write(ahead, id, 0);
        Write(ahead, (id + 1) % 10, 2);
        using var bytes = new MemoryStream();
        StoreSnapshot.Write(ahead.View, bytes);
        tables.Restore(StoreSnapshot.Read(new MemoryStream(bytes.ToArray())));
    }

    private static string[] Content(StoreView view) => [.. view.Nodes.Select(node => $"{node.Id}@{node.Meta.Version}")];

    /// <summary>
    /// A reader that works like the control loops: it starts with the watch's view, applies the changes to its own
    /// copy, and starts over when the watch lags.
    /// </summary>
    private sealed class Mirror
    {
        private readonly Func<StoreWatch> _open;
        private readonly SortedDictionary<string, long> _copy = new(StringComparer.Ordinal);
        private StoreWatch _watch;
        private long _index;
        private volatile string[] _content = [];

        internal Mirror(ObjectTables tables)
            : this(tables.Watch) { }

        internal Mirror(Func<StoreWatch> open)
        {
            _open = open;
            _watch = open();
            Start();
        }

        internal string[] Content => _content;

        internal int StartedOver { get; private set; }

        internal void Read(int count)
        {
            for (var i = 0; i < count; i++)
            {
                if (_watch.TryRead() is { } commit)
                {
                    Apply(commit);
                }
                else if (_watch.IsAtGap)
                {
                    _watch.Dispose();
                    _watch = _open();
                    StartedOver++;
                    Start();
                }
                else
                {
                    break;
                }
            }

            _content = [.. _copy.Select(entry => $"{entry.Key}@{entry.Value}")];
        }

        internal async Task WaitAsync(CancellationToken cancellation) => await _watch.WaitAsync(cancellation);

        internal void Close() => _watch.Dispose();

        private void Start()
        {
            _copy.Clear();
            _index = _watch.Start.Index;
            foreach (var node in _watch.Start.Nodes)
            {
                _copy.Add(node.Id, node.Meta.Version);
            }
        }

        /// <summary>
        /// Applies a commit. Its old records must match the copy; otherwise a commit was missed or delivered twice.
        /// </summary>
        private void Apply(StoreCommit commit)
        {
            Assert.True(commit.View.Index >= _index, $"{commit.View.Index} after {_index}");
            _index = commit.View.Index;
            foreach (var change in commit.Changes.Where(change => change.Table == TableKind.Node))
            {
                Assert.Equal(change.Old?.Meta.Version, _copy.TryGetValue(change.Object.Id, out var held) ? held : null);
                if (change.New is { } now)
                {
                    _copy[now.Id] = now.Meta.Version;
                }
                else
                {
                    _copy.Remove(change.Object.Id);
                }
            }
        }
    }
}
