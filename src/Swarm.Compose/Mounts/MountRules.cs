using Swarm.Api.Wire;

namespace Swarm.Compose.Mounts;

/// <summary>Where the tasks find a source of bind mounts.</summary>
internal abstract record Home;

/// <summary>At the same path on each node.</summary>
internal sealed record OnNode : Home;

/// <summary>In a copy for each task.</summary>
internal sealed record InCopy : Home;

/// <param name="Root">The path that the volume stands for: the source, or a directory above it.</param>
internal sealed record InVolume(ProjectPath Root, bool IsFile) : Home
{
    internal string Name => IsFile ? Root.FileVolume : Root.FolderVolume;
}

/// <summary>Decides the <see cref="Home"/> of each source, by the table in docs/guide/stacks.md.</summary>
/// <param name="survey">What the nodes have. It has no nodes if the engine cannot say.</param>
/// <param name="bound">The sources of the bind mounts of the deployed services.</param>
internal sealed class MountRules(StackPaths survey, IReadOnlySet<string> bound, Action<string> warn, Action<string> refuse)
{
    internal Dictionary<ProjectPath, Home> Homes { get; } = [];

    private bool HaveAllAnswered => survey.Nodes.Length > 0 && survey.Nodes.All(node => node.HasAnswered);

    internal bool HasData(string pathOrVolume) => survey.Nodes.Any(node => node.WithData.Contains(pathOrVolume));

    /// <summary>Decides on one source. The directories above it come first.</summary>
    internal void Decide(ProjectPath path, IReadOnlyList<BindUse> uses)
    {
        var place = uses[0].Bind.Place;
        if (StaysOnNodes(path, uses))
        {
            Homes[path] = new OnNode();
            CheckOnNodes(path, uses);
        }
        else if (survey.Nodes.Length == 0)
        {
            refuse($"{place}: this engine cannot pass {path} on to its nodes: upgrade it, or write a path that the nodes have");
        }
        else if (!path.Exists && uses.Any(use => use.Mount.BindOptions?.CreateMountpoint == false))
        {
            refuse($"{place}: {path} does not exist, and create_host_path is false: create it");
        }
        else if (VolumeOf(path, uses) is { } volume)
        {
            Homes[path] = volume;
            CheckVolume(volume, path, uses);
        }
        else
        {
            Homes[path] = new InCopy();
            CheckCopy(path, uses);
        }
    }

    private bool StaysOnNodes(ProjectPath path, IReadOnlyList<BindUse> uses)
    {
        var (isOnlyOnClient, wasSent) = (HaveAllAnswered && !HasData(path.Full) && path.HasContent, uses.Any(use => use.WasSent));
        if (!uses.Any(use => use.Bind.IsRelative))
        {
            // Many files write ${PWD}/nginx.conf.
            return !path.IsInProject || HasData(path.Full) || !(isOnlyOnClient || wasSent);
        }

        if (bound.Contains(path.Full))
        {
            return !isOnlyOnClient;
        }

        if (wasSent || IsKnown(path.FolderVolume) || IsKnown(path.FileVolume))
        {
            return false;
        }

        var isOnAllNodes = HaveAllAnswered && survey.Nodes.All(node => node.WithData.Contains(path.Full));
        var isSharedData = !path.IsFile && uses.Any(use => use is { Writes: true, IsSingle: false, Consent: not "disposable" });
        return (isOnAllNodes && (!path.HasContent || isSharedData))
            || (!isOnlyOnClient && path.Parents.Any(parent => bound.Contains(parent.Full)));
    }

    private InVolume? VolumeOf(ProjectPath path, IReadOnlyList<BindUse> uses)
    {
        var own = new InVolume(path, path.IsFile || IsKnown(path.FileVolume));
        var keeps = uses.Any(use => use.Writes && (use.Consent != "disposable" || !path.HasContent));
        if (MayHaveData(own.Name) && (keeps || !path.HasContent))
        {
            return own;
        }

        if (!path.MayHoldData || (path.HasContent && !uses.All(use => use.IsSingle)))
        {
            return null;
        }

        var outer = IsKnown(own.Name) ? null : path.Parents.FirstOrDefault(Holds);
        if (outer is not null)
        {
            return new InVolume(outer, IsFile: false);
        }

        return keeps ? own : null;

        // In one volume with the whole project, the first write of a database would stop the updates of all other files.
        bool Holds(ProjectPath parent) =>
            parent.Contains(path.Folder)
                ? HasData(parent.FolderVolume) && !path.HasContent
                : HasData(parent.FolderVolume) || Homes.GetValueOrDefault(parent) == new InVolume(parent, IsFile: false);
    }

