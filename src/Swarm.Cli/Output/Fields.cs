using System.Collections;
using System.Diagnostics.CodeAnalysis;
using Swarm.Model.Templates;

namespace Swarm.Cli.Output;

/// <summary>One column that a list can show.</summary>
/// <param name="Name">Name in templates.</param>
/// <param name="Header">Header in tables.</param>
internal sealed record Field<T>(string Name, string Header, Func<T, object?> Value);

/// <summary>The columns that a list can show.</summary>
internal sealed class FieldList<T> : IEnumerable<Field<T>>
{
    private readonly List<Field<T>> _fields = [];

    public void Add(string name, string header, Func<T, object?> value) => _fields.Add(new Field<T>(name, header, value));

    public IEnumerator<Field<T>> GetEnumerator() => _fields.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}

/// <summary>Makes an item available to templates. Fields are computed when they are used, and listed by name.</summary>
internal sealed class ItemView<T>(T item, IReadOnlyDictionary<string, Field<T>> fields) : IReadOnlyDictionary<string, object?>
{
    public IEnumerable<string> Keys => fields.Keys.Order(StringComparer.Ordinal);
    public IEnumerable<object?> Values => Keys.Select(name => this[name]);
    public int Count => fields.Count;
    public object? this[string name] => fields[name].Value(item);

    public bool ContainsKey(string name) => fields.ContainsKey(name);

    public bool TryGetValue(string name, [MaybeNullWhen(false)] out object? value)
    {
        var isKnown = fields.TryGetValue(name, out var field);
        value = field?.Value(item);
        return isKnown;
    }

    /// <summary>Fields that take arguments, such as Label, are not data.</summary>
    public IEnumerator<KeyValuePair<string, object?>> GetEnumerator() =>
        Keys.Select(name => KeyValuePair.Create(name, this[name])).Where(pair => pair.Value is not TemplateFunction).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
