namespace Swarm.Model;

/// <summary>A label of a volume, or of a service for all its volumes. It lets tasks leave the data behind, or share it.</summary>
public static class VolumeLabel
{
    public const string Name = "swarm.volume";

    internal const string Shared = "shared";
    internal const string Disposable = "disposable";

    public static bool IsDisposable(IReadOnlyDictionary<string, string> labels) => labels.GetValueOrDefault(Name) == Disposable;

    /// <exception cref="FormatException">The service or one of its mounts has the label with an unknown value.</exception>
    public static void Check(ServiceSpec spec)
    {
        if (PlacesIn(spec).Any(labels => labels.GetValueOrDefault(Name) is not (null or "" or Disposable or Shared)))
        {
            throw new FormatException($"invalid value of label {Name}: expected {Disposable} or {Shared}");
        }
    }

    /// <summary>Returns the labels of a service's mounts, and its own.</summary>
    internal static IEnumerable<ImmutableSortedDictionary<string, string>> PlacesIn(ServiceSpec spec) =>
        spec.Task.Container.Mounts.Select(mount => mount.VolumeLabels).Append(spec.Annotations.Labels);
}
