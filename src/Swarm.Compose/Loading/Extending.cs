using Swarm.Compose.Tree;

namespace Swarm.Compose.Loading;

/// <summary>Resolves `extends`: merges each service into the service that it extends.</summary>
/// <param name="services">Services in canonical form.</param>
/// <param name="baseFile">Loads and resolves the services of another file.</param>
/// <param name="chain">The services that wait for their base, in this file and in those that extend it.</param>
internal sealed class Extending(
    ComposeMap services,
    Func<string, Origin, ComposeMap> baseFile,
    string file,
    string folder,
    Stack<string> chain,
    ComposeBudget budget
)
{
    /// <summary>Each service that waits for its base takes stack.</summary>
    private const int MaxChain = 256;

    private readonly Dictionary<string, ComposeMap> _resolved = new(StringComparer.Ordinal);
    private readonly HashSet<string> _resolving = new(StringComparer.Ordinal);

    internal ComposeMap All() =>
        services.Select(
            (name, value) => value is ComposeMap && !Section.IsExtension(name) ? Resolve(name) with { Tag = value.Tag } : value
        );

    private ComposeMap Resolve(string name)
    {
        if (_resolved.TryGetValue(name, out var known))
        {
            return known;
        }

        var service = (ComposeMap)services[name]!;
        if (!_resolving.Add(name))
        {
            throw new ComposeException($"{service.At}: services.{name}: circular extends");
        }

        if (service["extends"] is { } value and not ComposeScalar { IsNull: true })
        {
            if (chain.Count == MaxChain)
            {
                throw ComposeBudget.Exceeded(value.At, $"{MaxChain} services that extend one another");
            }

            chain.Push(name);
            var lower = Base(name, value);
            chain.Pop();
            budget.Add(lower, value.At);
            service = new Merging(budget).Merge(lower, service.With("extends", null), "services", name);
        }

        _resolving.Remove(name);
        return _resolved[name] = service;
    }

    private ComposeMap Base(string name, ComposeValue value)
    {
        var path = $"services.{name}.extends";
        if (value is ComposeScalar { Text: var own })
        {
            return Own(own, value, path);
        }

        var section = new Section(value as ComposeMap ?? throw new ComposeException($"{value.At}: {path}: must be a service"), path, []);
        var target = section.Text("service") ?? throw section.Error("service is missing");
        var other = section.Text("file");
        section.End();
        if (other is null || ComposePaths.Absolute(folder, other) == ComposePaths.Absolute(folder, file))
        {
            return Own(target, value, path);
        }

        return baseFile(other, value.At)[target] as ComposeMap
            ?? throw new ComposeException($"{value.At}: {path}: undefined service '{target}' in {other}");
    }

    private ComposeMap Own(string target, ComposeValue value, string path) =>
        services[target] is ComposeMap
            ? Resolve(target)
            : throw new ComposeException($"{value.At}: {path}: undefined service '{target}' in {file}");
}
