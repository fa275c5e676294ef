using Swarm.Compose.Tree;

namespace Swarm.Compose.Conversion;

/// <summary>The state that is shared by all parts of a conversion.</summary>
internal sealed class ConversionContext(ComposeProject project)
{
    private const int MaxProblems = 100;

    private readonly List<string> _problems = [];
    private readonly HashSet<string> _networks = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Kind, string Name), string> _names = [];
    private readonly HashSet<string> _warned = [.. project.Warnings];

    /// <summary>Pays for what services take from files, variables and the top-level elements.</summary>
    internal ComposeBudget Budget { get; } = new();

    internal string Stack => project.Name;

    internal bool HasRawEnvironmentFiles => project.HasRawEnvironmentFiles;

    internal List<string> Remarks { get; } = [.. project.Warnings];

    /// <summary>The variables and labels of containers that need an unset variable.</summary>
    internal List<UnsetUse> Unset { get; } = [];

    internal Func<string, string?> UnsetIn => project.UnsetIn;

    /// <summary>The builds found so far, or <c>null</c> if `build` is ignored.</summary>
    internal List<StackBuild>? Builds { get; init; }

    /// <summary>Whether a service that names its image is built too.</summary>
    internal Func<string, bool> BuildsImage { get; init; } = _ => false;

    /// <summary>Set if keys mean what they do under Compose. Without it, the rules of docker's stacks apply.</summary>
    internal ComposeMeaning? Meaning { get; init; }

    internal string Folder => project.Folder;

    internal Dictionary<string, byte[]> SecretFiles => project.SecretFiles;

    /// <summary>Keys of the networks that services are attached to.</summary>
    internal IReadOnlySet<string> UsedNetworks => _networks;

    internal Section Root => field ??= new Section(project.Root, "", Remarks, Report);

    /// <summary>
    /// Returns an entry of a top-level element, such as networks or volumes, or <c>null</c> if it does not exist. An entry
    /// without settings is empty.
    /// </summary>
    internal Section? Find(string kind, string key) =>
        project.Root[kind] is ComposeMap map && map.Entries.TryGetValue(key, out var value)
            ? new Section(value as ComposeMap ?? ComposeMap.Empty(value.At), $"{kind}.{key}", Remarks, Report)
            : null;

    /// <summary>Finds an entry whose settings are copied into a service, and pays for the copy.</summary>
    internal Section? Copy(string kind, string key)
    {
        if ((project.Root[kind] as ComposeMap)?[key] is { } value)
        {
            Budget.Add(value, value.At);
        }

        return Find(kind, key);
    }

    /// <summary>Returns the value of a variable, or <c>null</c> if it is not set.</summary>
    internal string? Variables(string name)
    {
        var value = project.Variables(name);
        Budget.AddText(value?.Length ?? 0, project.Root.At);
        return value;
    }

    internal IEnumerable<(string Key, Section Section)> All(string kind) => Root.Map(kind)?.Entries() ?? [];

    /// <summary>Adds a warning once, also if several services share its cause.</summary>
    internal void Warn(string text)
    {
        if (_warned.Add(text))
        {
            Remarks.Add(text);
        }
    }

    /// <summary>Returns the name in the cluster: the key with the stack's name as its prefix.</summary>
    internal string Scoped(string key) => $"{Stack}_{key}";

    /// <summary>Compose allows dots in the names of services and networks, and a cluster does not.</summary>
    internal string WithoutDots(string name) => Meaning is null ? name : name.Replace('.', '-');

    /// <summary>Returns the cluster's name for a service or network of the file.</summary>
    /// <exception cref="ComposeException">Another name of that kind leads to the same.</exception>
    internal string ClaimName(string kind, string written, Section section)
    {
        var name = WithoutDots(written);
        if (!_names.TryAdd((kind, name), written) && _names[(kind, name)] != written)
        {
            throw section.Error($"{_names[(kind, name)]} and {written} would both be the {kind} {name} in the cluster: rename one");
        }

        return name;
    }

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

    /// <summary>Warns of the settings of an external entry, of which only one name counts.</summary>
    internal static void WarnIfExternal(Section section)
    {
        if (section.Value("external") is ComposeMap)
        {
            var external = section.Map("external")!;
            var isOverruled = section.Has("name") && section.Text("name") != external.Text("name");
            external.Ignore(isOverruled ? ["name"] : [], "the name beside external takes precedence");
        }
        else if (section.Flag("external") != true)
        {
            return;
        }

        section.Ignore([.. section.Keys.Except(["name", "external"])], "what is external keeps the settings with which it was created");
    }

    internal string UseNetwork(string key, Section from)
    {
        _networks.Add(key);
        if (Find("networks", key) is { } network)
        {
            var name = ClaimName("network", NameOf(key, network).Name, network);
            Budget.AddText(name.Length, from.At);
            return name;
        }

        return key == NetworkConversion.Default ? Scoped(key) : throw from.Error($"undefined network '{key}'");
    }

    /// <summary>Runs a step whose failure need not hide those of the next.</summary>
    internal void Attempt(Action step)
    {
        try
        {
            if (_problems.Count < MaxProblems)
            {
                step();
            }
        }
        catch (ComposeException e)
        {
            Report(e);
        }
    }

    /// <exception cref="ComposeException">Steps have failed. The message has a line for each.</exception>
    internal void ThrowProblems()
    {
        if (_problems.Count > 0)
        {
            throw new ComposeException(string.Join('\n', _problems.Distinct()));
        }
    }

    private void Report(ComposeException problem)
    {
        if (_problems.Count < MaxProblems)
        {
            _problems.Add(problem.Message);
        }
    }
}
