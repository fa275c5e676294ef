using Swarm.Api.Wire;
using Swarm.Model.Templates;
using SourceKind = Swarm.Model.SourceKind;

namespace Swarm.Compose.Mounts;

/// <summary>A mount of a service with its kind and its home: as it is deployed, or as it is planned.</summary>
/// <param name="Source">As in <see cref="Model.MountRecord"/>. It is empty for an anonymous volume.</param>
internal sealed record PlacedMount(ServiceSpec Spec, string Source, string Target, SourceKind Kind, Home Home, bool Writes)
{
    /// <summary>The mode of a reference to an archive says only whether the mount is writable.</summary>
    internal const uint ReadOnlyMode = 0b100_000_000,
        WritableMode = 0b110_000_000;

    internal string Service => Spec.Name!;

    /// <summary>What the service mounts, unless it is a copy.</summary>
    internal Mount? Mount { get; init; }

    /// <summary>The line of the compose file, if the mount is planned.</summary>
    internal MountUse? Use { get; init; }

    /// <summary>The secret with its files: the name of a deployed one, or the key of a planned one.</summary>
    internal string? Archive { get; init; }

    /// <summary>Whether an earlier version has deployed it, which recorded no kind.</summary>
    internal bool IsUnrecorded { get; init; }

    /// <inheritdoc cref="Model.MountRecord.Node"/>
    internal string? Node { get; init; }

    /// <inheritdoc cref="ProjectSource.Reasons"/>
    internal IReadOnlyList<string> Reasons { get; init; } = [];

    /// <summary>A copy is classified like an anonymous volume, because it ends with its task too.</summary>
    internal MountClass Class => Spec.ClassOf(Mount ?? AnonymousAt(Target));

    internal bool IsDisposable => Class.IsDisposable;

    internal bool IsOnDevice => Mount is { Type: "volume" } && Class.Place is not (Model.MountPlace.Volume or Model.MountPlace.Anonymous);

    /// <summary>How the nodes are asked for its content.</summary>
    internal string ContentKey => Home is InCopy ? $"{Service}:{Point}" : Home.Name;

    /// <summary>The target without a trailing slash.</summary>
    internal string Point => Path.TrimEndingDirectorySeparator(Target);

    /// <summary>Reads the mounts of a deployed service. A record counts only while the service has the mount that it describes.</summary>
    internal static IEnumerable<PlacedMount> Of(ServiceSpec spec, ProjectPath project, IReadOnlyList<SentArchive> archives)
    {
        var copies =
            from secret in spec.Secrets()
            from archive in archives.Where(archive => archive.Name == secret.SecretName)
            let writes = secret.File?.Mode == WritableMode
            let kind = writes && !spec.ClassOf(AnonymousAt(secret.File!.Name!)).IsDisposable ? SourceKind.Undeclared : SourceKind.Files
            select new PlacedMount(spec, archive.Path, secret.File!.Name!, kind, new InCopy(), writes) { Archive = archive.Name };
        var mounted =
            from mount in spec.Mounts().Where(mount => mount.Type is "bind" or "volume")
            select Of(spec, mount, project, copies.FirstOrDefault(copy => copy.Target == mount.Target)?.Archive);
        var records = Model.MountRecord.Parse(spec.Label(Model.ProjectLabels.Kinds)).ToList();
        var missing =
            from record in records.Where(record => record.Kind == SourceKind.Files)
            select new PlacedMount(spec, record.Source, record.Target, record.Kind, new InCopy(), Writes: false);
        return from mount in mounted.Concat(copies).UnionBy(missing, mount => mount.Target)
            let record = records.Find(record => record.Target == mount.Target && record.Home == mount.Home.Name)
            select record is null
                ? mount with
                {
                    IsUnrecorded = true,
                }
                : mount with
                {
                    Source = record.Source,
                    Kind = record.Kind,
                    Node = record.Node,
                };
    }

    /// <summary>Takes a mount for what its spec says.</summary>
    internal static PlacedMount Of(ServiceSpec spec, Mount mount, ProjectPath project, string? archive = null)
    {
        var (name, subpath) = (Path.TrimEndingDirectorySeparator(mount.Source ?? ""), mount.VolumeOptions?.Subpath);
        var root = mount.VolumeOptions?.Labels?.GetValueOrDefault(Model.ProjectLabels.Path);
        var volume = new InVolume(name, subpath is "" ? null : subpath, root);
        var placed = new PlacedMount(spec, name, mount.Target!, SourceKind.Data, volume, mount.ReadOnly != true)
        {
            Mount = mount,
            Archive = archive,
        };
        return mount switch
        {
            { Type: "bind" } => placed with { Kind = SourceKind.Node, Home = new OnNode(name) },
            { Source: null or "" } => placed with
            {
                Kind = placed.IsDisposable ? SourceKind.Files : SourceKind.Data,
                Home = new InAnonymous(),
            },
            _ when root is null => placed,
            _ => placed with
            {
                Source = project.At(root).FileVolume == name ? root : $"{project.At(Path.Join(root, subpath))}",
                Kind = archive is null ? SourceKind.Data : SourceKind.Undeclared,
            },
        };
    }

    private static Mount AnonymousAt(string target) => new() { Type = "volume", Target = target };
}

/// <summary>A secret with one version of a path of the project.</summary>
internal sealed record SentArchive(string Id, string Name, string Path, string? Mark);
