using Swarm.Api.Wire;
using Swarm.Compose.Conversion;
using Swarm.Contracts.Values;

namespace Swarm.Compose.Deployment;

/// <summary>The versions of its secrets, or of its configs, that a deployment uses.</summary>
internal sealed class FilePlan
{
    private readonly IReadOnlyList<DeployedFile> _deployed;
    private readonly string _stack;

    /// <param name="lost">Ids of versions that cannot be used.</param>
    /// <exception cref="ComposeException">A name is taken or too long.</exception>
    internal FilePlan(string kind, string stack, IReadOnlyList<StackFile> files, IReadOnlyList<DeployedFile> deployed, string[] lost)
    {
        (Kind, _stack, _deployed) = (kind, stack, deployed);
        var usable = new VersionedFiles(stack, [.. deployed.Where(one => !lost.Contains(one.Id))]);

        // The marks of secrets are slow on purpose.
        var found = new DeployedFile?[files.Count];
        Parallel.For(0, files.Count, i => found[i] = files[i].Content is null ? FindExternal(files[i].Name) : usable.FindSame(files[i]));
        foreach (var (file, same) in files.Zip(found))
        {
            if (same is not null)
            {
                Versions[file.Key] = same;
            }
            else if (file.Content is null)
            {
                var hint = kind == "secret" ? Model.CertificateNames.HintFor(file.Name) : "";
                Problems.Add($"{kind} not found: {file.Name}{hint}");
            }
            else
            {
                var name = new VersionedFiles(stack, deployed).NextName(file);
                New.Add(file with { Name = name });
                Versions[file.Key] = new DeployedFile(name, name, file.Labels, null);
            }
        }
    }

    internal string Kind { get; }

    /// <summary>By their keys in the compose file. A new one has its name as its id, until it is created.</summary>
    internal Dictionary<string, DeployedFile> Versions { get; } = [];

    /// <summary>The versions to create, with the names that they get unless another deployment comes first.</summary>
    internal List<StackFile> New { get; } = [];

    internal List<string> Problems { get; } = [];

    internal string[] Names => [.. Versions.Values.Select(version => version.Name)];

    internal bool HasArchives => _deployed.Any(one => one.Labels.ContainsKey(Model.ProjectLabels.Path));

    /// <summary>Returns the path and the size of an archive of the project, or <c>null</c> for other files.</summary>
    internal static string? ArchiveText(StackFile file) =>
        file.Labels.GetValueOrDefault(Model.ProjectLabels.Path) is { } path ? $"{path} ({HumanUnits.Size(file.Content!.Length)})" : null;

    /// <summary>Returns the mark of a secret's newest version, or <c>null</c> if it has none.</summary>
    internal string? LastMarkOf(string key) =>
        _deployed
            .Where(one => one.Labels.GetValueOrDefault(StackLabels.Namespace) == _stack)
            .Where(one => one.Labels.GetValueOrDefault(StackLabels.Key) == key)
            .MaxBy(one => one.CreatedAt)
            ?.Labels.GetValueOrDefault(StackLabels.Mark);

    internal void Created(StackFile file, string id) => Versions[file.Key] = Versions[file.Key] with { Id = id };

    /// <summary>Takes over the versions that the managers have chosen.</summary>
    internal void Adopt(List<ChosenVersion> chosen)
    {
        foreach (var (key, planned) in Versions.ToList())
        {
            if (chosen.Find(one => one.Reference == planned.Name) is { } version)
            {
                Versions[key] = planned with { Id = version.ID, Name = version.Name };
            }
        }
    }

    /// <summary>
    /// Returns the versions that Docker's way removes, which cannot count on managers of Swarm. Entries that have left the compose files
    /// count only when pruning.
    /// </summary>
    /// <param name="specs">Those of all services, and of their rollbacks.</param>
    /// <param name="data">The inventory, if the engine has one. It knows what earlier revisions need.</param>
    internal IEnumerable<DeployedFile> Unused(List<ServiceSpec?> specs, DataList? data, bool prunes)
    {
        var used = Versions.Values.Select(string? (file) => file.Id).ToHashSet();
        used.UnionWith((data?.Data ?? []).Where(entry => entry.NeededBy.Length > 0).Select(entry => entry.ID));
        foreach (var container in specs.Select(spec => spec?.TaskTemplate?.ContainerSpec))
        {
            used.UnionWith((container?.Secrets ?? []).Select(secret => secret.SecretID));
            used.UnionWith((container?.Configs ?? []).Select(config => config.ConfigID));
        }

        var ofSites = specs.Select(spec => spec?.Labels?.GetValueOrDefault(Model.AccessLabels.SiteUsers)).ToHashSet();
        return _deployed.Where(one =>
            !used.Contains(one.Id)
            && !(Kind == "secret" && ofSites.Contains(one.Name))
            && one.Labels.GetValueOrDefault(StackLabels.Namespace) == _stack
            && one.Labels.GetValueOrDefault(StackLabels.Key) is { } key
            && (prunes || Versions.ContainsKey(key) || one.Labels.ContainsKey(Model.ProjectLabels.Path))
        );
    }

    private DeployedFile? FindExternal(string name) =>
        _deployed.FirstOrDefault(one => one.Name == name)
        ?? _deployed.Where(one => Model.CertificateNames.Means(name, one.Labels)).MaxBy(one => one.CreatedAt);
}
