using SourceKind = Swarm.Model.SourceKind;

namespace Swarm.Compose.Mounts;

/// <summary>Gives each path its kind and its home (docs/guide/mounts.md): as declared, as recorded, or by its first state.</summary>
/// <param name="records">The earlier mounts. The first of a source counts.</param>
internal sealed class MountRules(StackState state, IReadOnlyList<PlacedMount> records)
{
    private readonly List<ProjectSource> _decided = [];

    /// <summary>Returns the sources, each after the directories above it.</summary>
    internal List<ProjectSource> Decide(IEnumerable<MountUse> uses)
    {
        foreach (var same in uses.Where(use => use.Path is not null).GroupBy(use => use.Path!).OrderBy(same => same.Key.Full.Length))
        {
            var source = new ProjectSource(same.Key, [.. same], RecordOf(same.Key));
            source = source with { Kind = source.Declared ?? RecordedKindOf(source) ?? FirstKindOf(source) };
            _decided.Add(source with { Home = HomeOf(source) });
        }

        return _decided;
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
                ? path.Exists && path.IsFile != (volume.Subpath is not null)
                : record.Kind == SourceKind.Undeclared && !_decided.Exists(outer => outer.Home.Name == volume.Name);
        return isStale ? null : record;
    }

    /// <summary>Returns <c>null</c> if there is no record, or what it rested on is gone. Adding or removing :ro is a declaration.</summary>
    private SourceKind? RecordedKindOf(ProjectSource source) =>
        source.Former switch
        {
            { IsUnrecorded: true, Home: OnNode } when IsOnlyOnClient(source) => null,
            { IsUnrecorded: true, Home: InVolume } when source.Path.IsPlaceholder => SourceKind.Data,
            { IsUnrecorded: true, Home: InVolume volume } when HasUnknownOrigin(volume.Name) => SourceKind.Data,
            { Kind: SourceKind.Files, Writes: false } when source.IsWritable => null,
            { Kind: SourceKind.Undeclared } when !source.IsWritable && source.Uses.Any(WasWritable) => SourceKind.Files,
            var record => record?.Kind,
        };

    private SourceKind FirstKindOf(ProjectSource source)
    {
        if (source.Former is null && IsOnNodes(source))
        {
            return SourceKind.Node;
        }

        var own = OwnVolumeOf(source.Path).Name;
        if (!source.Path.HasContent && (source.IsWritable || state.MayBeWritten(own)))
        {
            return SourceKind.Data;
        }

        if (source.Uses.All(use => !use.Writes || use.Spec.IsDisposable()))
        {
            return OuterVolumeOf(source) is null ? SourceKind.Files : SourceKind.Undeclared;
        }

        return HasUnknownOrigin(own) ? SourceKind.Data : SourceKind.Undeclared;
    }

    /// <summary>Earlier versions did not note which files a volume began with, so no edit can be told once its secret is gone.</summary>
    private bool HasUnknownOrigin(string volume) => state.HasData(volume) && state.MarkOf(volume) is null;

    private Home HomeOf(ProjectSource source)
    {
        if (source.Kind is SourceKind.Node or SourceKind.Files)
        {
            return source.Kind == SourceKind.Files ? new InCopy() : source.Former?.Home as OnNode ?? new OnNode(source.Path.Full);
        }

        var volume = source.Former?.Home as InVolume ?? OuterVolumeOf(source) ?? OwnVolumeOf(source.Path);
        if (source.Kind == SourceKind.Data)
        {
            // A volume from before the copies that no task wrote to has only outdated files.
            var copy = state.Archives.FirstOrDefault(archive => source.Former is { Home: InCopy } former && former.Archive == archive.Name);
            var isOutdated = volume.Root == $"{source.Path}" && state.ContentOf(volume.Name) is { IsWritten: false, IsEmpty: false };
            return copy is not null && isOutdated ? volume with { Name = $"{volume.Name}-{copy.Id}" } : volume;
        }

        // Earlier versions also gave a single replica a copy. It keeps that, and so its freedom to move.
        var hasCopies = source.Former is { Kind: SourceKind.Undeclared, Home: InCopy };
        var wasSingle = state.Current.Where(mount => mount.Source == source.Former?.Source).All(mount => mount.Spec.IsSingle());
        var getsCopies = hasCopies ? source.HasReplicas || wasSingle : source.HasReplicas && !state.MayBeWritten(volume.Name);
        return getsCopies ? new InCopy() : volume;
    }

