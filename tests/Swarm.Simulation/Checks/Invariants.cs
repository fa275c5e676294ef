using Swarm.Model;
using Swarm.Rpc.Dispatch;
using Swarm.Simulation.World;
using Swarm.Store;

namespace Swarm.Simulation.Checks;

/// <summary>Checks the laws of docs/architecture/tasks.md that can be verified after every step.</summary>
public sealed class Invariants(SimulatedCluster world)
{
    /// <summary>How long two tasks of one slot may run after a fault.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(8);

    private readonly List<string> _violations = [];
    private readonly StoreWatch _watch = world.Store.Watch();
    private readonly NetworkLaws _networks = new(world);
    private readonly RolloutLaws _rollouts = new(world);
    private readonly ServingLaws _serving = new(world);
    private readonly AttemptLaws _attempts = new(world);
    private readonly JobLaw _jobs = new(world);
    private readonly Dictionary<string, TimeSpan> _lastDown = new(StringComparer.Ordinal);
    private readonly Dictionary<string, SortedSet<string>> _held = new(StringComparer.Ordinal);
    private TimeSpan _leaderSince;
    private long _term;

    /// <summary>Receives a line for each change of a task, a node or an update.</summary>
    public Action<string>? Trace { get; set; }

    public VolumeLaws Volumes { get; } = new(world);

    internal RoomLaws? Room { get; init; }

    internal DeploymentLaws? Deployments { get; init; }

    /// <summary>A further law of the workload, which returns its violations.</summary>
    internal Func<StoreCommit, IEnumerable<string>>? OfWorkload { get; set; }

    /// <summary>A container takes an order at the first and at the last moment of its life.</summary>
    public void OnOrder(string nodeId, SwarmTask task) => _violations.AddRange(Volumes.OnOrder(nodeId, task));

    public void Throw()
    {
        if (_violations.Count > 0)
        {
            throw new InvariantException($"at {world.Time.Elapsed}: {string.Join("; ", _violations)}");
        }
    }

    public void OnCommit()
    {
        while (_watch.TryRead() is { } commit)
        {
            _jobs.OnCommit(commit);
            _violations.AddRange(_rollouts.OnCommit(commit));
            _violations.AddRange(_serving.OnCommit(commit));
            _violations.AddRange(_attempts.OnCommit(commit));
            _violations.AddRange(Room?.OnCommit(commit) ?? []);
            _violations.AddRange(OfWorkload?.Invoke(commit) ?? []);
            _violations.AddRange(Deployments?.OnCommit(commit) ?? []);
            foreach (var change in commit.Changes)
            {
                Trace?.Invoke($"{world.Time.Elapsed} {Describe(change)}");
                _violations.AddRange(_networks.OnChange(change));
                Volumes.OnChange(commit.View, change);
                if (change.Old is Node { Status.State: NodeState.Down } node)
                {
                    _lastDown[node.Id] = world.Time.Elapsed;
                }
                else if (change.Object is SwarmTask { Spec.Attached: null })
                {
                    CheckTransition(commit.View, change.Old as SwarmTask, change.New as SwarmTask);
                }
            }
        }
    }

    /// <summary>Returns the secrets that a node has received and not been told to remove.</summary>
    public IReadOnlyCollection<string> Held(string nodeId) => _held.TryGetValue(nodeId, out var held) ? held : [];

    /// <summary>Law 6: a node receives only the secrets that its own tasks reference.</summary>
    public void OnSessionMessage(string nodeId, SessionMessage message)
    {
        if (message.Assignments is not { } assignments)
        {
            return;
        }

        _violations.AddRange(_networks.OnMessage(assignments));
        if (!_held.TryGetValue(nodeId, out var held) || assignments.Complete)
        {
            _held[nodeId] = held = new SortedSet<string>(StringComparer.Ordinal);
        }

        held.UnionWith(assignments.Secrets.Select(secret => secret.Id));
        held.ExceptWith(assignments.RemovedSecrets);
        foreach (var secret in assignments.Secrets)
        {
            Require(
                assignments
                    .Tasks.Concat(world.Store.View.TasksOnNode(nodeId))
                    .Any(task => task.NodeId == nodeId && task.Spec.Container.Secrets.Any(one => one.Id == secret.Id)),
                $"secret {secret.Id} was sent to {nodeId}, which has no task for it"
            );
        }
    }

