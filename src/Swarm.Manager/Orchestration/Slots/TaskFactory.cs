using Swarm.Manager.Allocation;
using Swarm.Model;
using Swarm.Model.Templates;
using TaskStatus = Swarm.Model.TaskStatus;

namespace Swarm.Manager.Orchestration.Slots;

/// <summary>Creates the tasks of services.</summary>
internal sealed class TaskFactory(Random random)
{
    /// <param name="model">The task whose spec is copied, or <c>null</c> for the service's current spec.</param>
    internal SwarmTask New(Service service, SlotKey slot, TaskState desired, DateTimeOffset timeOfDay, SwarmTask? model = null)
    {
        string id;
        lock (random)
        {
            id = Ids.New(random);
        }

        var place = service.Spec.Mode.IsPerNode() ? slot.NodeId : slot.Number.ToString();
        return new SwarmTask
        {
            Id = id,
            ServiceId = service.Id,
            ServiceName = service.Spec.Annotations.Name,
            ServiceLabels = model?.ServiceLabels ?? service.Spec.Annotations.Labels,
            Slot = slot.Number,
            NodeId = slot.NodeId,
            Name = $"{service.Spec.Annotations.Name}.{place}.{id}",
            Spec = model?.Spec ?? SpecOf(service.Spec),
            Revision = model?.Revision ?? service.History.Current,
            SpecVersion = model?.SpecVersion ?? service.SpecVersion,
            IsSingle = MountClass.IsSingle(service.Spec),
            DataHostname = HostnameOf(service, slot.Number),
            DesiredState = desired,
            JobIteration = service.Job?.Iteration,
            Status = new TaskStatus
            {
                State = TaskState.New,
                Timestamp = timeOfDay,
                Message = "created",
                HostPorts =
                    model is null || HostPorts.Satisfy(model.Status.HostPorts, HostPorts.Of(service.Spec)) ? [] : model.Status.HostPorts,
            },
        };
    }

    /// <summary>
    /// Returns the task spec with all networks, which may be defined in the service or in its task template.
    /// </summary>
    internal static TaskSpec SpecOf(ServiceSpec spec) =>
        spec.Networks.IsDefaultOrEmpty || !spec.Task.Networks.IsDefaultOrEmpty ? spec.Task : spec.Task with { Networks = spec.Networks };

    /// <summary>
    /// Slots with data of their own are numbered. The first is not, so that a single replica keeps its name when it gets company. But if
    /// that is the name of the service, as outside a stack, its peers would resolve it to all slots.
    /// </summary>
    private static string HostnameOf(Service service, ulong slot)
    {
        if (service.Spec.Mode != ServiceMode.Replicated)
        {
            return "";
        }

        var name = service.DataName.Length > 0 ? service.DataName : service.Spec.Annotations.Name;
        var copies = MountClass
            .AllOf(service.Spec)
            .Where(mount => mount is { IsOwned: true, HoldsData: true, Source.Length: > 0 })
            .Select(mount => mount.Copies)
            .ToList();
        var isPerSlot = copies.Contains(MountCopies.PerSlot) && !copies.Contains(MountCopies.One);
        var isNumbered = isPerSlot && (slot > 1 || StackName.HostnameOf(name) == name);
        return StackName.HostnameOf(name, isNumbered ? $"-{slot}" : "");
    }
}
