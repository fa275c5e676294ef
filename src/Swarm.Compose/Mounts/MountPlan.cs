using Swarm.Api.Wire;
using Swarm.Compose.Conversion;
using SourceKind = Swarm.Model.SourceKind;

namespace Swarm.Compose.Mounts;

/// <summary>Turns the bind mounts of a project into volumes, and into secrets with the archives of its files.</summary>
internal sealed class MountPlan
{
    private readonly Stack _stack;
    private readonly StackState _state;
    private readonly IReadOnlyList<PlacedMount> _records;
    private readonly List<ProjectSource> _sources;

    /// <param name="adopted">Records by which new sources stand for existing data.</param>
    internal MountPlan(Stack stack, StackState state, IEnumerable<PlacedMount> adopted)
    {
        var uses = MountUse.Of(stack).ToList();
        (_stack, _state) = (stack, state);
        _records = [.. adopted, .. state.Former.Select(mount => OlderMounts.Convert(mount, state, uses)).OfType<PlacedMount>()];
        _sources = new SourceFacts(state, _records).Decide(uses);
        var listed = uses.Select(Place).ToList();
        Mounts = [.. listed.UnionBy(listed.SelectMany(Nested), mount => (mount.Service, mount.Point))];
    }

    internal List<PlacedMount> Mounts { get; }

    /// <summary>Reads the project's files, and returns the stack with its new mounts, its archives and its records.</summary>
    internal Stack Apply(FileDelivery delivery, Remarks remarks, bool forces)
    {
        _sources.ForEach(new SourceChecks(_state, _sources, remarks, forces).Check);
        foreach (var source in _sources)
        {
            var (archive, decided) = delivery.Choose(source, [.. VolumesIn(source).Select(inner => inner.Path.Full)]);
            foreach (var (index, mount) in Mounts.Index().Where(one => one.Item.Use!.Path == source.Path).ToList())
            {
                Mounts[index] = mount with { Archive = archive, Kind = delivery.KindOf(source), Reasons = decided.Reasons };
            }
        }

        return _stack with
        {
            Services = [.. _stack.Services.Select(Rewrite)],
            Secrets = [.. _stack.Secrets, .. delivery.Secrets.Values],
        };
    }

    private PlacedMount Place(MountUse use)
    {
        if (_sources.Find(source => source.Path == use.Path) is { } source)
        {
            return Place(use, source);
        }

        // A named volume may stand for other data.
        var own = PlacedMount.Of(use.Spec, use.Mount, _state.Project) with { Use = use };
        var home = _records.FirstOrDefault(record => record.Source == own.Source)?.Home;
        return own is { Home: InVolume { Subpath: null }, IsOnDevice: false } && home is InVolume && home.Name != own.Source
            ? own with
            {
                Home = home,
                Mount = MountOf(use, home),
            }
            : own;
    }

    private PlacedMount Place(MountUse use, ProjectSource source) =>
        new(use.Spec, source.Home is OnNode ? source.Path.Full : $"{source.Path}", use.Target, source.Kind, source.Home, use.Writes)
        {
            Use = use,
            Mount = MountOf(use, source.Home),
            Node = _state.OnlyNodeOf(source),
        };

    /// <summary>Returns mounts for the volumes that are inside a mounted directory, where a single machine would show them.</summary>
    private IEnumerable<PlacedMount> Nested(PlacedMount outer) =>
        from source in _sources.Where(source => source.Path == outer.Use!.Path)
        from inner in VolumesIn(source)
        let target = Path.Join(outer.Point, source.Path.To(inner.Path))
        select Place(outer.Use! with { Path = inner.Path, Mount = outer.Use.Mount with { Target = target } }, inner);

    /// <summary>A written part that the file no longer names counts too, so that a mount can be widened.</summary>
    private IEnumerable<ProjectSource> VolumesIn(ProjectSource folder)
    {
        if (folder.Home is OnNode || folder.HasReplicas)
        {
            return [];
        }

        var unnamed =
            from record in _records
            where record is { Home: InVolume, Source: ['.', ..] } && folder.Home is InVolume && _state.MayBeWritten(record.Home.Name)
            let path = folder.Path.At(record.Source)
            where record.Kind == SourceKind.Data || _state.OnClient(path).IsPlaceholder
            where folder.Uses.Any(use => Path.Join(use.Target, folder.Path.To(path)) == record.Point)
            select new ProjectSource(path, _state.OnClient(path), [], record) { Kind = SourceKind.Data, Home = record.Home };
        return _sources
            .UnionBy(unnamed, inner => inner.Path)
            .Where(inner => inner.Home is InVolume && inner.Home.Name != folder.Home.Name && folder.Path.Contains(inner.Path.Full))
            .Where(inner => inner.IsRoot || !_sources.Exists(root => root.IsRoot && root.Home.Name == inner.Home.Name));
    }