    /// <summary>
    /// A task never runs twice. Law 4: each slot has only one running task while every node is connected.
    /// </summary>
    public void OnStart(string nodeId, SwarmTask task, bool wasStarted)
    {
        Require(!wasStarted, $"task {task.Id} was started a second time on {nodeId}");
        _violations.AddRange(_jobs.OnStart(nodeId, task));
        var neighbours = world.Machines.Single(one => one.Id == nodeId).Executor.RunningTasks;
        Require(
            task.Spec.Reservations is null || Reservations.Fit(world.Store.View, nodeId, neighbours.Append(task)),
            $"task {task.Id} starts on {nodeId} before its memory is free"
        );
        if (_term != world.Term)
        {
            (_term, _leaderSince) = (world.Term, world.Time.Elapsed);
        }

        var service = world.Store.View.Services.Find(task.ServiceId);
        if (
            task.JobIteration is { } iteration
            && world.Leader >= 0
            && _leaderSince + Grace <= world.Time.Elapsed
            && world.Machines.Single(one => one.Id == nodeId).IsHealthy(Grace)
        )
        {
            var done = world
                .Store.View.TasksOfService(task.ServiceId)
                .FirstOrDefault(other =>
                    other.JobIteration == iteration
                    && other.Slot == task.Slot
                    && (task.Slot > 0 || other.NodeId == nodeId)
                    && other.Status.State == TaskState.Complete
                    && other.Meta.UpdatedAt + Grace < world.Store.View.Now
                );
            Require(
                done is null,
                $"task {task.Id} starts on {nodeId} though {done?.Id} has completed its slot ({task.ServiceName}.{task.Slot})"
            );
        }

        // The order of a service that has just been removed is unknown, and its successor may have been allowed to start first.
        if (service is null or { PendingDelete: true } && task.PredecessorId.Length > 0)
        {
            return;
        }

        if (service?.Spec.Update?.Order == UpdateOrder.StartFirst || world.Leader < 0 || _leaderSince + Grace > world.Time.Elapsed)
        {
            return;
        }

        foreach (var machine in world.Machines.Where(machine => machine.IsHealthy(Grace)))
        {
            foreach (var other in machine.Executor.RunningTasks)
            {
                Require(
                    IsLeaving(other)
                        || _serving.StartsBesideTheLast(task)
                        || other.ServiceId != task.ServiceId
                        || other.Slot != task.Slot
                        || other.Id == task.Id
                        || (task.Slot == 0 && machine.Id != nodeId)
                        || !world.Machines.Single(one => one.Id == nodeId).IsHealthy(Grace),
                    $"task {task.Id} starts on {nodeId} while {other.Id} of the same slot ({task.ServiceName}.{task.Slot}) "
                        + $"runs on {machine.Id}"
                );
            }
        }
    }

    internal static string Describe(StoreChange change) =>
        change.New switch
        {
            SwarmTask task => $"{Convergence.Describe(task)} ({task.Spec.Container.Image}, version {task.SpecVersion})",
            Node node => $"{node.Id} is {node.Status.State} and {node.Spec.Availability}",
            Service service => $"{service.Spec.Annotations.Name} has version {service.SpecVersion}: {service.UpdateStatus?.Message}",
            Deployment one => $"deployment {one.Number} is {one.Outcome}: {string.Join(", ", one.Steps.Select(step => step.State))}",
            ServiceVolume volume =>
                $"{volume.Id} is on {volume.NodeId}, {volume.Doubt}: {volume.Data} {volume.Move} {volume.Failure?.Message}",
            var other => $"{change.Table} {change.Object.Id} is {(other is null ? "deleted" : "written")}",
        };

    /// <summary>A rebalance starts the replacement first.</summary>
    private bool IsLeaving(SwarmTask task) => world.Store.View.Tasks.Find(task.Id) is { IsRelocating: true };

    private void CheckTransition(StoreView view, SwarmTask? old, SwarmTask? now)
    {
        if (old is null)
        {
            Require(now!.Status.State == TaskState.New, $"task {now.Id} was created in state {now.Status.State}");
            return;
        }

        var from = old.Status.State;
        if (now is null)
        {
            var node = view.Nodes.Find(old.NodeId);
            Require(
                from.IsTerminal()
                    || from < TaskState.Assigned
                    || node is null
                    || (IsOrWasJustDown(node) && old.DesiredState == TaskState.Remove),
                $"task {old.Id} was deleted in state {from}"
            );
            return;
        }

        var to = now.Status.State;
        var givesAddressesBack = from == TaskState.Pending && now is { IsPending: true, Networks.IsEmpty: true, SlotHadNode: false };
        Require(to >= from || givesAddressesBack, $"task {old.Id} went back from {from} to {to}");
        Require(!from.IsTerminal() || to == from, $"task {old.Id} left its terminal state {from} for {to}");
        Require(
            now.DesiredState >= old.DesiredState,
            $"the desired state of task {old.Id} went back from {old.DesiredState} to {now.DesiredState}"
        );
        Require(
            old.NodeId == now.NodeId || (old.NodeId.Length == 0 && from == TaskState.Pending && to == TaskState.Assigned),
            $"task {old.Id} moved from {old.NodeId} to {now.NodeId}"
        );
        Require(from != TaskState.New || to is TaskState.New or TaskState.Pending, $"task {old.Id} jumped from New to {to}");
        Require(from != TaskState.Pending || to <= TaskState.Assigned, $"task {old.Id} jumped from Pending to {to}");
        Require(
            from >= TaskState.Assigned
                || to != TaskState.Assigned
                || now.Spec.Reservations is null
                || view.Nodes.Find(now.NodeId) is not { } chosen
                || Reservations.FreeMemory(view, chosen) >= 0,
            $"task {old.Id} was assigned to {now.NodeId}, which has insufficient resources"
        );
        Require(
            to is not (TaskState.Complete or TaskState.Shutdown) || from >= TaskState.Assigned,
            $"task {old.Id} went from {from} directly to {to}"
        );
    }

    /// <summary>
    /// The deletion may cross with the node's return on its way to the store. The node is then told to remove the task
    /// anyway.
    /// </summary>
    private bool IsOrWasJustDown(Node node) =>
        node.Status.State == NodeState.Down
        || (_lastDown.TryGetValue(node.Id, out var at) && at + TimeSpan.FromSeconds(1) > world.Time.Elapsed);

    private void Require(bool holds, string violation)
    {
        if (!holds)
        {
            _violations.Add(violation);
        }
    }
}

public sealed class InvariantException(string message) : Exception(message);