    private bool IsOnNodes(ProjectSource source)
    {
        var path = source.Path;
        if (!source.IsRelative)
        {
            return !IsOnlyOnClient(source);
        }

        if (state.IsKnown(path.FolderVolume) || state.IsKnown(path.FileVolume))
        {
            return false;
        }

        var isOnAllNodes = state.HaveAllAnswered && state.Survey.Nodes.All(node => node.WithData.Contains(path.Full));
        var isShared = source.Uses.Any(use => use.Writes && !use.Spec.IsSingle() && !use.Spec.IsDisposable());
        return (isOnAllNodes && !path.IsFile && (!path.HasContent || isShared))
            || (!IsOnlyOnClient(source) && path.Parents.Any(parent => RecordOf(parent)?.Home == new OnNode(parent.Full)));
    }

    /// <summary>Many files write ${PWD}/nginx.conf.</summary>
    private bool IsOnlyOnClient(ProjectSource source) =>
        (source.IsRelative || source.Path.IsInProject)
        && (source.Path.IsFile || source.Path.HasContent)
        && state.HaveAllAnswered
        && !state.HasData(source.Path.Full);

    private bool WasWritable(MountUse use) =>
        records.Any(mount =>
            mount.Writes && mount.Service == use.Service.Name && mount.Source == $"{use.Path}" && mount.Target == use.Target
        );

    /// <summary>Another source may have taken over the volume with the usual name.</summary>
    private InVolume OwnVolumeOf(ProjectPath path)
    {
        var isFile = path.IsFile || (!path.Exists && state.IsKnown(path.FileVolume));
        var name = isFile ? path.FileVolume : path.FolderVolume;
        while (records.Any(mount => mount.Home is InVolume { Root: { } root } && mount.Home.Name == name && root != $"{path}"))
        {
            name += "-2";
        }

        return new InVolume(name, isFile ? Path.GetFileName(path.Full) : null, $"{path}");
    }

    /// <summary>Returns the place of a source in the volume of a directory above it, where one machine would have it.</summary>
    private InVolume? OuterVolumeOf(ProjectSource source)
    {
        var path = source.Path;
        if (state.MayBeWritten(OwnVolumeOf(path).Name) || (path.HasContent && source.HasReplicas))
        {
            return null;
        }

        foreach (var parent in path.Parents)
        {
            var outer = _decided.Find(one => one.Path == parent);
            var volume = outer?.Home as InVolume ?? RecordOf(parent)?.Home as InVolume ?? OwnVolumeOf(parent);
            var part = volume with { Subpath = Path.Join(volume.Subpath, parent.To(path)) };
            if (source.Kind == SourceKind.Data ? HasData(outer, part) : HasFiles(outer, parent, state.MayBeWritten(volume.Name)))
            {
                return part;
            }
        }

        return null;

        // Data stays out of a volume that still takes edits, and out of one that can no longer get its first files.
        bool HasData(ProjectSource? outer, InVolume part) =>
            state.Lacks(part)
                ? outer?.Kind == SourceKind.Data && !path.IsFile && !path.HasContent
                : outer?.Kind == SourceKind.Data || state.MayBeWritten(part.Name);

        // In the volume of the whole project, any write would stop their edits.
        bool HasFiles(ProjectSource? outer, ProjectPath parent, bool isWritten) =>
            (!parent.Contains(path.Folder) || (isWritten && source.IsWritable))
            && (outer?.Home is InVolume || (outer is null && isWritten));
    }
}
