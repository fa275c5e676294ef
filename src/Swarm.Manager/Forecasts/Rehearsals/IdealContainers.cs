using Swarm.Manager.Dispatch;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;
using TaskStatus = Swarm.Model.TaskStatus;

namespace Swarm.Manager.Forecasts.Rehearsals;

/// <summary>Stands in for the agents: containers become healthy, jobs complete, and tasks stop, unless their node is down.</summary>
internal sealed class IdealContainers : ControlLoop
{
    internal override string Name => "ideal containers";

    internal override void Observe(StoreCommit commit) =>
        Mark(commit.Changes.Select(change => change.New).OfType<SwarmTask>().Where(IsBehind).Select(task => task.Id));

    protected override void Begin(StoreView view) => Mark(view.Tasks.Where(IsBehind).Select(task => task.Id));

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        if (view.Tasks.Find(key) is not { } task || !IsBehind(task) || NodeHealth.IsLost(view.Nodes.Find(task.NodeId)))
        {
            return;
        }

        var state = NextStateOf(task);
        var report = new TaskStatus
        {
            State = state,
            Timestamp = view.TimeOfDay(now),
            Container = state == TaskState.Running ? ContainerOf(task) : null,
        };
        batch.Update(StatusRules.Apply(task, task.NodeId, report, now)!);
    }

    /// <summary>The attachments of standalone containers follow those containers, and not the cluster.</summary>
    private static bool IsBehind(SwarmTask task) =>
        task is { Status.State: >= TaskState.Assigned and <= TaskState.Running, Spec.Attached: null }
        && NextStateOf(task) > task.Status.State;

    /// <summary>A command of `service run` lasts as long as its user wants.</summary>
    private static TaskState NextStateOf(SwarmTask task) =>
        task switch
        {
            { DesiredState: > TaskState.Running } => TaskState.Shutdown,
            { JobIteration: not null, Run: null, Status.State: TaskState.Running } => TaskState.Complete,
            _ => task.DesiredState,
        };

    private static ContainerStatus ContainerOf(SwarmTask task) =>
        new()
        {
            ContainerId = task.Id,
            AnonymousMounts = task.InheritedVolumes,
            Storage = task.ExpectedStorage,
        };
}
