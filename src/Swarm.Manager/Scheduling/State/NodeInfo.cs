using System.Collections.Immutable;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.State;

/// <summary>The scheduler's view of a node: its tasks and holds, the room that they take, and recent failures.</summary>
/// <param name="changed">Called after each change of the counters or failures.</param>
internal sealed class NodeInfo(Node node, Action<NodeInfo>? changed = null)
{
    // A fork has only its differences from the origin in these two. A task that it has removed is null.
    private SmallMap<SwarmTask?> _tasks;
    private SmallMap<int> _activeByService;
    private NodeInfo? _origin;
    private int _active;
    private Counts<(PortProtocol, int)> _ports;
    private GenericResourceUsage _generic;
    private RecentFailures? _failures;

    internal string Id => Node.Id;

    internal Node Node { get; set; } = node;

    internal long ReservedNanoCpus { get; private set; }

    internal long ReservedMemory { get; private set; }

    /// <summary>The tasks whose successors are being placed. They count as gone for the rank, but keep their room.</summary>
    internal (string ServiceId, int Count) Leaving { get; set; }

    /// <summary>Number of tasks of all services that run or should run.</summary>
    internal int Active => _active - Leaving.Count;

    internal ImmutableList<Hold> Holds { get; private set; } = [];

    internal IEnumerable<SwarmTask> Tasks =>
        (_origin?.Tasks ?? []).Where(task => !_tasks.TryGetValue(task.Id, out _)).Concat(_tasks.Values.OfType<SwarmTask>());

    /// <summary>Returns a node with those of the tasks that are assigned.</summary>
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
        foreach (var hold in KeptPlaces.On(view, node.Id))
        {
            info.Add(hold);
        }

