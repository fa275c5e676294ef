using Swarm.Model;

namespace Swarm.Manager.Scheduling.State;

internal enum HoldKind
{
    /// <summary>The room that a slot keeps between two tasks. The store says which there are.</summary>
    KeptPlace,

    /// <summary>Room for a task whose turn it is, but that cannot be assigned yet. Each plan derives its own.</summary>
    Claim,
}

/// <summary>Room on a node that is set aside for a task, so that no other gets it.</summary>
internal sealed record Hold(HoldKind Kind, SwarmTask Task, KeptPlace Room)
{
    /// <summary>
    /// Whether the slot's earlier task has left the room. Until then, <see cref="KeptPlaces"/> leaves its id out, and the hold only counts
    /// as a replica on its node.
    /// </summary>
    internal bool IsVacant => Room.TaskId.Length > 0;

    /// <summary>The task as if it needed just this room.</summary>
    internal SwarmTask TaskOfItsSize =>
        Task with
        {
            Spec = Task.Spec with { Reservations = Room.Reservations },
            Status = Task.Status with { HostPorts = Room.HostPorts },
        };

    internal bool IsPlaceOf(string taskId) => Kind == HoldKind.KeptPlace && Task.Id == taskId;
}
