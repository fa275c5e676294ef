using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Orchestration.Slots;

/// <summary>
/// A place for one running task of a service, identified by a number (replicated) or a node (global).
/// </summary>
internal readonly record struct SlotKey(ulong Number, string NodeId) : IComparable<SlotKey>
{
    internal static SlotKey Of(SwarmTask task, ServiceMode mode) => mode.IsPerNode() ? new(0, task.NodeId) : new(task.Slot, "");

    public int CompareTo(SlotKey other) =>
        Number != other.Number ? Number.CompareTo(other.Number) : string.CompareOrdinal(NodeId, other.NodeId);

    /// <summary>The form in <see cref="ServiceUpdate.FailedSlots"/>.</summary>
    public override string ToString() => NodeId.Length > 0 ? NodeId : $"{Number}";
}

/// <summary>The tasks of a slot, without those that are being removed.</summary>
internal sealed class Slot
{
    private Slot(SlotKey key, IReadOnlyList<SwarmTask> tasks)
    {
        (Key, Tasks) = (key, tasks);
        Live = [.. tasks.Where(task => task.DesiredState <= TaskState.Running)];

        // The age decides only for tasks of earlier versions, which name no predecessor.
        Holder = Live.FirstOrDefault(task => !Live.Any(other => other.Id == task.PredecessorId));
        Successor = Live.LastOrDefault(task => task.Id != Holder!.Id);
    }

    internal SlotKey Key { get; }

    /// <summary>All tasks, oldest first.</summary>
    internal IReadOnlyList<SwarmTask> Tasks { get; }

    /// <summary>Tasks that should run now or later.</summary>
    internal IReadOnlyList<SwarmTask> Live { get; }

    /// <summary>The live task that has the slot.</summary>
    internal SwarmTask? Holder { get; }

    /// <summary>The live task that is to take the slot from the holder.</summary>
    internal SwarmTask? Successor { get; }

    /// <summary>The tasks that have had the slot, oldest first.</summary>
    internal IEnumerable<SwarmTask> Holders => Tasks.Where(task => !task.IsWithdrawn && task.Id != Successor?.Id);

    internal SwarmTask? LastHolder => Holder ?? Holders.LastOrDefault();

    /// <summary>The last task that has ended by itself.</summary>
    internal SwarmTask? LastEnded => Holders.LastOrDefault(NodeHealth.EndedByItself);

    internal static SortedDictionary<SlotKey, Slot> Of(StoreView view, Service service) =>
        new(
            view.TasksOfService(service.Id)
                .Where(task => task.DesiredState != TaskState.Remove)
                .GroupBy(task => SlotKey.Of(task, service.Spec.Mode))
                .ToDictionary(
                    slot => slot.Key,
                    slot => new Slot(
                        slot.Key,
                        [.. slot.OrderBy(task => task.Meta.CreatedAt).ThenBy(task => task.Id, StringComparer.Ordinal)]
                    )
                )
        );
}
