using Swarm.Model.Templates;
using SourceKind = Swarm.Model.SourceKind;

namespace Swarm.Compose.Mounts;

/// <summary>Finds the sources that would not give their tasks what one machine gives them.</summary>
internal sealed class SourceChecks(StackState state, IReadOnlyList<ProjectSource> sources, Remarks remarks, bool forces)
{
    internal void Check(ProjectSource source)
    {
        var (path, use) = (source.Path, source.Main);
        var mustExist = source.Uses.Any(one => one.Mount.BindOptions?.CreateMountpoint == false);
        if (source.Uses.FirstOrDefault(other => other.Details.Declared is { } kind && kind != source.Declared) is { } second)
        {
            remarks.Refuse(second, $"another mount declares {path} as {Model.MountRecord.NameOf(source.Kind)}: a source has one kind");
        }
        else if (source.Home is OnNode)
        {
            CheckOnNodes(source);
        }
        else if (state.Survey.Nodes.Length == 0)
        {
            remarks.Refuse(use, $"this engine cannot pass {path} on to its nodes: write a path that the nodes have");
        }
        else if (mustExist && !source.Here.Exists && !state.IsKnown(source.Home.Name))
        {
            remarks.Refuse(use, $"{path} does not exist, and create_host_path is false: create it");
        }
        else if (source.Home is InVolume)
        {
            CheckVolume(source);
        }
        else
        {
            CheckCopy(source);
        }
    }

    /// <summary>It decides only how loudly a missing source is reported.</summary>
    private static bool LooksLikeFile(ProjectPath path) =>
        Path.GetExtension(Path.GetFileName(path.Full).TrimStart('.')) is not ("" or ".d");

    private void CheckOnNodes(ProjectSource source)
    {
        var (full, use) = (source.Home.Name, source.Main);
        if (source is { IsRelative: true, Declared: null })
        {
            remarks.Warn(
                use,
                $"{source.Path} is not sent: the stack uses {full} on the nodes. To confirm that, write {use.LineFor(SourceKind.Node)}"
            );
        }

        var looksForFiles = source is { Former: null, HasReplicas: false } && !MachinePaths.Include(full);
        if (looksForFiles && state.Nodes(node => !node.HasAnswered) is { } silent)
        {
            remarks.Warn(use, $"{silent} did not answer. If the files of {full} are there, constrain the service to that node");
        }

        if (state.Nodes(node => node.OfDocker.Contains(full)) is { } withDocker)
        {
            remarks.Warn(use, $"on {withDocker}, {full} belongs to Docker, so the task sees that engine and not this cluster");
        }

        var hasNode = state.OnlyNodeOf(source) is not null || state.HoldersOf(full).Length > 0;
        if (!hasNode && state.Nodes(node => node.HasAnswered && !node.Existing.Contains(full)) is { } without)
        {
            var result = use.Mount.BindOptions?.CreateMountpoint == false ? "is rejected" : "gets an empty directory";
            remarks.Warn(use, $"{full} does not exist on {without}, where a task {result}. Only relative paths are sent");
        }
    }

    private void CheckVolume(ProjectSource source)
    {
        var (path, use) = (source.Path, source.Main);
        var many = source.Uses.FirstOrDefault(one => !one.Spec.IsSingle() && one.Class is { IsDisposable: false, IsShared: false });
        if (many is not null && state.Survey.Nodes.Length > 1 && !source.Uses.All(one => one.Class.Copies == MountCopies.PerNode))
        {
            RefuseSharing(source, many);
        }

        WarnIfSeparate(source);
        if (state.IsKnown(source.Home.Name) || source.Former is not null)
        {
            return;
        }

        if (!source.Here.Exists && LooksLikeFile(path))
        {
            remarks.Warn(use, $"{path} does not exist, so the task gets an empty directory");
        }

        if (state.HasData(path.Full) && !forces)
        {
            remarks.RefuseExtraFiles(use, path.Full, (file, node) =>
                $"{use.Details.Place}: {path} becomes a volume without the data in {path.Full} on {node}, such as {file}. "
                + $"To use that data, write {use.LineFor(SourceKind.Node)} and constrain the service to that node. "
                + "--force starts without it"
            );
        }
    }

    private void CheckCopy(ProjectSource source)
    {
        var (path, use) = (source.Path, source.Main);
        var reader = source.Uses.FirstOrDefault(one => !one.Writes && one.Service.Key != use.Service.Key);
        if (
            source is { Former: null, Declared: null }
            && state.Records.Foreign?.FirstOrDefault(other => other.Path == $"{path}") is { } foreign
        )
        {
            remarks.Refuse(
                use,
                $"service {foreign.Service} of another stack writes its {path} to volume {foreign.Volume}. "
                    + $"To see those files, mount that as an external volume. Otherwise write {use.LineFor(SourceKind.Files)}"
            );
        }
        else if (!source.Here.Exists && (LooksLikeFile(path) || source.IsWritable || source.Former?.Archive is not null))
        {
            remarks.Refuse(use, $"{path} does not exist: create it, or remove the mount");
        }
        else if (!source.Here.Exists)
        {
            remarks.Warn(use, $"{path} does not exist, so the task gets an empty directory");
        }
        else if (source is { Kind: SourceKind.Undeclared, Split: { } split } and not { HadCopies: true, HadReplicas: true })
        {
            RefuseSharing(source, split);
        }
        else if (source is { Kind: SourceKind.Undeclared, IsWritable: true, HadCopies: false } && reader is not null)
        {
            RefuseSharing(source, reader);
        }
        else if (source.Declared is null)
        {
            WarnIfSeparate(source);
            CheckParts(source);
        }
    }

    /// <summary>Replicas cannot mount the volumes inside their directory. The whole project is mostly mounted for its code.</summary>
    private void CheckParts(ProjectSource copy)
    {
        foreach (var part in sources.Where(part => copy.HasReplicas && part.Home is InVolume && copy.Path.Contains(part.Path.Full)))
        {
            var text =
                $"the replicas do not see what tasks write to {part.Path}: use one replica, or write {copy.Main.LineFor(SourceKind.Files)}";
            if (copy.Path.Contains(copy.Path.Folder) || (part.Former is not null && copy.Former?.Spec.IsSingle() == false))
            {
                remarks.Warn(copy.Main, text);
            }
            else
            {
                remarks.Refuse(copy.Main, text);
            }
        }
    }

    private void RefuseSharing(ProjectSource source, MountUse use)
    {
        var (path, main) = (source.Path, source.Main);
        var files = source.Here.Exists
            ? $"\n      - {main.LineFor(SourceKind.Files)}   # send the project's files, and keep or share no writes"
            : "";
        remarks.Refuse(
            use,
            $"tasks on several nodes cannot share the data in {path}: use one replica, or a volume on a file server. Or write:{files}\n"
                + $"      - {main.LineFor(SourceKind.Data)}    # with max_replicas_per_node: 1, each node has its own data"
        );
    }

    /// <summary>On one machine, a file of a directory and the target of a link show what is written through another mount.</summary>
    private void WarnIfSeparate(ProjectSource source)
    {
        var other = sources.FirstOrDefault(other =>
            other.Home is InVolume
            && other.Home != source.Home
            && (other.Here.Real == source.Here.Real || (source.Home is InCopy && other.Path.Contains(source.Path.Full)))
        );
        if (other is not null)
        {
            remarks.Warn(
                source.Main,
                $"{source.Path} does not show what tasks write to {other.Path}. If it must, mount {other.Path} instead"
            );
        }
    }
}
