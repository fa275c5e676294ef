using Swarm.Model;
using Swarm.Simulation.World;
using Swarm.Store;

namespace Swarm.Simulation.Checks;

/// <summary>Checks laws 21 to 23 of docs/architecture/tasks.md, for the services of <see cref="RoomWorkload"/>.</summary>
internal sealed class RoomLaws(SimulatedCluster world)
{
    private const int MaxReturnSeconds = 120;

    /// <summary>A decision was made on one of the views of this time before its commit.</summary>
    private static readonly TimeSpan CommitTime = TimeSpan.FromMilliseconds(6);

    private readonly List<(TimeSpan Since, StoreView View)> _recent = [];

    /// <summary>The node on which each slot last had a task that was not a mere successor.</summary>
    private readonly Dictionary<string, string> _places = [];

    internal static HashSet<string> ServingSlots(SimulatedCluster world) =>
        [.. world.Machines.SelectMany(machine => machine.Executor.Serving).Select(SlotOf)];

    /// <summary>Law 21.</summary>
    internal static void AwaitReturn(SimulatedCluster world, HashSet<string> slots)
    {
        for (var second = 0; slots.Except(ServingSlots(world)).ToList() is [_, ..] missing; second++)
        {
            if (second == MaxReturnSeconds)
            {
                var tasks = world.Store.View.Tasks.Where(task => missing.Contains(SlotOf(task)) && task.DesiredState <= TaskState.Running);
                throw new InvariantException(
                    $"law 21: these ran before the fault: {string.Join("; ", tasks.Select(Convergence.Describe))}"
                );
            }

            world.Run(TimeSpan.FromSeconds(1));
        }
    }

    /// <summary>Law 23: no other choice of the added or removed tasks would have brought two zones closer.</summary>
    internal static void RequireEvenZones(StoreView before, StoreView after, Service service)
    {
        var zones = after.Nodes.GroupBy(node => node.Spec.Annotations.Labels["zone"]).ToList();
        var uneven =
            from fuller in zones
            from emptier in zones
            where !service.Spec.Task.Placement.SpreadOver.IsEmpty && Count(after, fuller) >= Count(after, emptier) + 2
            let hasRoom = emptier.Any(node => Reservations.FreeMemory(after, node) >= MemoryOf(service.Spec.Task))
            where Count(after, emptier) < Count(before, emptier) || (Count(after, fuller) > Count(before, fuller) && hasRoom)
            select $"law 23: {service.UniqueName} has {Count(after, fuller)} tasks in {fuller.Key}, and {Count(after, emptier)} elsewhere";
        if (uneven.FirstOrDefault() is { } violation)
        {
            throw new InvariantException(violation);
        }

        int Count(StoreView view, IEnumerable<Node> zone) =>
            ReplicasOf(view, service.Id).Count(task => zone.Any(node => node.Id == task.NodeId));
    }

    /// <summary>Law 22.</summary>
    internal List<string> OnCommit(StoreCommit commit)
    {
        while (_recent is [_, var next, ..] && next.Since + CommitTime < world.Time.Elapsed)
        {
            _recent.RemoveAt(0);
        }

        var assigned = commit.Changes.Select(WithNewRoom).OfType<SwarmTask>().ToList();
        List<string> violations =
        [
            .. from task in assigned
            where MayRunAnywhere(task) && _places.GetValueOrDefault(SlotOf(task)) != task.NodeId
            where HasReplica(task) || task.Slot > assigned.Where(other => other.ServiceId == task.ServiceId).Min(other => other.Slot)
            from waiting in commit.View.Tasks
            where WaitsAsFirst(commit.View, waiting) && _recent.TrueForAll(recent => WaitsAsFirst(recent.View, waiting))
            where MayRunAnywhere(waiting) && NeedsNoMore(waiting, task)
            select $"law 22: {task.Name} got room on {task.NodeId}, for which {waiting.Name} waited",
        ];
        foreach (var task in commit.Changes.Select(change => change.Object).OfType<SwarmTask>().DistinctBy(task => task.ServiceId))
        {
            NotePlaces(commit.View, task.ServiceId);
        }

        _recent.Add((world.Time.Elapsed, commit.View));
        return violations;

        bool HasReplica(SwarmTask task) => _recent.TrueForAll(recent => ReplicasOf(recent.View, task.ServiceId).Any());
    }

    /// <summary>Returns a task that has got room, with that node. One without addresses gets it before it is assigned.</summary>
    private static SwarmTask? WithNewRoom(StoreChange change)
    {
        if (change is not { Old: SwarmTask { IsPending: true } old, New: SwarmTask { IsPending: false } now })
        {
            return null;
        }

        if (now is { Status.State: TaskState.New, KeptPlace: { } found })
        {
            return now with { NodeId = found.NodeId };
        }

        var hadRoom = old.KeptPlace?.TaskId == old.Id && old.KeptPlace.NodeId == now.NodeId;
        return now.Status.State == TaskState.Assigned && !hadRoom ? now : null;
    }

    private void NotePlaces(StoreView view, string serviceId)
    {
        var live = view.TasksOfService(serviceId).Where(task => task.DesiredState <= TaskState.Running).ToList();
        foreach (var holder in live.Where(task => task.NodeId.Length > 0 && !live.Exists(other => other.Id == task.PredecessorId)))
        {
            _places[SlotOf(holder)] = holder.NodeId;
        }
    }

    private static bool WaitsAsFirst(StoreView view, SwarmTask task) =>
        view.Tasks.Find(task.Id) is { IsPending: true, DesiredState: <= TaskState.Running } && !ReplicasOf(view, task.ServiceId).Any();

    private static IEnumerable<SwarmTask> ReplicasOf(StoreView view, string serviceId) =>
        from task in view.TasksOfService(serviceId)
        where task is { DesiredState: <= TaskState.Running, Status.State: >= TaskState.Assigned and <= TaskState.Running }
        let status = view.Nodes.Find(task.NodeId)!.Status
        where status.State is NodeState.Ready or NodeState.Suspect
        where !status.EndedContainers.Contains(task.Status.Container?.ContainerId ?? "")
        select task;

    private static bool MayRunAnywhere(SwarmTask task) =>
        task is { Slot: > 0, Spec: { Container.Mounts.IsEmpty: true, Placement.Constraints.IsEmpty: true } };

    private static bool NeedsNoMore(SwarmTask task, SwarmTask other) =>
        MemoryOf(task.Spec) <= MemoryOf(other.Spec)
        && task.Status.HostPorts.Length <= other.Status.HostPorts.Length
        && MemoryOf(task.Spec) + task.Status.HostPorts.Length > 0;

    private static long MemoryOf(TaskSpec spec) => spec.Reservations?.MemoryBytes ?? 0;

    private static string SlotOf(SwarmTask task) => $"{task.ServiceName}.{(task.Slot > 0 ? task.Slot : task.NodeId)}";
}
