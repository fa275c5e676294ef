using Swarm.Manager.Features.Volumes;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>Finds what a service takes over from a removed one: its anonymous volumes, and the name of its data.</summary>
public static class Inheritance
{
    private static readonly TableIndex<Service> ByDataName = new(service =>
        service is { PendingDelete: false, DataName.Length: > 0 } ? [service.DataName] : []
    );

    /// <summary>Returns the records of the anonymous volumes with which a new single replica continues, changed to name it.</summary>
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

    public static IEnumerable<string> Notices(StoreView view, ServiceSpec spec) =>
        from volume in VolumesOf(view, new Service { Spec = spec })
        where volume.HasData() && volume.Writes != VolumeWrites.None
        let target = TerminalText.Printable(volume.Anonymous!.Target)
        select $"{target} continues with the data of the removed service {spec.Annotations.Name}. "
            + $"To start without it, remove the service, and then the volume {volume.Name}";

    /// <summary>
    /// Returns the <see cref="Service.DataName"/> for a spec. That of an existing service changes only if other data takes the place of
    /// its own.
    /// </summary>
    internal static string NameOf(StoreView view, ServiceSpec spec, Service? current)
    {
        var (before, own) = (current is null ? null : DataOf(current.Spec), DataOf(spec));
        var isGained = before is null || own.Exists(data => before.Exists(old => old.Target == data.Target && old.Name != data.Name));
        if (own.Count == 0 || !isGained)
        {
            return current?.DataName ?? "";
        }

        var names = own.Select(data => data.Name).Except(before?.Select(old => old.Name) ?? []).ToList();
        var heirs = view.Services.In(ByDataName);
        var predecessors =
            from removed in RemovedServices.In(view)
            where IsTakenOver(removed, spec, names) && IsSameProgram(removed, spec)
            where heirs[removed.NameOfData].All(other => other.Id == current?.Id)
            orderby removed.Annotations.Name == spec.Annotations.Name descending, HasSameLocalName(removed, spec) descending
            select removed.NameOfData;
        return predecessors.FirstOrDefault(current?.DataName ?? "");
    }

    internal static string RepositoryOf(ServiceSpec spec) => RemovedService.RepositoryOf(spec.Task.Container.Image);

    /// <summary>Returns the sources that a service has to itself, as its first slot names them.</summary>
    private static List<(string Name, string Target)> DataOf(ServiceSpec spec) =>
        [
            .. from mount in MountClass.AllOf(spec)
            where mount is { IsOwned: true, HoldsData: true, Source.Length: > 0 }
            select (NameScope.Of(VolumeMap.Prototype(new() { Spec = spec }, 1), mount.Source).Name, mount.Mount.Target),
        ];

    /// <summary>Unrelated services mount the same paths, such as /etc/localtime. So paths count only if no data is left out.</summary>
    private static bool IsTakenOver(RemovedService removed, ServiceSpec spec, List<string> names)
    {
        var data = DataOf(
            new()
            {
                Annotations = removed.Annotations,
                Task = new() { Container = new() { Mounts = removed.Mounts } },
            }
        );
        var common = data.FindAll(one => names.Contains(one.Name));
        var isComplete = common.Count == data.Count || removed.Annotations.Name == spec.Annotations.Name;
        return common.Exists(one => isComplete || !one.Name.StartsWith('/'));
    }

    /// <summary>A built image is named after its stack, and older managers have recorded no image.</summary>
    private static bool IsSameProgram(RemovedService removed, ServiceSpec spec)
    {
        var mayBeRenamed = removed.Repository.Length == 0 || spec.Annotations.Labels.ContainsKey(ProjectLabels.Built);
        return removed.Repository == RepositoryOf(spec)
            || removed.Annotations.Name == spec.Annotations.Name
            || (mayBeRenamed && HasSameLocalName(removed, spec));
    }

    private static bool HasSameLocalName(RemovedService removed, ServiceSpec spec) =>
        LocalName(removed.Annotations) == LocalName(spec.Annotations);

    private static string LocalName(Annotations service) =>
        service.Labels.TryGetValue(StackName.Label, out var stack) && service.Name.StartsWith($"{stack}_", StringComparison.Ordinal)
            ? service.Name[(stack.Length + 1)..]
            : service.Name;
}
