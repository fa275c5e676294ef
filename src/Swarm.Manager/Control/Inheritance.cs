using Swarm.Manager.Volumes;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>Finds what a service takes over from a removed one: its anonymous volumes, and the name under which it has stored data.</summary>
internal static class Inheritance
{
    /// <summary>Returns the records of the anonymous volumes with which a new single replica continues, as they are to be written.</summary>
    internal static IEnumerable<ServiceVolume> VolumesOf(StoreView view, Service created) =>
        from volume in new VolumeMap(view).UsedBy(created)
        where volume.Anonymous?.Repository == RepositoryOf(created.Spec)
        where view.Services.Find(volume.Anonymous!.ServiceId) is null or { PendingDelete: true }
        let mount = MountClass.Of(created.Spec, MountClass.At(created.Spec.Task, volume.Anonymous!.Target))
        where mount is { Place: MountPlace.Anonymous, IsOwned: true }
        group volume by volume.Anonymous!.Target into generations
        let latest = generations.MaxBy(volume => volume.Meta.CreatedAt)
        select latest with
        {
            Anonymous = latest.Anonymous! with { ServiceId = created.Id },
        };

    internal static IEnumerable<string> Notices(StoreView view, ServiceSpec spec) =>
        from volume in VolumesOf(view, new Service { Spec = spec })
        where volume.HasData() && volume.Writes != VolumeWrites.None
        select $"{TerminalText.Printable(volume.Anonymous!.Target)} continues with the data of the removed service {spec.Annotations.Name}. "
            + $"To start without it, remove the service, and then the volume {volume.Name}";

    /// <summary>Returns the <see cref="Service.DataName"/> for a spec. It changes only if the spec gains the data of another service.</summary>
    internal static string NameOf(StoreView view, ServiceSpec spec, Service? current)
    {
        var known = current?.Spec.Task.Container.Mounts.Select(MountClass.SourceOf) ?? [];
        var gained = MountClass
            .AllOf(spec)
            .Where(mount => mount.IsOwned && mount.HoldsData)
            .Select(mount => mount.Source)
            .Except(known)
            .ToList();
        var predecessors =
            from removed in gained.Count == 0 ? [] : RemovedServices.In(view)
            let hasSameName = LocalName(removed.Annotations) == LocalName(spec.Annotations)
            let hasSameData = removed.Mounts.Any(mount =>
                mount is { ReadOnly: false, Source.Length: > 0 } && gained.Contains(MountClass.SourceOf(mount))
            )
            where hasSameData && (removed.Repository == RepositoryOf(spec) || hasSameName && IsSameProgram(removed, spec))
            where !view.Services.Any(other => !other.PendingDelete && other.Id != current?.Id && other.DataName == removed.NameOfData)
            orderby hasSameName descending
            select removed.NameOfData;
        return predecessors.FirstOrDefault(current?.DataName ?? "");
    }

    internal static string RepositoryOf(ServiceSpec spec) => RemovedService.RepositoryOf(spec.Task.Container.Image);

    /// <summary>A built image is named after its stack, and older managers have recorded no image.</summary>
    private static bool IsSameProgram(RemovedService removed, ServiceSpec spec) =>
        removed.Repository.Length == 0
        || removed.Annotations.Name == spec.Annotations.Name
        || spec.Annotations.Labels.ContainsKey(ProjectLabels.Built);

    private static string LocalName(Annotations service) =>
        service.Labels.TryGetValue(StackName.Label, out var stack) && service.Name.StartsWith($"{stack}_", StringComparison.Ordinal)
            ? service.Name[(stack.Length + 1)..]
            : service.Name;
}
