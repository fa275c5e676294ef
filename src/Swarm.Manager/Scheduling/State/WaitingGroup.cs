using System.Diagnostics.CodeAnalysis;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.State;

/// <summary>Identifies tasks that wait for a node together.</summary>
/// <param name="NodeId">The node of a global service's task, which is known from the start; otherwise empty.</param>
internal readonly record struct GroupKey(string ServiceId, long SpecVersion, string NodeId) : IComparable<GroupKey>
{
    internal static GroupKey Of(SwarmTask task) => new(task.ServiceId, task.SpecVersion, task.NodeId);

    public int CompareTo(GroupKey other) =>
        string.CompareOrdinal(ServiceId, other.ServiceId) switch
        {
            not 0 and var byService => byService,
            _ when SpecVersion != other.SpecVersion => SpecVersion.CompareTo(other.SpecVersion),
            _ => string.CompareOrdinal(NodeId, other.NodeId),
        };
}

/// <summary>Tasks of one service and spec that have no node yet, ordered by slot.</summary>
internal sealed class WaitingGroup(GroupKey key, IEnumerable<SwarmTask> tasks)
{
    private readonly SortedSet<SwarmTask> _tasks = new(tasks, BySlot.Instance);

    internal GroupKey Key { get; } = key;

    /// <summary>The tasks as last committed.</summary>
    internal IReadOnlyCollection<SwarmTask> Tasks => _tasks;

    internal SwarmTask First => _tasks.Min!;

    /// <summary>Returns whether the task waits for the scheduler.</summary>
    internal static bool Takes([NotNullWhen(true)] SwarmTask? task) =>
        task is { Status.State: TaskState.Pending, DesiredState: <= TaskState.Running };

    /// <summary>Returns the groups of some tasks, in the order of their keys.</summary>
    internal static List<WaitingGroup> Of(IEnumerable<SwarmTask> tasks) =>
        [.. tasks.GroupBy(GroupKey.Of).OrderBy(same => same.Key).Select(same => new WaitingGroup(same.Key, same))];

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
