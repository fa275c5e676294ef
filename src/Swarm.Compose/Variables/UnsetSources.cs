namespace Swarm.Compose.Variables;

/// <summary>Remembers the variables of environment files whose values were made from a variable that is not set.</summary>
/// <param name="outer">Knows the same about the variables that the files can refer to.</param>
internal sealed class UnsetSources(Func<string, string?> outer)
{
    private readonly Dictionary<string, string?> _own = new(StringComparer.Ordinal);

    /// <summary>Returns the unset variable behind a variable of these files, or else behind one that they can refer to.</summary>
    internal string? Of(string name) => OfOwn(name) ?? outer(name);

    internal string? OfOwn(string name) => _own.GetValueOrDefault(name);

    internal void Note(string name, string? unset) => _own[name] = unset;
}
