using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>
/// The scheduler's view of a node: the resources in use, the number of tasks and recent failures. Owned by the
/// scheduling loop.
/// </summary>
/// <param name="changed">Called after each change of the counters or failures.</param>
internal sealed class NodeInfo(Node node, Action<NodeInfo>? changed = null)
{
    private readonly Dictionary<string, SwarmTask> _tasks = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _activeByService = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _placeholdersByService = new(StringComparer.Ordinal);
    private readonly Dictionary<(PortProtocol, int), int> _ports = [];
    private readonly GenericResourceUsage _generic = new();
    private readonly RecentFailures _failures = new();

    internal string Id { get; } = node.Id;

    internal Node Node { get; set; } = node;

    internal long ReservedNanoCpus { get; private set; }

    internal long ReservedMemory { get; private set; }

    /// <summary>Number of tasks of all services that run or should run.</summary>
    internal int Active { get; private set; }

    /// <summary>Ids of the tasks that <see cref="ActiveOf"/> leaves out while their successors are placed, but that may stay.</summary>
    internal HashSet<string> Leaving { get; } = new(StringComparer.Ordinal);

    internal IEnumerable<SwarmTask> Tasks => _tasks.Values;

    /// <summary>Returns a node with those of the tasks that are assigned, for a plan outside the scheduling loop.</summary>
    internal static NodeInfo Of(Node node, IEnumerable<SwarmTask> tasks)
    {
        var info = new NodeInfo(node);
        foreach (var task in tasks.Where(task => task.Status.State >= TaskState.Assigned))
        {
            info.Set(task);
        }

        return info;
    }

    /// <summary>Returns a node as the scheduler sees it, with its tasks and the room that slots keep on it.</summary>
    internal static NodeInfo Of(StoreView view, Node node)
    {
        var info = Of(node, view.TasksOnNode(node.Id));
        foreach (var placeholder in KeptPlaces.On(view, node.Id))
        {
            info.Set(placeholder);
        }

        return info;
    }

    /// <summary>Returns a copy for a plan.</summary>
    internal NodeInfo Without(Func<SwarmTask, bool> isLeftOut)
    {
        var copy = new NodeInfo(Node);
        foreach (var task in Tasks.Where(task => !isLeftOut(task)))
        {
            copy.Set(task);
        }

        return copy;
    }

    /// <summary>Returns a task that fits as it would be on this node, for a plan.</summary>
    internal SwarmTask Assigned(SwarmTask task) =>
        task with
        {
            NodeId = Id,
            AssignedGeneric = ChooseGeneric(task.Spec.Reservations?.Generic ?? [])!.Value,
            Status = task.Status with { State = TaskState.Assigned },
        };

    internal int ActiveOf(string serviceId) => _activeByService.GetValueOrDefault(serviceId);

    /// <summary>Counts the active tasks of the service, and those for which room is set aside.</summary>
    internal int PlacesOf(string serviceId) => ActiveOf(serviceId) + _placeholdersByService.GetValueOrDefault(serviceId);

    internal bool HoldsPort(PortConfig port) => port.PublishedPort != 0 && _ports.ContainsKey((port.Protocol, port.PublishedPort));

    /// <inheritdoc cref="GenericResourceUsage.Choose"/>
    internal ImmutableArray<GenericResource>? ChooseGeneric(ImmutableArray<GenericResource> wanted) =>
        wanted.IsDefaultOrEmpty ? [] : _generic.Choose(wanted, Node.Description.Resources.Generic);

    internal void Failed(SwarmTask task)
    {
        _failures.Add(task);
        changed?.Invoke(this);
    }

    internal bool IsFaulty(SwarmTask task, DateTimeOffset now) => DoubtAbout(task, now) != Doubt.None;

    internal Doubt DoubtAbout(SwarmTask task, DateTimeOffset now)
    {
        if (Loops.NodeHealth.IsSick(Node))
        {
            return Doubt.Sick;
        }

        if (_failures.IsFaulty(task, now))
        {
            return Doubt.KeepsFailing;
        }

        return _failures.HasRejected(task, now) ? Doubt.HasRejected : Doubt.None;
    }

    /// <summary>Adds a task, or updates its share of the counters.</summary>
    internal void Set(SwarmTask task)
    {
        if (task.Status.State.IsTerminal())
        {
            Remove(task.Id);
            return;
        }

        ref var known = ref CollectionsMarshal.GetValueRefOrAddDefault(_tasks, task.Id, out var exists);
        var before = known;
        known = task;
        if (exists && CountAlike(before!, task))
        {
            return;
        }

        if (exists)
        {
            Count(before!, -1);
        }

        Count(task, 1);
    }

    internal void Remove(string taskId)
    {
        if (_tasks.Remove(taskId, out var task))
        {
            Count(task, -1);
        }
    }

    private void Count(SwarmTask task, int by)
    {
        ReservedNanoCpus += by * (task.Spec.Reservations?.NanoCpus ?? 0);
        ReservedMemory += by * (task.Spec.Reservations?.MemoryBytes ?? 0);
        _generic.Count(task.AssignedGeneric, by);
        foreach (var port in task.Status.HostPorts)
        {
            Add(_ports, (port.Protocol, port.PublishedPort), by);
        }

        // A stopping task still uses its resources but no longer counts for the spread.
        if (task.DesiredState <= TaskState.Running)
        {
            Active += by;
            Add(_activeByService, task.ServiceId, by);
        }
        else if (KeptPlaces.IsPlaceholder(task))
        {
            Add(_placeholdersByService, task.ServiceId, by);
        }

        changed?.Invoke(this);
    }

    /// <summary>
    /// Returns whether both versions of a task count the same. Most updates only report progress and change nothing
    /// here.
    /// </summary>
    private static bool CountAlike(SwarmTask one, SwarmTask other) =>
        one.DesiredState <= TaskState.Running == other.DesiredState <= TaskState.Running
        && one.ServiceId == other.ServiceId
        && Equals(one.Spec.Reservations, other.Spec.Reservations)
        && one.AssignedGeneric == other.AssignedGeneric
        && one.Status.HostPorts == other.Status.HostPorts;

    private static void Add<TKey>(Dictionary<TKey, int> counts, TKey key, int by)
        where TKey : notnull
    {
        var count = counts.GetValueOrDefault(key) + by;
        if (count == 0)
        {
            counts.Remove(key);
        }
        else
        {
            counts[key] = count;
        }
    }
}
