using Swarm.Compose.Conversion;
using Swarm.Compose.Transport;
using Swarm.Engine.Volumes;
using SourceKind = Swarm.Model.SourceKind;

namespace Swarm.Compose.Mounts;

/// <summary>Does with the files of each source what the rules say, and words their refusals.</summary>
/// <param name="matches">Returns whether the hash of a secret belongs to an archive.</param>
internal sealed class FileDelivery(StackState state, Remarks remarks, bool forces, Func<string?, byte[], bool> matches)
{
    /// <summary>The kind of the source that fills each volume, and the key of its secret.</summary>
    private readonly Dictionary<string, (SourceKind Kind, string? Key)> _roots = [];

    internal Dictionary<string, StackFile> Secrets { get; } = [];

    internal List<DataUpload> Uploads { get; } = [];

    /// <summary>Returns the key of the secret with the files of a source, if it has one. A directory comes before its parts.</summary>
    /// <param name="omitted">The paths inside it that have volumes of their own.</param>
    internal (string? Key, ProjectSource Source) Choose(ProjectSource source, IReadOnlyCollection<string> omitted)
    {
        try
        {
            CompareWithFormerHome(source);
            if (!source.IsRoot)
            {
                return (source is { Home: InCopy, Here.Exists: true } ? Send(source, omitted) : ForPart(source), source);
            }

            var isUnchanged = new Lazy<bool>(() => matches(state.MarkOf(source.Home.Name), source.Here.Pack(omitted)));
            var bringsData = source.Volume.Content is null or { Version: SentFiles.NoVersion } || source.Here.HasData(omitted);
            source = source with { IsUnchanged = isUnchanged, BringsData = bringsData };
            (var delivery, source) = MountRules.Apply(MountRules.Deliveries, source);
            _roots[source.Home.Name] = (source.Kind, Deliver(delivery, source, omitted));
            return (_roots[source.Home.Name].Key, source);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            var (use, data) = (source.Main, source.Main.LineFor(SourceKind.Data));
            var first = source.Kind == SourceKind.Data ? "Only a single replica gets more" : $"If it is data, write {data}";
            const string others = "Mount only what the task needs, build it into the image, or put it on the nodes and write";
            remarks.Refuse(use, $"cannot send {source.Path}: {e.Message}. {first}. {others} {use.LineFor(SourceKind.Node)}");
            return (null, source);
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
        var former = source.Former
            ?? state.Former.Find(mount =>
                mount.Target == use.Target && (mount.Service == use.Service.Name || state.HasLeft(mount.Service))
            );
        var isLeft =
            former?.Home is not InVolume volume
            || (volume.Subpath is null && volume.Name != source.Home.Name && !state.HasData(volume.Name));
        var mayHoldData = source is { Kind: SourceKind.Undeclared or SourceKind.Data, Here.IsFile: false };
        if (!forces && isLeft && mayHoldData && former?.Kind == SourceKind.Undeclared)
        {
            remarks.RefuseExtraFiles(use, former.ContentKey, (file, _) =>
                $"{use.Details.Place}: the deployment would delete files of {source.Path}, such as {file}. "
                + $"Deploy from a checkout that has them. If they are the project's files, write {use.LineFor(SourceKind.Files)}"
            );
        }
    }

    /// <summary>A part of a directory gets the files of that directory.</summary>
    private string? ForPart(ProjectSource source)
    {
        if (source is { Kind: SourceKind.Undeclared, Here.HasContent: true, Home: InVolume volume } && !Follows(volume.Name))
        {
            remarks.Problems.Add(
                Remarks.Choice(source.Main, $"{source.Path} is inside the data of {volume.Root}, so its edits cannot arrive")
            );
        }

        return _roots.GetValueOrDefault(source.Home.Name).Key;
    }

    private string? Deliver(Delivery delivery, ProjectSource source, IReadOnlyCollection<string> omitted)
    {
        var (path, use, volume) = (source.Path, source.Main, source.Home.Name);
        switch (delivery)
        {
            case Delivery.Keep:
                WarnIfUnsent(source);
                return Keep(volume);
            case Delivery.Stream:
                Uploads.Add(new($"{path}", source.Here, omitted, volume, source.Volume.IsKnown));
                return null;
            case Delivery.Send when source.Kind == SourceKind.Data && source.Here.HasData(omitted):
                remarks.Warn(use, $"{path} is sent without its times and .git, which only a single replica gets");
                return Send(source, omitted);
            case Delivery.Update when !forces:
                remarks.RefuseExtraFiles(use, volume, (file, _) =>
                    Remarks.Choice(use, $"the deployment would delete files of {path}, such as {file}")
                );
                return Send(source, omitted);
            case Delivery.Missing:
                remarks.Refuse(
                    use,
                    $"{path} does not exist here: restore its files, or write {use.LineFor(SourceKind.Data)} to keep what the cluster has"
                );
                return null;
            case Delivery.Conflict:
                var verb = state.MarkOf(volume) is null ? "may have" : "has";
                remarks.Problems.Add(Remarks.Choice(use, $"{path} {verb} changed here, and tasks have written to it"));
                return null;
            case Delivery.Unknown when !forces:
                remarks.Problems.Add(Remarks.Choice(use, $"{path} has changed here, and no node can say whether tasks have written to it"));
                return null;
            default:
                return Send(source, omitted);
        }
    }

    private void WarnIfUnsent(ProjectSource source)
    {
        var (path, use, volume) = (source.Path, source.Main, source.Home.Name);
        var text = source switch
        {
            { Kind: not SourceKind.Data } or { Here.HasContent: false } or { IsVacant: true } => null,
            { Volume.IsKnown: false } => $"{path} is not sent, because the data of {source.Home} is missing or in doubt. "
                + $"To use these files instead, scale its services to 0, "
                + $"run `swarm volume recover {volume} --empty`, and deploy again",
            { Former.Home: InCopy } => $"{path} returns to what tasks once wrote in {source.Home}, so its files here are not sent",
            { HasReplicas: true } when state.ArchiveIn(volume) is null =>
                $"{path} is not sent, so its volumes on further nodes begin empty",
            { Declared: null } => $"{path} is data, so its files here are not sent. To confirm that, write {use.LineFor(SourceKind.Data)}. "
                + "`swarm cp` copies files to the task",
            _ when !state.Current.Exists(mount => mount.Home.Name == volume) =>
                $"{path} is not sent, because the stack continues with the earlier {source.Home}. "
                    + $"To replace that data, run `swarm stack rm {path.Stack}` and `swarm volume rm {volume}`, and deploy again",
            _ => null,
        };
        if (text is not null)
        {
            remarks.Warn(use, text);
        }
    }

    /// <summary>The services keep the version that the volume has, because another would replace their tasks for nothing.</summary>
    private string? Keep(string volume)
    {
        if (state.ArchiveIn(volume) is not { Name: var name })
        {
            return null;
        }

        Secrets[name] = new StackFile(name, name, null, new Dictionary<string, string?>(), null);
        return name;
    }

    private string Send(ProjectSource source, IReadOnlyCollection<string> omitted)
    {
        var (path, key) = (source.Path, $"{source.Path}");
        var labels = new Dictionary<string, string?> { [Model.ProjectLabels.Path] = key, [StackLabels.Key] = key };
        Secrets[key] = new StackFile(key, path.SecretName, source.Here.Pack(omitted), StackLabels.With(path.Stack, labels), null);
        return key;
    }
}