    private Mount? MountOf(MountUse use, Home home)
    {
        if (home is OnNode)
        {
            return home.Name == use.Path!.Full ? use.Mount : use.Mount with { Source = home.Name };
        }

        if (home is not InVolume volume)
        {
            return _state.OnClient(use.Path!).Exists ? null : new Mount { Type = "tmpfs", Target = use.Target } with { ReadOnly = true };
        }

        var options = use.Mount.VolumeOptions ?? new VolumeOptions();
        if (volume.Root is { } root)
        {
            options = options with
            {
                NoCopy = true,
                Labels = StackLabels.With(_stack.Name, new Dictionary<string, string?> { [Model.ProjectLabels.Path] = root }),
            };
        }

        return new Mount
        {
            Type = "volume",
            Source = volume.Name,
            Target = use.Target,
            ReadOnly = use.Mount.ReadOnly,
            VolumeOptions = options with { Subpath = volume.Subpath },
        };
    }

    private StackService Rewrite(StackService service)
    {
        var (spec, own) = (service.Spec, Mounts.FindAll(mount => mount.Service == service.Name));
        var (container, records) = (spec.TaskTemplate!.ContainerSpec!, service.Records);
        if (spec.IsSingle() && spec.Mode!.Replicated is not null && !spec.IsDisposable())
        {
            records = records.Add(Model.ProjectLabels.KeepsVolumes, "keep");
        }

        if (own.Count > 0)
        {
            var kinds = own.Select(mount => new Model.MountRecord(mount.Source, mount.Target, mount.Kind, mount.Home.Name)
            {
                Node = mount.Node,
            });
            records = records.Add(Model.ProjectLabels.Kinds, Model.MountRecord.Format(kinds));
        }

        if (own.FindAll(mount => mount.Mount != mount.Use!.Mount) is [_, ..] changed)
        {
            container = container with
            {
                Mounts =
                [
                    .. container.Mounts!.Except(changed.Select(mount => mount.Use!.Mount)),
                    .. changed.Select(mount => mount.Mount).OfType<Mount>(),
                ],
                Secrets = [.. container.Secrets ?? [], .. changed.Where(mount => mount.Archive is not null).Select(ReferenceOf)],
                Labels = LabelsOf(spec, changed),
            };
        }

        var task = spec.TaskTemplate with { ContainerSpec = container };
        if (
            spec.Mode!.Replicated is not null
            && _state.Current.Find(mount => mount.Service == service.Name && IsOvertaken(mount)) is { } stale
        )
        {
            task = task with { ForceUpdate = (stale.Spec.TaskTemplate!.ForceUpdate ?? 0) + 1 };
        }

        return service with
        {
            Spec = spec with { TaskTemplate = task },
            Records = records,
        };
    }

    /// <summary>Another service may have put its version into a shared volume. Only a new task brings the right one back.</summary>
    private bool IsOvertaken(PlacedMount mount) =>
        mount is { Kind: SourceKind.Undeclared, Home: InVolume }
        && _state.ContentOf(mount.Home.Name) is { IsWritten: false }
        && _state.ArchiveIn(mount.Home.Name)?.Name != mount.Archive;

    private static Dictionary<string, string?> LabelsOf(ServiceSpec spec, List<PlacedMount> mounts)
    {
        // The suffix makes the declaration replace the tasks, whose copies may have been changed.
        var paths =
            from mount in mounts.Where(mount => spec.Mounts().Contains(mount.Use!.Mount))
            select mount is { Kind: SourceKind.Files, Writes: true, IsDisposable: false } ? $"{mount.Source}:files" : mount.Source;
        var labels = new Dictionary<string, string?>(spec.TaskTemplate!.ContainerSpec!.Labels!)
        {
            [Model.ProjectLabels.Mounts] = string.Join(", ", paths.Distinct().Order(StringComparer.Ordinal)),
        };
        if (spec.Consent() is { } consent)
        {
            labels[Model.VolumeLabel.Name] = consent;
        }

        return labels;
    }

    private static SecretReference ReferenceOf(PlacedMount mount) =>
        new()
        {
            SecretName = mount.Archive,
            File = new FileTarget
            {
                Name = mount.Target,
                UID = "0",
                GID = "0",
                Mode = mount.Writes ? PlacedMount.WritableMode : PlacedMount.ReadOnlyMode,
            },
        };
}