        return info;
    }

    /// <summary>Returns a copy in constant time. It reads through to this node, which must not change while the copy is in use.</summary>
    internal NodeInfo Fork(Action<NodeInfo>? forkChanged = null) =>
        new(Node, forkChanged)
        {
            _origin = this,
            _active = _active,
            _ports = _ports,
            _generic = _generic,
            _failures = _failures,
            ReservedNanoCpus = ReservedNanoCpus,
            ReservedMemory = ReservedMemory,
            Leaving = Leaving,
            Holds = Holds,
        };

    /// <summary>Returns a <see cref="Fork"/> that lacks some tasks and holds.</summary>
    internal NodeInfo Without(Func<SwarmTask, bool> tasks, Func<Hold, bool>? holds = null)
    {
        var fork = Fork();
        foreach (var task in Tasks.Where(tasks))
        {
            fork.Remove(task.Id);
        }

        fork.Release(holds ?? (_ => false));
        return fork;
    }

    /// <summary>Returns a task that fits as it is once it has been assigned to this node.</summary>
    internal SwarmTask Assigned(SwarmTask task, PlacementReason? reason = null, DateTimeOffset timeOfDay = default) =>
        task with
        {
            NodeId = Id,
            AssignedGeneric = ChooseGeneric(task.Spec.Reservations?.Generic ?? [])!.Value,
            KeptPlace = null,
            PlacementReason = reason,
            Status = task.Status with
            {
                State = TaskState.Assigned,
                Timestamp = timeOfDay,
                Message = "scheduler assigned task to node",
                Error = "",
                Obstacle = TaskObstacle.None,
            },
        };

    internal int ActiveOf(string serviceId) => TasksOf(serviceId) - (Leaving.ServiceId == serviceId ? Leaving.Count : 0);

    /// <summary>Counts the active tasks of the service, also those that are leaving, and its holds.</summary>
    internal int PlacesOf(string serviceId) => TasksOf(serviceId) + Holds.Count(hold => hold.Task.ServiceId == serviceId);

    internal bool HoldsPort(PortConfig port) => port.PublishedPort != 0 && _ports[(port.Protocol, port.PublishedPort)] > 0;

    /// <inheritdoc cref="GenericResourceUsage.Choose"/>
    internal ImmutableArray<GenericResource>? ChooseGeneric(ImmutableArray<GenericResource> wanted) =>
        wanted.IsDefaultOrEmpty ? [] : _generic.Choose(wanted, Node.Description.Resources.Generic);

    internal void Failed(SwarmTask task)
    {
        (_failures ??= new()).Add(task);
        changed?.Invoke(this);
    }

    internal bool IsDoubted(SwarmTask task, DateTimeOffset now) => DoubtAbout(task, now) != Doubt.None;

    internal Doubt DoubtAbout(SwarmTask task, DateTimeOffset now) =>
        _failures switch
        {
            _ when NodeHealth.IsSick(Node) => Doubt.Sick,
            not null when _failures.KeepsFailing(task, now) => Doubt.KeepsFailing,
            not null when _failures.HasRejected(task, now) => Doubt.HasRejected,
            _ => Doubt.None,
        };

    internal SwarmTask? Find(string taskId) => _tasks.TryGetValue(taskId, out var task) ? task : _origin?.Find(taskId);

    /// <summary>Adds a task, or updates its share of the counters.</summary>
    internal void Set(SwarmTask task)
    {
        if (task.Status.State.IsTerminal())
        {
            Remove(task.Id);
            return;
        }

        var before = Find(task.Id);
        _tasks[task.Id] = task;
        if (before is null)
        {
            Count(task, 1);
        }
        else if (!CountAlike(before, task))
        {
            Count(before, -1);
            Count(task, 1);
        }
    }

    internal void Remove(string taskId)
    {
        if (Find(taskId) is not { } task)
        {
            return;
        }

        _tasks.Remove(taskId);
        if (_origin is not null)
        {
            _tasks[taskId] = null;
        }

        Count(task, -1);
    }

    internal void Add(Hold hold)
    {
        Holds = Holds.Add(hold);
        Reserve(hold.Room.Reservations, hold.Room.Generic, hold.Room.HostPorts, 1);
    }

    internal void Release(Func<Hold, bool> isReleased)
    {
        foreach (var hold in Holds.Where(isReleased))
        {
            Holds = Holds.Remove(hold, ReferenceEqualityComparer.Instance);
            Reserve(hold.Room.Reservations, hold.Room.Generic, hold.Room.HostPorts, -1);
        }
    }

    /// <summary>Most updates of a task only report progress, and change no counter.</summary>
    private static bool CountAlike(SwarmTask one, SwarmTask other) =>
        IsActive(one) == IsActive(other)
        && one.ServiceId == other.ServiceId
        && Equals(one.Spec.Reservations, other.Spec.Reservations)
        && one.AssignedGeneric == other.AssignedGeneric
        && one.Status.HostPorts == other.Status.HostPorts;

    /// <summary>A stopping task still has its room, but no longer counts for the spread.</summary>
    private static bool IsActive(SwarmTask task) => task.DesiredState <= TaskState.Running;

    private int TasksOf(string serviceId) => _activeByService[serviceId] + (_origin?.TasksOf(serviceId) ?? 0);

    private void Count(SwarmTask task, int by)
    {
        if (IsActive(task))
        {
            _active += by;
            if ((_activeByService[task.ServiceId] += by) == 0)
            {
                _activeByService.Remove(task.ServiceId);
            }
        }

        Reserve(task.Spec.Reservations, task.AssignedGeneric, task.Status.HostPorts, by);
    }

    private void Reserve(Resources? reservations, ImmutableArray<GenericResource> generic, ImmutableArray<PortConfig> ports, int by)
    {
        ReservedNanoCpus += by * (reservations?.NanoCpus ?? 0);
        ReservedMemory += by * (reservations?.MemoryBytes ?? 0);
        _generic = _generic.Plus(generic, by);
        foreach (var port in ports)
        {
            _ports = _ports.Plus((port.Protocol, port.PublishedPort), by);
        }

        changed?.Invoke(this);
    }
}
