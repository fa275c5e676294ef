using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Loops;

/// <summary>
/// A control loop observes all commits, marks the keys (such as services or tasks) to reconsider, and decides on them
/// from a single view. <see cref="ControlLoopRunner"/> drives it, one call at a time. Its state can always be rebuilt
/// from a new view.
/// </summary>
internal abstract class ControlLoop
{
    private readonly SortedSet<string> _marked = new(StringComparer.Ordinal);
    private readonly List<string> _decided = [];
    private readonly PriorityQueue<string, TimeSpan> _deadlines = new();
    private readonly Dictionary<string, TimeSpan> _earliest = new(StringComparer.Ordinal);
    private TimeSpan _elapsed;
    private string? _firstChanged;

    internal abstract string Name { get; }

    /// <summary>
    /// When the next key is due, on the runner's monotonic clock, so that wall clock changes do not delay it.
    /// </summary>
    internal TimeSpan? NextDeadline => _deadlines.TryPeek(out _, out var at) ? at : null;

    /// <summary>Wakes the loop for events outside the store, which are handled by <see cref="WokenUp"/>.</summary>
    internal virtual WakeUp? WakeUp => null;

    internal void Reset(StoreView view, TimeSpan elapsed)
    {
        _elapsed = elapsed;
        _marked.Clear();
        _decided.Clear();
        _deadlines.Clear();
        _earliest.Clear();
        Begin(view);
    }

    /// <summary>
    /// Starts over after a gap. Each key keeps its next deadline, which frequent gaps would otherwise postpone for ever. Later ones are
    /// dropped, because they would pile up.
    /// </summary>
    internal void Resume(StoreView view, TimeSpan elapsed)
    {
        var deadlines = _deadlines.UnorderedItems.OrderBy(deadline => deadline.Priority).ToList();
        Reset(view, elapsed);
        foreach (var (key, at) in deadlines)
        {
            MarkWithin(key, at - elapsed);
        }
    }

    internal void Decide(StoreView view, ChangeBatch batch, DateTimeOffset now, TimeSpan elapsed)
    {
        _elapsed = elapsed;
        if (NextDeadline is { } deadline && deadline < elapsed)
        {
            Overslept(elapsed - deadline);
        }

        while (_deadlines.TryPeek(out var due, out var at) && at <= elapsed)
        {
            _deadlines.Dequeue();
            _marked.Add(due);
            if (_earliest.GetValueOrDefault(due) <= elapsed)
            {
                _earliest.Remove(due);
            }
        }

        _decided.Clear();
        _firstChanged = null;
        Prepare();
        while (_marked.Min is { } key && !batch.Overflowed)
        {
            _marked.Remove(key);
            _decided.Add(key);
            Decide(key, view, batch, now);
            _firstChanged ??= batch.IsEmpty ? null : key;
        }

        if (batch.Overflowed)
        {
            _marked.Add(_decided[^1]);
        }

        Finish(view, batch, now);
    }

    /// <summary>Called when the last decisions were not committed. They are made again from a newer view.</summary>
    internal virtual void Rejected() => _marked.UnionWith(_decided);

    /// <summary>Lets the other keys pass the one that made the first change of a rejected batch. Returns that key, if any.</summary>
    internal virtual string? Postpone(TimeSpan wait)
    {
        if (_firstChanged is { } key)
        {
            _marked.Remove(key);
            MarkWithin(key, wait);
        }

        return _firstChanged;
    }

    /// <summary>Starts over with all objects of <paramref name="view"/>.</summary>
    protected abstract void Begin(StoreView view);

    internal abstract void Observe(StoreCommit commit);

    internal virtual void WokenUp(StoreView view) { }

    /// <summary>Called before decisions that are made this long after their deadline.</summary>
    protected virtual void Overslept(TimeSpan delay) { }

    /// <summary>Called before the decisions of each batch.</summary>
    protected virtual void Prepare() { }

    /// <summary>Called for the marked keys in ordinal order, also for those that it marks itself.</summary>
    protected abstract void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now);

    /// <summary>Called after all marked keys have been decided, for changes that concern all of them.</summary>
    protected virtual void Finish(StoreView view, ChangeBatch batch, DateTimeOffset now) { }

    protected void Mark(string key) => _marked.Add(key);

    protected void Mark(IEnumerable<string> keys)
    {
        foreach (var key in keys)
        {
            Mark(key);
        }
    }

    protected void MarkIn(string key, TimeSpan wait) => _deadlines.Enqueue(key, _elapsed + wait);

    /// <summary>
    /// Marks a key after this time or earlier, for loops whose every decision asks again. Their deadlines do not pile up.
    /// </summary>
    protected void MarkWithin(string key, TimeSpan wait)
    {
        if (!_earliest.TryGetValue(key, out var at) || _elapsed + wait < at)
        {
            _earliest[key] = _elapsed + wait;
            MarkIn(key, wait);
        }
    }
}
