using Swarm.Compose.Tree;

namespace Swarm.Compose.Conversion;

/// <summary>A setting of a service that needs a variable which is not set and has no default.</summary>
/// <param name="Service">The service's path, such as `services.web`.</param>
/// <param name="Keys">The keys that lead from the service to the setting.</param>
internal sealed record UnsetUse(string Service, string[] Keys, string Variable)
{
    /// <summary>Whether the keys lead from the top level to a volume, network, secret or config that the service uses.</summary>
    internal bool IsShared { get; init; }
}

/// <summary>Finds the settings of a project that need unset variables.</summary>
/// <param name="converted">Those that only the conversion knows, because it reads the environment files of services.</param>
internal sealed class UnsetUses(ComposeProject project, IReadOnlyList<UnsetUse> converted)
{
    private static readonly string[] SharedKinds = ["volumes", "networks", "secrets", "configs"];

    internal IEnumerable<UnsetUse> Of(string key)
    {
        var path = $"services.{key}";
        if ((project.Root["services"] as ComposeMap)?[key] is not ComposeMap service)
        {
            return [];
        }

        var shared =
            from kind in SharedKinds
            from name in NamesIn(service[kind])
            from use in InShared(path, kind, name)
            select use with
            {
                IsShared = true,
            };
        return converted.Where(use => use.Service == path).Concat(In(service.With("environment", null), path, [])).Concat(shared);
    }

    private static IEnumerable<string> NamesIn(ComposeValue? references) =>
        references switch
        {
            ComposeMap map => map.Entries.Keys.ToList(),
            ComposeList list => list.Items.OfType<ComposeMap>().Select(one => one["source"]).OfType<ComposeScalar>().Select(s => s.Text),
            _ => Enumerable.Empty<string>(),
        };

    private static List<UnsetUse> In(ComposeValue value, string service, string[] keys) =>
        value switch
        {
            ComposeMap map => map
                .Entries.Where(entry => !Section.IsExtension(entry.Key) || keys is [.., "labels"])
                .SelectMany(entry => In(entry.Value, service, [.. keys, entry.Key]))
                .ToList(),
            ComposeList list => list.Items.SelectMany(item => In(item, service, keys)).ToList(),
            { At.Unset: { } variable } => [new UnsetUse(service, keys, variable)],
            _ => [],
        };

    private List<UnsetUse> InShared(string service, string kind, string name)
    {
        if ((project.Root[kind] as ComposeMap)?[name] is not ComposeMap entry)
        {
            return [];
        }

        var uses = In(entry, service, [kind, name]);
        if (entry["environment"] is ComposeScalar source && project.UnsetIn(source.Text) is { } variable)
        {
            uses.Add(new UnsetUse(service, [kind, name, "environment"], variable));
        }

        return uses;
    }
}
