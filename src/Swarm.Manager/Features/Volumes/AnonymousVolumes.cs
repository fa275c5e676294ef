using System.Text.RegularExpressions;
using Swarm.Model;
using Swarm.Model.Templates;

namespace Swarm.Manager.Features.Volumes;

/// <summary>An anonymous volume of a service, and the node on which it was seen.</summary>
public sealed record AnonymousVolume(string Name, string NodeId, AnonymousMount Mount);

/// <summary>Finds the anonymous volumes of a service. If it is scaled up, only one slot keeps them.</summary>
public static partial class AnonymousVolumes
{
    /// <summary>A worker chooses the number and the names of the volumes that it reports.</summary>
    private const int MaxPerTask = 64;

    /// <summary>Returns them if the service keeps them: it has one replica, or has had one while they were recorded.</summary>
    internal static List<AnonymousVolume> KeptBy(VolumeMap map, Service? service)
    {
        if (service is not { PendingDelete: false, Spec.Mode: ServiceMode.Replicated })
        {
            return [];
        }

        // The last tasks of a service that was scaled to 0 may have been several.
        var isSingle = service.Spec.Replicas == 1 && MountClass.IsSingle(service.Spec);
        var isAsked = isSingle || service.Spec.Annotations.Labels.ContainsKey(ProjectLabels.KeepsVolumes);
        if (!isAsked && !Recorded(map, service).Any())
        {
            return [];
        }

        return Of(map, service)
            .FindAll(volume => !VolumeLabel.IsDisposable(service.Spec.Annotations.Labels, new Mount { Target = volume.Mount.Target }));
    }

    /// <summary>Returns them whether the service keeps them or not. For each target, a task that holds its slot knows best.</summary>
    public static List<AnonymousVolume> Of(VolumeMap map, Service service)
    {
        var recorded = Recorded(map, service).ToList();
        var tasks = (
            from task in map.View.TasksOfService(service.Id)
            where task is { IsWithdrawn: false, Status.Container: not null }
            where task.DesiredState != TaskState.Remove && recorded.TrueForAll(volume => volume.Mount.Slot == task.Slot)
            select task
        ).ToList();
        var holder = tasks.Where(task => task.DesiredState == TaskState.Running).MinBy(task => (task.Slot, task.Meta.CreatedAt));
        var last = holder ?? tasks.OrderBy(task => task.Slot).ThenByDescending(task => task.Meta.CreatedAt).FirstOrDefault();
        return
        [
            .. ReportedBy(service, holder).Concat(recorded).Concat(ReportedBy(service, last)).DistinctBy(volume => volume.Mount.Target),
        ];
    }

    private static IEnumerable<AnonymousVolume> Recorded(VolumeMap map, Service service) =>
        [
            .. map.KeptBy(service).Select(volume => new AnonymousVolume(volume.Name, volume.NodeId, volume.Anonymous!)),
            .. from node in map.View.Nodes
            from kept in node.KeptVolumes
            where kept.ServiceId == service.Id
            from volume in KeptVolumes.Parse(kept.Mounts)
            select At(volume, node.Id, service, kept.Slot),
        ];

    private static IEnumerable<AnonymousVolume> ReportedBy(Service service, SwarmTask? task)
    {
        if (task is null)
        {
            return [];
        }

        return from volume in KeptVolumes.UsedBy(task).Take(MaxPerTask)
            where MountClass.Of(service.Spec, MountClass.At(task.Spec, volume.Target)).Place == MountPlace.Anonymous
            where
                NamePattern().Match(volume.Name) is { Success: true } name
                && name.Groups[1].Value is var owner
                && (owner == "" || owner == task.ServiceName)
            select At(volume, task.NodeId, service, task.Slot);
    }

    private static AnonymousVolume At((string Name, string Target) volume, string nodeId, Service service, ulong slot) =>
        new(
            volume.Name,
            nodeId,
            new AnonymousMount
            {
                ServiceId = service.Id,
                Stack = service.Spec.Annotations.Labels.GetValueOrDefault(StackName.Label, ""),
                Slot = slot,
                Target = volume.Target,
            }
        );

    /// <summary>A node names such a volume after its service, or at random as Docker does.</summary>
    [GeneratedRegex(@"^(?:(.+)_[0-9a-f]{12}|[0-9a-f]{64})\z")]
    private static partial Regex NamePattern();
}
