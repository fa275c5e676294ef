namespace Swarm.Model.Templates;

/// <summary>A map of Go. Unlike a struct, it may lack a key, and `range` visits its entries.</summary>
/// <param name="entries">Keys are strings or <see cref="TemplateScalar"/>.</param>
/// <param name="zero">What `index` returns for a missing key.</param>
public sealed class TemplateMap(IEnumerable<(object Key, object? Value)> entries, object? zero)
{
    private ILookup<string?, object?>? _byKey;

    /// <summary>In the order of the keys.</summary>
    public IReadOnlyList<(object Key, object? Value)> Entries { get; } =
    [.. entries.OrderBy(entry => entry.Key.ToString(), StringComparer.Ordinal)];

    internal object? Zero => zero;

    internal object? Find(string key, object? fallback)
    {
        _byKey ??= Entries.ToLookup(entry => entry.Key.ToString(), entry => entry.Value);
        return _byKey[key].FirstOrDefault(fallback);
    }
}
