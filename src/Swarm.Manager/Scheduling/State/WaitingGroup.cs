using System.Diagnostics.CodeAnalysis;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.State;

/// <summary>Identifies tasks that wait for a node together.</summary>
/// <param name="NodeId">The node of a global service's task, which is known from the start; otherwise empty.</param>
internal readonly record struct GroupKey(string ServiceId, long SpecVersion, string NodeId)
{
    internal static GroupKey Of(SwarmTask task) => new(task.ServiceId, task.SpecVersion, task.NodeId);
}

/// <summary>Tasks of one service and spec that have no node yet, ordered by slot.</summary>
/// <param name="sample">One of them.</param>
internal sealed class WaitingGroup(SwarmTask sample, IEnumerable<SwarmTask> tasks)
{
    /// <summary>The name comes before the id, because a new service has another id in a dry run.</summary>
    internal static readonly Comparer<WaitingGroup> Order = Comparer<WaitingGroup>.Create(
        (one, other) =>
            (string.CompareOrdinal(one._name, other._name), string.CompareOrdinal(one.Key.ServiceId, other.Key.ServiceId)) switch
            {
                (not 0 and var byName, _) => byName,
                (_, not 0 and var byId) => byId,
                _ when one.Key.SpecVersion != other.Key.SpecVersion => one.Key.SpecVersion.CompareTo(other.Key.SpecVersion),
                _ => string.CompareOrdinal(one.Key.NodeId, other.Key.NodeId),
            }
    );

    private readonly SortedSet<SwarmTask> _tasks = new(tasks, BySlot.Instance);
    private readonly string _name = sample.ServiceName;

    internal GroupKey Key { get; } = GroupKey.Of(sample);

    /// <summary>The tasks as last committed.</summary>
    internal IReadOnlyCollection<SwarmTask> Tasks => _tasks;

    internal SwarmTask First => _tasks.Min!;

    /// <summary>Returns whether the task waits for the scheduler.</summary>
    internal static bool Takes([NotNullWhen(true)] SwarmTask? task) => task is { IsPending: true, DesiredState: <= TaskState.Running };

    /// <summary>Returns the groups of some tasks, in their <see cref="Order"/>.</summary>
    internal static List<WaitingGroup> Of(IEnumerable<SwarmTask> tasks) =>
        [.. tasks.GroupBy(GroupKey.Of).Select(same => new WaitingGroup(same.First(), same)).Order(Order)];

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
