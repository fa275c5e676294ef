namespace Swarm.Model.Templates;

/// <summary>A directory on a node that a task mounts by a name which its successors on any node would also use.</summary>
/// <param name="IsPerSlot">Whether other slots of the service have other names.</param>
public sealed record NamedVolume(string Name, bool IsPerSlot, Mount Mount)
{
    /// <summary>Whether its mount has no source, so that only the cluster's record gives it its name.</summary>
    public bool IsAnonymous => Mount.Source.Length == 0;

    /// <summary>Returns whether tasks of this spec may have such volumes. It expands no template.</summary>
    public static bool MayBeIn(TaskSpec spec) => spec.Container.Mounts.Any(IsLocal);

    public static IEnumerable<NamedVolume> Of(SwarmTask task) =>
        from mount in task.Spec.Container.Mounts.Where(IsLocal)
        let scope = NameScope.Of(task, mount.Source)
        where scope is { Name.Length: > 0, IsPerNode: false, IsPerTask: false }
        select new NamedVolume(scope.Name, scope.IsPerSlot, mount);

    public static bool IsMountedBy(SwarmTask task, string name) => NamesIn(task).Contains(name);

    /// <summary>Also names the anonymous volumes that the task was given, or has reported.</summary>
    public static IEnumerable<string> NamesIn(SwarmTask task) =>
        Of(task)
            .Select(volume => volume.Name)
            .Concat(KeptVolumes.Parse(task.InheritedVolumes).Concat(KeptVolumes.UsedBy(task)).Select(volume => volume.Name));

    /// <summary>Returns whether the mount asks for a <see cref="MountPlace.Volume"/>.</summary>
    internal static bool IsLocal(Mount mount) =>
        mount is { Type: MountType.Volume, Source.Length: > 0, VolumeDriver: null or { Name: "" or "local", Options.IsEmpty: true } };
}
