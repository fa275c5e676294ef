using Swarm.Manager.Allocation;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.State;

/// <summary>
/// Reads from the store which room a slot keeps between two tasks. A task that has ended keeps it until the orchestrator has decided on
/// its slot. Its replacement then has a <see cref="KeptPlace"/>. On a <see cref="NodeInfo"/>, a <see cref="Hold"/> takes up that room.
/// </summary>
internal static class KeptPlaces
{
    private static readonly TableIndex<SwarmTask> ByNode = new(task => MayKeep(task) ? [PlaceOf(task)!.NodeId] : []);

    /// <summary>Returns whether the task needs something on its node that other services can take from it.</summary>
    internal static bool NeedsRoom(SwarmTask task) =>
        task.Spec.Reservations is not (null or { NanoCpus: 0, MemoryBytes: 0, Generic.IsDefaultOrEmpty: true })
        || !task.Status.HostPorts.IsDefaultOrEmpty;

    /// <summary>A task that has completed its job stays wanted, but nothing follows it.</summary>
    internal static bool MayKeep(SwarmTask task) =>
        task switch
        {
            { DesiredState: > TaskState.Running } or { JobIteration: not null, Status.State: TaskState.Complete } => false,
            { Status.State: < TaskState.Assigned } => task.KeptPlace is not null,
            _ => task.Status.State.IsTerminal() && NeedsRoom(task),
        };

    internal static IEnumerable<Hold> On(StoreView view, string nodeId) =>
        view.Tasks.In(ByNode)[nodeId].Select(task => Of(view, task)).OfType<Hold>();

    /// <summary>Returns the room that the task keeps. A successor that has failed keeps none.</summary>
    internal static Hold? Of(StoreView view, SwarmTask task)
    {
        if (!MayKeep(task))
        {
            return null;
        }

        var earlier = view.Tasks.Find(EarlierIdOf(task));
        if (task.Status.State.IsTerminal() && earlier?.DesiredState <= TaskState.Running)
        {
            return null;
        }

        // A task that is stopping still has the room, but does not count for the limit of replicas on its node. Only that is kept then.
        var place = PlaceOf(task)!;
        if (!task.Status.State.IsTerminal() && earlier?.Status.State is >= TaskState.Assigned and <= TaskState.Running)
        {
            place = new() { NodeId = place.NodeId };
        }

        return new(HoldKind.KeptPlace, task, place);
    }

    /// <summary>Returns the place to which a waiting task can return, once the earlier task of its slot has left it.</summary>
    internal static Hold? VacantFor(StoreView view, SwarmTask task) => Of(view, task) is { IsVacant: true } hold ? hold : null;

    /// <summary>Returns the only other task on which the result of <see cref="Of"/> depends.</summary>
    internal static string EarlierIdOf(SwarmTask task) => task.Status.State.IsTerminal() ? task.PredecessorId : task.KeptPlace!.TaskId;

    /// <summary>Gives a task the place of its slot's last one. Ports that it lacks are freed, so services can swap them.</summary>
    internal static SwarmTask Inherit(StoreView view, SwarmTask next, SwarmTask last)
    {
        var needs = WithPorts(view, next);
        if (!NeedsRoom(needs) || PlaceOf(last) is not { } place)
        {
            return next;
        }

        return next with
        {
            KeptPlace = place with { HostPorts = place.HostPorts.RemoveAll(port => !IsIn(needs.Status.HostPorts, port)) },
        };
    }

    /// <summary>Returns whether a pending task needs no more than its slot has kept.</summary>
    internal static bool Covers(KeptPlace place, SwarmTask task)
    {
        var (had, needs) = (place.Reservations ?? new(), task.Spec.Reservations ?? new());
        return needs.NanoCpus <= had.NanoCpus
            && needs.MemoryBytes <= had.MemoryBytes
            && needs.Generic.SequenceEqual(had.Generic)
            && task.Status.HostPorts.All(port => port.PublishedPort == 0 || IsIn(place.HostPorts, port));
    }

    /// <summary>Returns a new task with the host ports that the allocator will give it.</summary>
    internal static SwarmTask WithPorts(StoreView view, SwarmTask task) =>
        task.Status is { State: TaskState.New, HostPorts.IsEmpty: true } && view.Services.Find(task.ServiceId) is { } service
            ? task with
            {
                Status = task.Status with { HostPorts = HostPorts.Of(service.Spec) },
            }
            : task;

    /// <summary>Returns the room that a task has on its node, or keeps until it has one.</summary>
    internal static KeptPlace? PlaceOf(SwarmTask task)
    {
        if (task.Status.State < TaskState.Assigned)
        {
            return task.KeptPlace;
        }

        return new()
        {
            NodeId = task.NodeId,
            TaskId = task.Id,
            Generic = task.AssignedGeneric,
            Reservations = task.Spec.Reservations,
            HostPorts = task.Status.HostPorts,
        };
    }

    private static bool IsIn(IEnumerable<PortConfig> ports, PortConfig port) =>
        ports.Any(other => (other.Protocol, other.PublishedPort) == (port.Protocol, port.PublishedPort));
}
