using Swarm.Compose.Conversion;
using SourceKind = Swarm.Model.SourceKind;

namespace Swarm.Compose.Mounts;

/// <summary>Chooses the version of the files for each source, and refuses edits that cannot arrive without a loss.</summary>
/// <param name="matches">Returns whether the hash of a secret belongs to an archive.</param>
internal sealed class FileDelivery(StackState state, Remarks remarks, bool forces, Func<string?, byte[], bool> matches)
{
    private readonly Dictionary<string, StackFile> _secrets = [];

    /// <summary>The kind of the source that fills each volume, and the key of its secret.</summary>
    private readonly Dictionary<string, (SourceKind Kind, string? Key)> _roots = [];

    internal IEnumerable<StackFile> Secrets => _secrets.Values;

    /// <summary>Returns the key of the secret with the files of a source, if it has one. A directory comes before its parts.</summary>
    /// <param name="omitted">The paths inside it that have volumes of their own.</param>
    internal string? Choose(ProjectSource source, IReadOnlyCollection<string> omitted)
    {
        try
        {
            CompareWithFormerHome(source);
            if (source.IsRoot)
            {
                _roots[source.Home.Name] = (source.Kind, ForVolume(source, omitted));
                return _roots[source.Home.Name].Key;
            }

            return source.Home switch
            {
                InCopy when source.Path.Exists => Send(source.Path, omitted),
                InVolume => ForPart(source),
                _ => null,
            };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            var (remedy, kind) = state.HasData(source.Home.Name)
                ? ("To keep what the cluster has, write", SourceKind.Data)
                : ("Mount only what the task needs, build it into the image, or put it on the nodes and write", SourceKind.Node);
            remarks.Refuse(source.Main, $"cannot send {source.Path}: {e.Message}. {remedy} {source.Main.LineFor(kind)}");
            return null;
        }
    }

    /// <summary>Returns the kind by which the nodes fill a volume: that of the directory which it stands for.</summary>
    internal SourceKind KindOf(ProjectSource source) =>
        source is { Home: InVolume, Kind: SourceKind.Undeclared } && !Follows(source.Home.Name) ? SourceKind.Data : source.Kind;

    private bool Follows(string volume) => _roots.TryGetValue(volume, out var root) && root.Kind == SourceKind.Undeclared;

    /// <summary>New copies and a new volume have only the client's files, which may be fewer than the tasks have now.</summary>
    private void CompareWithFormerHome(ProjectSource source)
    {
        var use = source.Main;
        var atTarget = state.Former.Where(mount =>
            mount.Target == use.Target && (mount.Service == use.Service.Name || state.HasLeft(mount.Service))
        );
        if (
            forces
            || source is { Kind: SourceKind.Files or SourceKind.Node } or { Path.IsFile: true }
            || (source.Former ?? atTarget.FirstOrDefault()) is not { Kind: SourceKind.Undeclared } former
            || (
                former.Home is InVolume
                && (former.Home.Name == source.Home.Name || former.Home.Location != former.Home.Name || state.HasData(former.Home.Name))
            )
        )
        {
            return;
        }

        remarks.RefuseExtraFiles(use, former.ContentKey, (file, _) =>
            $"{use.Details.Place}: the deployment would delete files of {source.Path}, such as {file}. "
            + $"Deploy from a checkout that has them. If they are the project's files, write {use.LineFor(SourceKind.Files)}"
        );
    }

    /// <summary>A part of a directory gets the files of that directory.</summary>
    private string? ForPart(ProjectSource source)
    {
        var volume = (InVolume)source.Home;
        if (source is { Kind: SourceKind.Undeclared, Path.HasContent: true } && !Follows(volume.Name))
        {
            remarks.Problems.Add(
                Remarks.Choice(source.Main, $"{source.Path} is inside the data of {volume.Root}, so its edits cannot arrive")
            );
        }

        return _roots.GetValueOrDefault(volume.Name).Key;
    }

    private string? ForVolume(ProjectSource source, IReadOnlyCollection<string> omitted)
    {
        var (path, use, volume) = (source.Path, source.Main, source.Home.Name);
        var content = state.ContentOf(volume);
        if (!state.IsKnown(volume) || content is { IsEmpty: true })
        {
            return path.Exists ? Send(path, omitted) : Keep(volume);
        }

        if (source.Kind == SourceKind.Data)
        {
            if (source.Former?.Home is InCopy)
            {
                remarks.Warn(use, $"{path} returns to what tasks once wrote in {source.Home}, so its files here are not sent");
            }
            else if (source.Declared is null && path.HasContent)
            {
                remarks.Warn(use, $"{path} is data, so its files here are not sent. To confirm that, write {use.LineFor(SourceKind.Data)}");
            }

            return Keep(volume);
        }

        if (path.Exists && content is { IsWritten: false })
        {
            if (!forces)
            {
                remarks.RefuseExtraFiles(use, volume, (file, _) =>
                    Remarks.Choice(use, $"the deployment would delete files of {path}, such as {file}")
                );
            }

            return Send(path, omitted);
        }

        if (path.Exists && matches(state.MarkOf(volume), path.Pack(omitted)))
        {
            return Keep(volume);
        }

        if (!path.Exists)
        {
            remarks.Refuse(
                use,
                $"{path} does not exist here: restore its files, or write {use.LineFor(SourceKind.Data)} to keep what the cluster has"
            );
        }
        else if (state.HasData(volume))
        {
            var verb = state.MarkOf(volume) is null ? "may have" : "has";
            remarks.Problems.Add(Remarks.Choice(use, $"{path} {verb} changed here, and tasks have written to it"));
        }
        else if (forces)
        {
            return Send(path, omitted);
        }
        else
        {
            remarks.Problems.Add(Remarks.Choice(use, $"{path} has changed here, and no node can say whether tasks have written to it"));
        }

        return null;
    }

    /// <summary>The services keep the version that the volume has, because another would replace their tasks for nothing.</summary>
    private string? Keep(string volume)
    {
        if (state.ArchiveIn(volume) is not { Name: var name })
        {
            return null;
        }

        _secrets[name] = new StackFile(name, name, null, new Dictionary<string, string?>(), null);
        return name;
    }

    private string Send(ProjectPath path, IReadOnlyCollection<string> omitted)
    {
        var key = $"{path}";
        var labels = new Dictionary<string, string?> { [Model.ProjectLabels.Path] = key, [StackLabels.Key] = key };
        _secrets[key] = new StackFile(key, path.SecretName, path.Pack(omitted), StackLabels.With(path.Stack, labels), null);
        return key;
    }
}
