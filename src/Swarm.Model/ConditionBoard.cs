using System.Collections.Immutable;

namespace Swarm.Model;

/// <summary>
/// Collects the conditions of a node. The part that finds a problem raises it, and clears it when the problem ends. Thread-safe.
/// </summary>
public sealed class ConditionBoard(TimeProvider time)
{
    /// <summary>A problem that a retry solves within this time is never reported.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromSeconds(2);

    /// <summary>How long an incident is reported after its last occurrence.</summary>
    public static readonly TimeSpan IncidentTime = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Topic, string Subject), Entry> _entries = [];
    private ImmutableList<ConditionBoard> _sections = [];
    private ConditionBoard? _parent;

    /// <param name="Raised">Timestamp of the first occurrence.</param>
    /// <param name="Occurred">Timestamp of an incident's last occurrence; <c>null</c> for any other condition.</param>
    private sealed record Entry(Condition Condition, long Raised, long? Occurred);

    /// <summary>The conditions of this board and its sections, with failures first.</summary>
    public ImmutableArray<Condition> Current =>
        [
            .. Collect()
                .OrderBy(condition => condition.IsWarning)
                .ThenBy(condition => condition.Topic, StringComparer.Ordinal)
                .ThenBy(condition => condition.Subject, StringComparer.Ordinal)
                .Take(Condition.MaxPerNode),
        ];

    /// <summary>Raises a condition, or updates the one with the same topic and subject.</summary>
    public void Raise(Condition condition) => Put(condition, occurred: null);

    /// <summary>Raises a condition for something that is already over. It clears after <see cref="IncidentTime"/>.</summary>
    public void RaiseIncident(Condition condition) => Put(condition with { IsIncident = true }, time.GetTimestamp());

    public void Clear(string topic, string subject)
    {
        lock (_lock)
        {
            _entries.Remove((topic, subject));
        }
    }

    /// <summary>Raises these conditions, and clears all others of their topic.</summary>
    public void Replace(string topic, IEnumerable<Condition> conditions)
    {
        var now = conditions.ToList();
        var subjects = now.Select(condition => condition.Subject).ToHashSet(StringComparer.Ordinal);
        lock (_lock)
        {
            foreach (var key in _entries.Keys.Where(key => key.Topic == topic && !subjects.Contains(key.Subject)).ToList())
            {
                _entries.Remove(key);
            }

            now.ForEach(Raise);
        }
    }

    /// <summary>Returns a board for a part that ends before the daemon, such as a manager's role. Call <see cref="Close"/> then.</summary>
    public ConditionBoard OpenSection()
    {
        var section = new ConditionBoard(time) { _parent = this };
        ImmutableInterlocked.Update(ref _sections, all => all.Add(section));
        return section;
    }

    /// <summary>Withdraws the conditions of this section.</summary>
    public void Close()
    {
        if (_parent is { } parent)
        {
            ImmutableInterlocked.Update(ref parent._sections, all => all.Remove(this));
        }
    }

    private void Put(Condition condition, long? occurred)
    {
        var key = (condition.Topic, condition.Subject);
        lock (_lock)
        {
            RemoveExpired();
            var before = _entries.GetValueOrDefault(key);
            var dated = condition.Printable() with { Since = before?.Condition.Since ?? time.GetUtcNow() };
            _entries[key] = new Entry(dated, before?.Raised ?? time.GetTimestamp(), occurred);
        }
    }

    /// <summary>Returns all conditions, also those for which a node's report has no room.</summary>
    public List<Condition> Collect()
    {
        List<Condition> all = [.. _sections.SelectMany(section => section.Collect())];
        lock (_lock)
        {
            RemoveExpired();
            all.AddRange(_entries.Values.Where(entry => time.GetElapsedTime(entry.Raised) >= Delay).Select(entry => entry.Condition));
        }

        return all;
    }

    private void RemoveExpired()
    {
        foreach (var (key, entry) in _entries)
        {
            if (entry.Occurred is { } last && time.GetElapsedTime(last) > IncidentTime)
            {
                _entries.Remove(key);
            }
        }
    }
}