    private void CheckOnNodes(ProjectPath path, IReadOnlyList<BindUse> uses)
    {
        var place = uses[0].Bind.Place;
        if (uses.Any(use => use.Bind.IsRelative))
        {
            warn($"{place}: {path} is not sent: the stack keeps using {path.Full} on the nodes");
        }

        if (Nodes(node => node.OfDocker.Contains(path.Full)) is { } withDocker)
        {
            warn($"{place}: on {withDocker}, {path.Full} belongs to Docker, so the task sees that engine and not this cluster");
        }
        else if (Path.GetFileName(path.Full) == "docker.sock" && survey.Nodes.Length > 1)
        {
            warn($"{place}: the task gets the API of its node, which lists only the containers there, and services only on a manager");
        }

        if (Nodes(node => node.HasAnswered && !node.Existing.Contains(path.Full)) is { } without)
        {
            var result = uses[0].Mount.BindOptions?.CreateMountpoint == false ? "is rejected" : "gets an empty directory";
            warn($"{place}: {path.Full} does not exist on {without}, where a task {result}. Only relative paths are sent");
        }
    }

    private void CheckVolume(InVolume volume, ProjectPath path, IReadOnlyList<BindUse> uses)
    {
        if (
            survey.Nodes.Length > 1
            && !uses.All(use => use.IsGlobal)
            && uses.FirstOrDefault(use => use is { IsSingle: false, Consent: null }) is { } many
        )
        {
            refuse(
                $"{many.Bind.Place}: tasks on several nodes cannot share the data in {path}: "
                    + "use one replica, or a volume on a file server. "
                    + $"With {Model.VolumeLabel.Name}={Model.VolumeLabel.Shared} in deploy.labels, each node has its own"
            );
        }

        if (IsKnown(volume.Name))
        {
            return;
        }

        CheckLeftBehind(path, uses);
        if (!path.Exists && LooksLikeFile(path))
        {
            warn($"{uses[0].Bind.Place}: {path} does not exist, so the task gets an empty directory");
        }
    }

    private void CheckCopy(ProjectPath path, IReadOnlyList<BindUse> uses)
    {
        var place = uses[0].Bind.Place;
        if (!path.Exists && (LooksLikeFile(path) || uses.Any(use => use.WasSent)))
        {
            refuse($"{place}: {path} does not exist: create it, or remove the mount");
        }
        else if (!path.Exists)
        {
            warn($"{place}: {path} does not exist, so the task gets an empty directory");
        }
        else if (HasData(path.FolderVolume) && uses.Any(use => use.DeployedMount?.Source == path.FolderVolume))
        {
            warn($"{place}: tasks now get {path} as it is here. What they have written stays in volume {path.FolderVolume}");
        }
        else if (path.MayHoldData && uses.FirstOrDefault(use => use is { Writes: true, Consent: null }) is { } writer)
        {
            warn(
                $"{writer.Bind.Place}: each task gets its own copy of {path}, and what it writes there ends with it. "
                    + "If it only reads, add :ro"
            );
        }
    }

    /// <summary>Finds the data of earlier deployments, without which a new volume would start.</summary>
    private void CheckLeftBehind(ProjectPath path, IReadOnlyList<BindUse> uses)
    {
        foreach (var use in uses)
        {
            if (use.DeployedMount is { Type: "bind", ReadOnly: not true, Source: { } old } && (HasData(old) || !HaveAllAnswered))
            {
                refuse(
                    $"{use.Bind.Place}: the service has its data in {old} on the nodes: "
                        + "write that path, or remove the service to start without it"
                );
                return;
            }
        }

        if (Nodes(node => node.WithData.Contains(path.Full)) is not { } nodes)
        {
            return;
        }

        var message = $"{uses[0].Bind.Place}: {path} becomes a volume, so tasks do not use {path.Full} on {nodes}";
        if (path.HasContent)
        {
            warn($"{message}. To use it, write the absolute path");
        }
        else
        {
            refuse($"{message}, which has data: write the absolute path and constrain the service, or move that data away");
        }
    }

    private static bool LooksLikeFile(ProjectPath path) =>
        Path.GetExtension(Path.GetFileName(path.Full).TrimStart('.')) is not ("" or ".d");

    private bool IsKnown(string volume) => survey.Recorded.Contains(volume) || survey.Nodes.Any(node => node.Existing.Contains(volume));

    private bool MayHaveData(string volume) =>
        HasData(volume) || (IsKnown(volume) && !survey.Nodes.Any(node => node.Existing.Contains(volume)));

    private string? Nodes(Func<PathsOfNode, bool> condition) =>
        survey.Nodes.Any(condition) ? string.Join(", ", survey.Nodes.Where(condition).Select(node => node.Name)) : null;
}
