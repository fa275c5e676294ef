using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Planning;

/// <summary>The order in which tasks get room. A task is tied if it has only one possible node.</summary>
internal enum TurnKind
{
    /// <summary>Tasks return to the places that their slots have kept.</summary>
    Return,

    /// <summary>Each service without a replica gets one of its tied tasks.</summary>
    FirstTied,

    /// <summary>All other tied tasks follow.</summary>
    OtherTied,

    /// <summary>Each service that still has no replica gets one.</summary>
    First,

    /// <summary>All other tasks follow.</summary>
    Other,
}

/// <summary>One chance of a group to get room.</summary>
internal sealed record Turn(TurnKind Kind, Admission Admission)
{
    internal WaitingGroup Group => Admission.Group;

    /// <summary>Its position among the turns of its kind.</summary>
    internal Precedence Precedence { get; init; }

    /// <summary>A global service needs each of its tasks, so none of them is a further replica.</summary>
    internal bool IsForFirstReplica => Kind is TurnKind.FirstTied or TurnKind.First && Group.Key.NodeId.Length == 0;

    /// <summary>The result is lazy, so a turn for a first replica ends as soon as one has its room.</summary>
    internal IEnumerable<SwarmTask> DueTasks(Draft draft)
    {
        var due = Group.Tasks.Where(task => !draft.HasDecided(task) && IsDue(draft, task));
        if (!IsForFirstReplica)
        {
            return due;
        }

        if (!due.Any() || HasReplica(draft))
        {
            return [];
        }

        // The turn ends with its first assignment or claim.
        var grantsBefore = draft.Grants;
        return due.TakeWhile(_ => draft.Grants == grantsBefore);
    }

    private static bool CanReturn(Draft draft, SwarmTask task) =>
        KeptPlaces.VacantFor(draft.View, task) is { } place
        && draft.Find(place.Room.NodeId) is { } node
        && NodeHealth.TakesTasks(node.Node);

    private bool IsDue(Draft draft, SwarmTask task) =>
        Kind switch
        {
            TurnKind.Return => CanReturn(draft, task),
            TurnKind.FirstTied or TurnKind.OtherTied => Admission.OnlyNodeOf(draft.View, task) is not null,
            _ => true,
        };

    private bool HasReplica(Draft draft)
    {
        var (view, id) = (draft.View, Group.Key.ServiceId);
        if (draft.HasAssignedTaskOf(id))
        {
            return true;
        }

        var hasOtherTasks = view.CountTasksOfService(id) > Group.Tasks.Count;
        return hasOtherTasks && view.TasksOfService(id).Any(task => NodeHealth.Stays(task, draft.Find(task.NodeId)?.Node));
    }
}

/// <summary>Tasks with data go first, then those with the fewest nodes, and then those that reserve the most memory and CPUs.</summary>
/// <param name="Nodes">The number of possible nodes, or 0 for a task that was created for its node.</param>
internal readonly record struct Precedence(bool HasData, int Nodes, long MemoryBytes, long NanoCpus) : IComparable<Precedence>
{
    public int CompareTo(Precedence other) =>
        (!HasData, Nodes, -MemoryBytes, -NanoCpus).CompareTo((!other.HasData, other.Nodes, -other.MemoryBytes, -other.NanoCpus));
}
