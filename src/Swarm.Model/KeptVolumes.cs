using MessagePack;

namespace Swarm.Model;

/// <summary>The anonymous volumes that a node has for one slot of a service, as an older leader has recorded them.</summary>
[MessagePackObject]
public sealed record KeptVolumes : VersionedRecord
{
    [Key(0)]
    public string ServiceId { get; init; } = "";

    [Key(1)]
    public ulong Slot { get; init; }

    /// <summary>Has a line NAME:TARGET for each volume.</summary>
    [Key(2)]
    public string Mounts { get; init; } = "";

    /// <summary>The named volumes that the slot's last task had to itself, one in each line.</summary>
    [Key(3)]
    public string Beside { get; init; } = "";

    public static string Format(IEnumerable<(string Name, string Target)> volumes) =>
        string.Join('\n', volumes.Select(volume => $"{volume.Name}:{volume.Target}"));

    public static IEnumerable<(string Name, string Target)> Parse(string? mounts) =>
        from line in (mounts ?? "").Split('\n')
        let fields = line.Split(':', 2)
        where fields.Length == 2
        select (fields[0], fields[1]);

    /// <summary>Returns the anonymous volumes on which a task has run, except for the disposable ones.</summary>
    public static IEnumerable<(string Name, string Target)> UsedBy(SwarmTask task) =>
        Parse(task.Status.Container?.AnonymousMounts).Where(volume => !IsDisposable(task.Spec, volume.Target));

    /// <summary>Returns whether a task gets an anonymous volume of an earlier one.</summary>
    public static bool Inherits(SwarmTask task, SwarmTask earlier) =>
        Parse(task.InheritedVolumes).Intersect(UsedBy(earlier)).Any(volume => !IsDisposable(task.Spec, volume.Target));

    /// <summary>The labels of the service do not count here, because a task keeps those with which it was created.</summary>
    private static bool IsDisposable(TaskSpec spec, string target) =>
        spec.Container.Mounts.Any(mount => mount.Target.TrimEnd('/') == target && VolumeLabel.IsDisposable(mount.VolumeLabels));
}
