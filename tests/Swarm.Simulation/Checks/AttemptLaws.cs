using Swarm.Model;
using Swarm.Simulation.World;
using Swarm.Store;

namespace Swarm.Simulation.Checks;

/// <summary>
/// Laws 15 to 17: a bad update stops at its failure ratio, a slot makes tasks at a bounded rate, and nothing starts more often than its
/// restart policy allows.
/// </summary>
internal sealed class AttemptLaws(SimulatedCluster world)
{
    /// <summary>With the default restart delay, these are a few restarts and the successors for some faults.</summary>
    private const int MaxTasksInWindow = 8;

    private static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    private readonly Dictionary<(string Slot, long SpecVersion), Queue<TimeSpan>> _created = [];
    private readonly Dictionary<(string Slot, long SpecVersion), ulong> _ends = [];
    private readonly Dictionary<(string ServiceId, DateTimeOffset? Update), HashSet<string>> _lost = [];

    internal IEnumerable<string> OnCommit(StoreCommit commit) =>
        commit
            .Changes.Select(change =>
                (change.Old as SwarmTask, change.New as SwarmTask) switch
                {
                    (null, { Spec.Attached: null } task) => CheckRate(task) ?? CheckRestart(task),
                    ({ } old, { } task) => OnChange(commit.View, old, task),
                    _ => null,
                }
            )
            .OfType<string>();

    private static string SlotOf(SwarmTask task) => task.Slot > 0 ? $"{task.ServiceName}.{task.Slot}" : $"{task.ServiceName}.{task.NodeId}";

    private static IEnumerable<SwarmTask> Companions(StoreView view, SwarmTask task) =>
        view.TasksOfService(task.ServiceId)
            .Where(other => other.Id != task.Id && other.DesiredState <= TaskState.Running && SlotOf(other) == SlotOf(task));

    private string? OnChange(StoreView view, SwarmTask old, SwarmTask task)
    {
        var key = (SlotOf(task), task.SpecVersion);
        if (task.DesiredState == TaskState.Remove && !Companions(view, task).Any())
        {
            // A slot that was scaled away begins again.
            _ends.Remove(key);
        }
        else if (
            task is { Status.State: TaskState.Failed, DesiredState: TaskState.Running }
            && !old.Status.State.IsTerminal()
            && !Companions(view, task).Any()
        )
        {
            _ends[key] = _ends.GetValueOrDefault(key) + 1;
        }

        var isStopped =
            old is { Status.State: TaskState.Running, DesiredState: TaskState.Running } && task.DesiredState == TaskState.Shutdown;
        return isStopped ? CheckRatio(view, task) : null;
    }

    private string? CheckRate(SwarmTask task)
    {
        var key = (SlotOf(task), task.SpecVersion);
        var times = _created[key] = _created.GetValueOrDefault(key) ?? [];
        times.Enqueue(world.Time.Elapsed);
        while (times.Peek() + Window < world.Time.Elapsed)
        {
            times.Dequeue();
        }

        var isTooFast = task.Spec.Restart.Delay is null && times.Count > MaxTasksInWindow;
        return isTooFast ? $"law 16: slot {SlotOf(task)} has made {times.Count} tasks in {Window}" : null;
    }

    private string? CheckRestart(SwarmTask task)
    {
        var allowed = task.Spec.Restart switch
        {
            { Condition: RestartCondition.None } => 0UL,
            { MaxAttempts: > 0 and var attempts } => attempts,
            _ => ulong.MaxValue,
        };
        var ends = _ends.GetValueOrDefault((SlotOf(task), task.SpecVersion));
        return ends > allowed ? $"law 17: {task.Name} follows {ends} failures, but its policy allows {allowed} restarts" : null;
    }

    private string? CheckRatio(StoreView view, SwarmTask stopped)
    {
        if (
            view.Services.Find(stopped.ServiceId) is not { UpdateStatus.State: UpdateState.Updating } service
            || service.Spec.Update is not { FailureAction: not FailureAction.Continue, Parallelism: > 0 } config
            || SimulatedImages.Bad.Contains(SimulatedImages.NameOf(stopped.Spec))
            || !Companions(view, stopped).Any(next => SimulatedImages.Bad.Contains(SimulatedImages.NameOf(next.Spec)))
        )
        {
            return null;
        }

        var key = (service.Id, service.UpdateStatus.StartedAt);
        var lost = _lost[key] = _lost.GetValueOrDefault(key) ?? [];
        lost.Add(SlotOf(stopped));
        lost.IntersectWith(
            view.TasksOfService(service.Id).Where(task => task.DesiredState != TaskState.Remove && IsInUse(view, task)).Select(SlotOf)
        );
        var slots = service.Spec.Mode == ServiceMode.Global ? (ulong)view.Nodes.Count : service.Spec.Replicas;
        var allowed = (int)(config.MaxFailureRatio * slots) + (int)config.Parallelism;
        return lost.Count > allowed ? $"law 15: a bad update has taken {string.Join(", ", lost)}, but may take {allowed} slots" : null;
    }

    private static bool IsInUse(StoreView view, SwarmTask task) =>
        task.Slot > 0 || view.Nodes.Find(task.NodeId) is { Status.State: not NodeState.Down, Spec.Availability: NodeAvailability.Active };
}
