using Swarm.Compose.Tree;

namespace Swarm.Compose.Conversion;

/// <summary>The state that is shared by all parts of a conversion.</summary>
internal sealed class ConversionContext(ComposeProject project)
{
    private readonly HashSet<string> _networks = new(StringComparer.Ordinal);

    internal string Stack => project.Name;

    internal Func<string, string?> Variables => project.Variables;

    internal bool HasRawEnvironmentFiles => project.HasRawEnvironmentFiles;

    internal List<string> Remarks { get; } = [.. project.Warnings];

    /// <summary>The builds found so far, or <c>null</c> if `build` is ignored.</summary>
    internal List<StackBuild>? Builds { get; init; }

    internal string Folder => project.Folder;

    /// <summary>Keys of the networks that services are attached to.</summary>
    internal IReadOnlySet<string> UsedNetworks => _networks;

    internal Section Root => field ??= new Section(project.Root, "", Remarks);

    /// <summary>
    /// Returns an entry of a top-level element, such as networks or volumes, or <c>null</c> if it does not exist. An entry
    /// without settings is empty.
    /// </summary>
    internal Section? Find(string kind, string key) =>
        project.Root[kind] is ComposeMap map && map.Entries.TryGetValue(key, out var value)
            ? new Section(value as ComposeMap ?? ComposeMap.Empty(value.At), $"{kind}.{key}", Remarks)
            : null;

    internal IEnumerable<(string Key, Section Section)> All(string kind) => Root.Map(kind)?.Entries() ?? [];

    /// <summary>Adds a warning once, also if several services share its cause.</summary>
    internal void Warn(string text)
    {
        if (!Remarks.Contains(text))
        {
            Remarks.Add(text);
        }
    }

    /// <summary>Returns the name in the cluster: the key with the stack's name as its prefix.</summary>
    internal string Scoped(string key) => $"{Stack}_{key}";

    /// <summary>Returns the name of an entry in the cluster and whether it is external.</summary>
    internal (string Name, bool IsExternal) NameOf(string key, Section section)
    {
        var named = section.Text("name");
        if (section.Value("external") is ComposeMap)
        {
            var external = section.Map("external")!;
            var name = external.Text("name");
            external.End();
            return (named ?? name ?? key, true);
        }

        return section.Flag("external") == true ? (named ?? key, true) : (named ?? Scoped(key), false);
    }

    internal string UseNetwork(string key, Section from)
    {
        _networks.Add(key);
        if (Find("networks", key) is { } network)
        {
            return NameOf(key, network).Name;
        }

        return key == NetworkConversion.Default ? Scoped(key) : throw from.Error($"undefined network '{key}'");
    }
}
