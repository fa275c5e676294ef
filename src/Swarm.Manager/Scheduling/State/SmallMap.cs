namespace Swarm.Manager.Scheduling.State;

/// <summary>
/// A map by ids that allocates nothing for its first entry. A plan forks each node that it changes, and most forks get only one task.
/// </summary>
internal struct SmallMap<TValue>
{
    private string? _firstKey;
    private TValue _firstValue;
    private Dictionary<string, TValue>? _others;

    internal readonly IEnumerable<TValue> Values
    {
        get
        {
            var others = _others?.Values ?? Enumerable.Empty<TValue>();
            return _firstKey is null ? others : others.Prepend(_firstValue);
        }
    }

    /// <summary>A missing key has the default value.</summary>
    internal TValue? this[string key]
    {
        readonly get => TryGetValue(key, out var value) ? value : default;
        set
        {
            var isEmpty = _firstKey is null && _others is null;
            if (isEmpty || _firstKey == key)
            {
                (_firstKey, _firstValue) = (key, value!);
            }
            else
            {
                (_others ??= [])[key] = value!;
            }
        }
    }

    internal readonly bool TryGetValue(string key, out TValue? value)
    {
        value = _firstKey == key ? _firstValue : default;
        return _firstKey == key || _others?.TryGetValue(key, out value) == true;
    }

    internal void Remove(string key)
    {
        if (_firstKey == key)
        {
            (_firstKey, _firstValue) = (null, default!);
        }
        else
        {
            _others?.Remove(key);
        }
    }
}
