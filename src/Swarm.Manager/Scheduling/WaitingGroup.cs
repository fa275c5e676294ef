using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;

namespace Swarm.Manager.Scheduling;

/// <summary>Identifies tasks that wait for a node together.</summary>
/// <param name="NodeId">The node of a global service's task, which is known from the start; otherwise empty.</param>
internal readonly record struct GroupKey(string ServiceId, long SpecVersion, string NodeId)
{
    internal static GroupKey Of(SwarmTask task) => new(task.ServiceId, task.SpecVersion, task.NodeId);

    public override string ToString() => $"{ServiceId}\0{SpecVersion}\0{NodeId}";
}

/// <summary>Tasks of one service and spec that have no node yet, ordered by slot.</summary>
internal sealed class WaitingGroup(GroupKey key)
{
    private readonly SortedSet<SwarmTask> _tasks = new(BySlot.Instance);

    internal GroupKey Key { get; } = key;

    /// <summary>The key with which the loop marks the group.</summary>
    internal string Mark { get; } = key.ToString();

    /// <summary>The tasks as last committed.</summary>
    internal IReadOnlyCollection<SwarmTask> Tasks => _tasks;

    /// <summary>The filters that no node passed in the last attempt, or <c>null</c> if all tasks got a node.</summary>
    internal FilterPipeline? UnmetFilters { get; set; }

    /// <summary>Is set when the group queues for its turns.</summary>
    internal PossibleNodes? Nodes { get; set; }

    /// <summary>Whether a task may take the room of an earlier one of its slot. Is set whenever the group has been marked.</summary>
    internal bool HasReplacements { get; set; }

    /// <summary>The plan for the remaining tasks after a batch was full. Valid while the nodes are unchanged.</summary>
    internal (Spread Spread, long NodesVersion)? Plan { get; set; }

    /// <summary>Adds or updates a task.</summary>
    internal void Set(SwarmTask task)
    {
        if (!_tasks.Add(task))
        {
            _tasks.Remove(task);
            _tasks.Add(task);
        }
    }

    /// <summary>Removes a task. Returns whether it was the last one.</summary>
    internal bool Remove(SwarmTask task)
    {
        _tasks.Remove(task);
        return _tasks.Count == 0;
    }

    private sealed class BySlot : IComparer<SwarmTask>
    {
        internal static readonly BySlot Instance = new();

        public int Compare(SwarmTask? x, SwarmTask? y) => x!.Slot != y!.Slot ? x.Slot.CompareTo(y.Slot) : string.CompareOrdinal(x.Id, y.Id);
    }
}
