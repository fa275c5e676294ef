namespace Swarm.Model.Templates;

/// <summary>A directory on a node that a task mounts by a name which its successors on any node would also use.</summary>
/// <param name="IsPerSlot">Whether other slots of the service have other names.</param>
public sealed record NamedVolume(string Name, bool IsPerSlot, Mount Mount)
{
    /// <summary>Whether its mount has no source, so that only the cluster's record gives it its name.</summary>
    internal bool IsAnonymous => Mount.Source.Length == 0;

    /// <summary>Returns whether tasks of this spec may have such volumes. It expands no template.</summary>
    public static bool MayBeIn(TaskSpec spec) => spec.Container.Mounts.Any(IsLocal);

    public static IEnumerable<NamedVolume> Of(SwarmTask task)
    {
        TaskTemplate[]? templates = null;
        foreach (var mount in task.Spec.Container.Mounts.Where(IsLocal))
        {
            if (!mount.Source.Contains("{{", StringComparison.Ordinal))
            {
                yield return new NamedVolume(mount.Source, IsPerSlot: false, mount);
                continue;
            }

            // The expansions show what a name depends on, however its template is written.
            templates ??= [Variant(task, "a", task.Slot), Variant(task, "b", task.Slot), Variant(task, "a", task.Slot + 1)];
            if (Expand(templates, mount.Source) is [{ Length: > 0 } name, var ofSuccessor, var ofNextSlot] && name == ofSuccessor)
            {
                yield return new NamedVolume(name, name != ofNextSlot, mount);
            }
        }
    }

    public static bool IsMountedBy(SwarmTask task, string name) => NamesIn(task).Contains(name);

    /// <summary>Also names the anonymous volumes that the task was given, or has reported.</summary>
    internal static IEnumerable<string> NamesIn(SwarmTask task) =>
        Of(task)
            .Select(volume => volume.Name)
            .Concat(KeptVolumes.Parse(task.InheritedVolumes).Concat(KeptVolumes.UsedBy(task)).Select(volume => volume.Name));

    internal static bool IsLocal(Mount mount) =>
        mount is { Type: MountType.Volume, Source.Length: > 0, VolumeDriver: null or { Name: "" or "local", Options.IsEmpty: true } };

    private static TaskTemplate Variant(SwarmTask task, string mark, ulong slot) =>
        new(
            task with
            {
                Id = mark,
                Name = mark,
                NodeId = mark,
                Slot = slot,
            },
            new NodeDescription
            {
                Hostname = mark,
                Platform = new Platform { Architecture = mark, Os = "linux" },
            }
        );

    private static string[] Expand(TaskTemplate[] templates, string source)
    {
        try
        {
            return Array.ConvertAll(templates, template => template.Expand(source));
        }
        catch (TemplateException)
        {
            // The node rejects such a task, and reports this error.
            return [];
        }
    }
}
