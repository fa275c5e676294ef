using Swarm.Manager.Allocation;
using Swarm.Model;
using TaskStatus = Swarm.Model.TaskStatus;

namespace Swarm.Manager.Slots;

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
}
