using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Store;

/// <summary>
/// The tables and their watchers. Applies transactions in order, each atomically and with the same result on every
/// replica. The consensus determines the order.
/// </summary>
/// <param name="pace">Without one, each commit wakes the watchers at once.</param>
internal sealed class ObjectTables(TimeProvider machineTime, WakePace? pace = null)
{
    private readonly Lock _watchersLock = new();
    private ImmutableArray<StoreWatch> _watchers = [];
    private ITimer? _lateWaking;
    private volatile StoreView _view = StoreView.Empty with { Clock = new(machineTime) };

    internal StoreView View => _view;

    /// <summary>Applies one transaction. The index only advances if it commits. Not thread-safe.</summary>
    internal CommitResult Apply(long index, DateTimeOffset time, IReadOnlyList<StoredChange> changes)
    {
        var (result, commit) = Apply(At(time), index, time, changes);
        if (commit is not null)
        {
            Publish(commit.View, [commit]);
        }

        return result;
    }

    /// <summary>
    /// Applies the transactions of the entry at <paramref name="index"/> individually. Readers see all of them at once,
    /// and a waiting watcher is woken only once. Not thread-safe.
    /// </summary>
    internal CommitResult[] Apply(long index, DateTimeOffset time, ImmutableArray<LogTransaction> transactions)
    {
        var view = At(time);
        var results = new CommitResult[transactions.Length];
        var commits = new List<StoreCommit>(transactions.Length);
        for (var i = 0; i < results.Length; i++)
        {
            (results[i], var commit) = Apply(view, index, time, transactions[i].Changes);
            if (commit is not null)
            {
                commits.Add(commit);
                view = commit.View;
            }
        }

        // Advance the index even if the entry changed nothing.
        Publish(view.Index < index ? view with { Index = index } : view, commits);
        return results;
    }

    /// <summary>Entries of older versions have the time of day, which can run backwards.</summary>
    private StoreView At(DateTimeOffset time)
    {
        _view.Clock.Reach(time);
        return time > _view.Time ? _view with { Time = time } : _view;
    }

    private static (CommitResult Result, StoreCommit? Commit) Apply(
        StoreView view,
        long index,
        DateTimeOffset time,
        IReadOnlyList<StoredChange> changes
    )
    {
        var applied = ImmutableArray.CreateBuilder<StoreChange>(changes.Count);
        var editor = new StoreView.Editor(view);
        foreach (var change in changes)
        {
            var old = editor.Find(change.Table, change.Id);
            var row = Row(change, index, old?.Meta.CreatedAt ?? time, time);
            if (FindConflict(editor, change, old, row) is { } conflict)
            {
                return (new CommitResult(conflict, 0, change.Id), null);
            }

            IStoreObject? record = null;
            if (row is { } written)
            {
                (_, record, var body) = Records.Decode(written, old);
                editor.Set(record, old, written.Name, body);
            }
            else
            {
                editor.Remove(old!);
            }

            applied.Add(new StoreChange(change.Kind, change.Table, old, record));
        }

        return (new CommitResult(CommitStatus.Committed, index, null), new StoreCommit(editor.Build(index), applied.MoveToImmutable()));
    }

    internal void Restore(StoreView view)
    {
        _view.Clock.Reach(view.Time);
        lock (_watchersLock)
        {
            _view = view with { Clock = _view.Clock };
            foreach (var watcher in _watchers)
            {
                watcher.Lag();
            }
        }
    }

    internal StoreWatch Watch()
    {
        lock (_watchersLock)
        {
            var watch = new StoreWatch(_view, Unwatch, _watchersLock);
            _watchers = _watchers.Add(watch);
            return watch;
        }
    }

    private void Unwatch(StoreWatch watch)
    {
        lock (_watchersLock)
        {
            _watchers = _watchers.Remove(watch);
        }
    }

    private void Publish(StoreView view, List<StoreCommit> commits)
    {
        lock (_watchersLock)
        {
            _view = view;
            foreach (var watcher in _watchers)
            {
                foreach (var commit in commits)
                {
                    watcher.Deliver(commit);
                }
            }

            if (commits.Count > 0 && _lateWaking is null)
            {
                WakeWatchersIn(pace?.Next() ?? TimeSpan.Zero);
            }
        }
    }

    private void WakeWatchersIn(TimeSpan wait)
    {
        if (wait > TimeSpan.Zero)
        {
            _lateWaking = machineTime.CreateTimer(_ => WakeWatchers(), null, wait, Timeout.InfiniteTimeSpan);
        }
        else
        {
            WakeWatchers();
        }
    }

    private void WakeWatchers()
    {
        lock (_watchersLock)
        {
            _lateWaking?.Dispose();
            _lateWaking = null;
            foreach (var watcher in _watchers)
            {
                watcher.Wake();
            }
        }
    }

    /// <summary>Returns the row that the change writes, or <c>null</c> for a delete.</summary>
    /// <exception cref="InvalidDataException">
    /// The change has a kind introduced by a newer version. Guessing its meaning would make this replica diverge.
    /// </exception>
    private static StoredRow? Row(StoredChange change, long index, DateTimeOffset createdAt, DateTimeOffset updatedAt)
    {
        switch (change.Kind)
        {
            case ChangeKind.Delete:
                return null;
            case ChangeKind.Create or ChangeKind.Update:
                var row = change.CarriesName
                    ? new StoredRow
                    {
                        Table = change.Table,
                        Id = change.Id,
                        Name = change.Name,
                        Body = change.Body,
                    }
                    : Records.FromFirstVersion(change.Table, change.Body);
                return row with { Version = index, CreatedAt = createdAt, UpdatedAt = updatedAt };
            default:
                throw new InvalidDataException(
                    $"the log contains a change of unknown kind {(byte)change.Kind}, written by a newer version: upgrade this manager"
                );
        }
    }

    private static CommitStatus? FindConflict(StoreView.Editor editor, StoredChange change, IStoreObject? old, StoredRow? row)
    {
        if (change.Kind == ChangeKind.Create ? old is not null : old is null || old.Meta.Version != change.ReadVersion)
        {
            return change.Kind == ChangeKind.Create ? CommitStatus.Exists : CommitStatus.Conflict;
        }

        return row is { Name: { } name } && editor.FindByName(change.Table, name) is { } holder && holder.Id != change.Id
            ? CommitStatus.NameTaken
            : null;
    }
}
