using Swarm.Api.Wire;
using Swarm.Compose.Conversion;
using Swarm.Compose.Transport;

namespace Swarm.Compose.Mounts;

/// <summary>What the cluster has of a stack before a deployment: the records of the managers, and the responses of the nodes.</summary>
internal sealed class StackState(
    Stack stack,
    IReadOnlyList<ServiceSpec> deployed,
    IReadOnlyList<SentArchive> archives,
    StackRecords records,
    StackPaths survey
)
{
    private readonly Dictionary<ProjectPath, ClientFiles> _onClient = [];

    internal ProjectPath Project { get; } = new(stack.Name, stack.Folder!, Path.TrimEndingDirectorySeparator(stack.Folder!));

    internal IReadOnlyList<ServiceSpec> Deployed => deployed;

    internal StackRecords Records => records;

    /// <summary>It has no nodes if the engine cannot say.</summary>
    internal StackPaths Survey => survey;

    internal bool HaveAllAnswered => survey.Nodes.Length > 0 && survey.Nodes.All(node => node.HasAnswered);

    /// <summary>The mounts of the deployed services, with the anonymous volumes of their images.</summary>
    internal List<PlacedMount> Current => field ??= [.. deployed.SelectMany(MountsOf)];

    /// <summary>Those, and then the mounts of removed services whose data is still there.</summary>
    internal List<PlacedMount> Former =>
        field ??= [
            .. Current,
            .. Removed.Where(mount => mount.Home is InVolume ? IsKnown(mount.Home.Name) : MayBeWritten(mount.Home.Name)),
        ];

    private IEnumerable<PlacedMount> Removed =>
        records.Removed.ExceptBy(deployed.Select(spec => spec.Name), spec => spec.Name).SelectMany(MountsOf);

    /// <summary>Returns the volumes and the paths that the sources of a stack can lead to.</summary>
    internal static string[] SourcesOf(Stack stack) =>
        [.. MountUse.Of(stack).SelectMany(NamesOf).Where(name => name.Length > 0).Distinct()];

    /// <summary>Returns what the nodes must be asked, or <c>null</c> if the stack has no mounts.</summary>
    internal StackPathsRequest? Question()
    {
        var former = Current.Concat(Removed).ToList();
        var sources = SourcesOf(stack)
            .Union(former.Select(mount => mount.Home.Name))
            .Where(name => name.Length > 0)
            .ToLookup(Path.IsPathRooted);
        var copies = former.Where(mount => mount is { Home: InCopy, Writes: true }).Select(mount => mount.ContentKey);
        ContentQuestion[] contents = [.. sources[false].Concat(copies).Select(source => new ContentQuestion(source))];
        var parts =
            from path in MountUse.Of(stack).Select(use => use.Path).OfType<ProjectPath>()
            from parent in path.Parents
            from volume in former
                .Where(mount => mount.Source == $"{parent}")
                .Select(mount => mount.Home.Location)
                .Append(parent.FolderVolume)
            select Path.Join(volume, parent.To(path));
        return sources.Count == 0 ? null : new([.. sources[true]], [.. sources[false].Union(parts)], contents);
    }

    internal StackState With(StackPaths answers) => new(stack, deployed, archives, records, answers);

    /// <summary>Reads each path once, so that all rules see the same files.</summary>
    internal ClientFiles OnClient(ProjectPath path) => _onClient[path] = _onClient.GetValueOrDefault(path) ?? ClientFiles.At(path.Full);

    /// <summary>Many files write ${PWD}/nginx.conf.</summary>
    internal bool IsOnlyOnClient(ProjectPath path, bool isRelative) =>
        (isRelative || path.IsInProject)
        && OnClient(path) is { IsFile: true } or { HasContent: true }
        && HaveAllAnswered
        && !HasData(path.Full);

    internal VolumeFacts? FactsOf(InVolume? volume) =>
        volume is { Name: var name }
            ? new(volume, IsKnown(name), ContentOf(name), HasData(name), MayBeWritten(name), MarkOf(name) is not null)
            : null;

    /// <summary>Returns whether a node says that a path has files, or that a task has written to a volume.</summary>
    internal bool HasData(string source) => survey.Nodes.Any(node => node.WithData.Contains(source));

    /// <summary>Also counts data that the managers know of, and that its node cannot show now.</summary>
    internal bool MayBeWritten(string source)
    {
        var isShown = HoldersOf(source).All(holder => survey.Nodes.Any(node => node.Name == holder && node.Existing.Contains(source)));
        return HasData(source) || !isShown || (survey.Recorded.Contains(source) && !Exists(source));
    }

    /// <summary>Returns whether a node shows a volume, and nothing at this place in it.</summary>
    internal bool Lacks(InVolume part) => ContentOf(part.Name) is not null && !Exists(part.Location);

    internal bool HasLeft(string service) => !stack.Services.Any(one => one.Name == service);

    internal bool IsKnown(string volume) => survey.Recorded.Contains(volume) || Exists(volume);

    /// <summary>Returns the nodes on which the managers have recorded data of a volume or a path.</summary>
    internal string[] HoldersOf(string source) => Array.Find(records.Data, data => data.Source == source)?.Nodes ?? [];

    /// <summary>Returns the state of a volume or of copies, or <c>null</c> if no node shows it. A written one comes first.</summary>
    internal ContentAnswer? ContentOf(string source) =>
        (
            from node in survey.Nodes
            where HoldersOf(source) is var holders && (holders.Length == 0 || holders.Contains(node.Name))
            from content in node.Contents ?? []
            where content.Source == source
            orderby content.IsWritten descending, content.IsEmpty
            select content
        ).FirstOrDefault();

    /// <summary>Returns the secret whose files a volume got. If its node is silent, the deployed services must tell.</summary>
    internal SentArchive? ArchiveIn(string volume)
    {
        if (ContentOf(volume) is { } content)
        {
            return archives.FirstOrDefault(archive => archive.Id == content.Version);
        }

        return archives.FirstOrDefault(archive => Current.Exists(mount => mount.Home.Name == volume && mount.Archive == archive.Name));
    }

    internal string? IdOf(string? archive) => archives.FirstOrDefault(one => one.Name == archive)?.Id;

    /// <summary>Returns the hash of the files that a volume got, if it is known.</summary>
    internal string? MarkOf(string volume) => ArchiveIn(volume)?.Mark ?? ContentOf(volume)?.Mark;

    /// <summary>Returns the only node with files at a single replica's path. A mount that was deployed without one stays free.</summary>
    internal string? OnlyNodeOf(ProjectSource source)
    {
        if (source is not { Home: OnNode { Name: var path }, HasReplicas: false } || MachinePaths.Include(path))
        {
            return null;
        }

        var found = survey.Nodes.Where(node => node.WithData.Contains(path)).Select(node => node.Name).ToList();
        var node = source.Former is { Home: OnNode } former ? former.Node : found.FirstOrDefault();
        return found.TrueForAll(other => other == node) && source.Uses.All(use => use.Class is { IsDisposable: false, IsShared: false })
            ? node
            : null;
    }

    internal string? Nodes(Func<PathsOfNode, bool> condition) =>
        survey.Nodes.Any(condition) ? string.Join(", ", survey.Nodes.Where(condition).Select(node => node.Name)) : null;

    private static IEnumerable<string> NamesOf(MountUse use) =>
        use.Path is { } path
            ? [path.Full, path.FileVolume, .. path.Parents.Prepend(path).Select(one => one.FolderVolume)]
            : [use.Mount.Source ?? ""];

    private bool Exists(string source) => survey.Nodes.Any(node => node.Existing.Contains(source));

    /// <summary>An anonymous volume that a task has used gets its name.</summary>
    private IEnumerable<PlacedMount> MountsOf(ServiceSpec spec)
    {
        var named = records.Anonymous.Where(volume => volume.Service == spec.Name).ToList();
        var ofImage = named.Select(volume =>
            PlacedMount.Of(spec, new Mount { Type = "volume", Target = volume.Target }, Project) with
            {
                Mount = null,
            }
        );
        return from mount in PlacedMount.Of(spec, Project, archives).UnionBy(ofImage, mount => mount.Point)
            let name = named.Find(volume => volume.Target == mount.Point)?.Name
            select mount.Home is InAnonymous && name is not null ? mount with { Home = mount.Home with { Name = name } } : mount;
    }
}
