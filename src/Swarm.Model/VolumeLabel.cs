namespace Swarm.Model;

/// <summary>A label of a volume, or of a service for all its volumes. It lets tasks leave the data behind, or share it.</summary>
public static class VolumeLabel
{
    public const string Name = "swarm.volume";

    public const string Shared = "shared";
    public const string Disposable = "disposable";

    /// <summary>A label of a service with the targets of its disposable mounts. A bind mount has no labels of its own.</summary>
    public const string DisposableTargets = $"{Name}.{Disposable}";

    public static bool IsDisposable(IReadOnlyDictionary<string, string> labels) => labels.GetValueOrDefault(Name) == Disposable;

    public static bool IsDisposable(IReadOnlyDictionary<string, string> ofService, Mount mount) =>
        IsDisposable(ofService) || IsDisposable(mount.VolumeLabels) || TargetsIn(ofService).Contains(mount.Target.TrimEnd('/'));

    internal static bool IsShared(IReadOnlyDictionary<string, string> labels) => labels.GetValueOrDefault(Name) == Shared;

    /// <exception cref="FormatException">The service or one of its mounts has the label with an unknown value.</exception>
    public static void Check(ServiceSpec spec)
    {
        if (PlacesIn(spec).Any(labels => labels.GetValueOrDefault(Name) is not (null or "" or Disposable or Shared)))
        {
            throw new FormatException($"invalid value of label {Name}: expected {Disposable} or {Shared}");
        }

        if (TargetsIn(spec.Annotations.Labels).Any(target => !target.StartsWith('/')))
        {
            throw new FormatException($"invalid value of label {DisposableTargets}: expected the targets of mounts, such as /cache,/tmp");
        }

        if (spec.Task.Container.Mounts.Any(mount => mount.VolumeLabels.ContainsKey(DisposableTargets)))
        {
            throw new FormatException($"{DisposableTargets} is a label of services: give a volume the label {Name}={Disposable}");
        }
    }

    /// <summary>Returns the labels of a service's mounts, and its own.</summary>
    public static IEnumerable<ImmutableSortedDictionary<string, string>> PlacesIn(ServiceSpec spec) =>
        spec.Task.Container.Mounts.Select(mount => mount.VolumeLabels).Append(spec.Annotations.Labels);

    private static IEnumerable<string> TargetsIn(IReadOnlyDictionary<string, string> labels) =>
        labels
            .GetValueOrDefault(DisposableTargets, "")
            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(target => target.TrimEnd('/'));
}
