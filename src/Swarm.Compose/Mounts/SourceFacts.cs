using SourceKind = Swarm.Model.SourceKind;

namespace Swarm.Compose.Mounts;

/// <summary>Gathers the facts of each path, and lets the rules give it its kind and its home.</summary>
/// <param name="records">The earlier mounts. The first of a source counts.</param>
internal sealed class SourceFacts(StackState state, IReadOnlyList<PlacedMount> records)
{
    private readonly List<ProjectSource> _decided = [];

    /// <summary>Returns the sources, each after the directories above it.</summary>
    internal List<ProjectSource> Decide(IEnumerable<MountUse> uses)
    {
        foreach (var same in uses.Where(use => use.Path is not null).GroupBy(use => use.Path!).OrderBy(same => same.Key.Full.Length))
        {
            var (kind, source) = MountRules.Apply(MountRules.Kinds, Gather(same.Key, [.. same]));
            (var home, source) = MountRules.Apply(MountRules.Homes, source with { Kind = kind });
            _decided.Add(source with { Home = home });
        }

        return _decided;
    }

    private ProjectSource Gather(ProjectPath path, List<MountUse> uses)
    {
        var source = new ProjectSource(path, state.OnClient(path), uses, RecordOf(path));
        var written = records.Where(mount => mount.Writes && mount.Source == $"{path}").Select(mount => (mount.Service, mount.Target));
        var takesData = state.Records.TakesData && uses.TrueForAll(use => use.Spec.IsSingle() && !use.Class.IsDisposable);
        var own = OwnVolumeOf(path);
        if (!takesData && source is { Declared: SourceKind.Data, Former.Home: InCopy } && state.ContentOf(own.Name) is { IsWritten: false })
        {
            // Only a stream can replace the outdated files of that volume.
            own = own with { Name = $"{own.Name}-{state.IdOf(source.Former.Archive)}" };
        }

        return source with
        {
            HadReplicas = state.Current.Exists(mount => mount.Source == source.Former?.Source && !mount.Spec.IsSingle()),
            WasWritable = written.Intersect(uses.Select(use => (use.Service.Name, use.Target))).Any(),
            IsOnlyOnClient = state.IsOnlyOnClient(path, source.IsRelative),
            IsFolderOnAllNodes =
                !source.Here.IsFile && state.HaveAllAnswered && state.Nodes(node => !node.WithData.Contains(path.Full)) is null,
            IsNew = source is { Former: null, IsRelative: true } && !state.IsKnown(path.FolderVolume) && !state.IsKnown(path.FileVolume),
            IsInPathOfNodes = path.Parents.Any(parent => RecordOf(parent)?.Home == new OnNode(parent.Full)),
            Candidates = (state.FactsOf(own), state.FactsOf(PartOf(source, isData: false)), state.FactsOf(PartOf(source, isData: true))),
            RecordedVolume = state.FactsOf(source.Former?.Home as InVolume),
            TakesData = takesData,
        };
    }

    private PlacedMount? RecordOf(ProjectPath path)
    {
        var same = records.Where(mount => mount.Source == (mount.Home is OnNode ? path.Full : $"{path}")).ToList();
        var record = same.Find(mount => mount.Writes && mount.Home == same[0].Home) ?? same.FirstOrDefault();
        if (record?.Home is not InVolume volume || state.MayBeWritten(volume.Name))
        {
            return record;
        }

        // An unwritten volume is of no use to a file that was missing at first, nor to a part of a directory that has left it.
        var isStale =
            volume.Root == $"{path}"
                ? state.OnClient(path) is { Exists: true } here && here.IsFile != (volume.Subpath is not null)
                : record.Kind == SourceKind.Undeclared && !_decided.Exists(outer => outer.Home.Name == volume.Name);
        return isStale ? null : record;
    }

    /// <summary>Another source may have taken over the volume with the usual name.</summary>
    private InVolume OwnVolumeOf(ProjectPath path)
    {
        var isFile = state.OnClient(path).Exists ? state.OnClient(path).IsFile : state.IsKnown(path.FileVolume);
        var name = isFile ? path.FileVolume : path.FolderVolume;
        while (records.Any(mount => mount.Home is InVolume { Root: { } root } && mount.Home.Name == name && root != $"{path}"))
        {
            name += "-2";
        }

        return new InVolume(name, isFile ? Path.GetFileName(path.Full) : null, $"{path}");
    }

    /// <summary>Returns the place of a source in the volume of a directory above it, where one machine would have it.</summary>
    private InVolume? PartOf(ProjectSource source, bool isData)
    {
        var path = source.Path;
        if (state.MayBeWritten(OwnVolumeOf(path).Name) || source is { Here.HasContent: true, HasReplicas: true })
        {
            return null;
        }

        var parts =
            from parent in path.Parents
            let outer = _decided.Find(one => one.Path == parent)
            let volume = outer?.Home as InVolume ?? RecordOf(parent)?.Home as InVolume ?? OwnVolumeOf(parent)
            let part = volume with
            {
                Subpath = Path.Join(volume.Subpath, parent.To(path)),
            }
            where isData ? HasData(outer, part) : HasFiles(outer, parent, state.MayBeWritten(volume.Name))
            select part;
        return parts.FirstOrDefault();

        // Data stays out of a volume that still takes edits, and out of one that can no longer get its first files.
        bool HasData(ProjectSource? outer, InVolume part) =>
            state.Lacks(part)
                ? outer?.Kind == SourceKind.Data && source.Here is { IsFile: false, HasContent: false }
                : outer?.Kind == SourceKind.Data || state.MayBeWritten(part.Name);

        // In the volume of the whole project, any write would stop their edits.
        bool HasFiles(ProjectSource? outer, ProjectPath parent, bool isWritten) =>
            (!parent.Contains(path.Folder) || (isWritten && source.IsWritable))
            && (outer?.Home is InVolume || (outer is null && isWritten));
    }
}
