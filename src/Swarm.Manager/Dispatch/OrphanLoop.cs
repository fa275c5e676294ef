using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>
/// Marks the tasks of nodes that were removed or are Down for too long as orphaned, because their outcome will never be
/// reported. A job keeps waiting for its tasks, because a node that returns would stop an orphan halfway. When an operator gives up
/// the node, they are orphaned at once, so that the wait does not begin again when the drain ends.
/// </summary>
internal sealed class OrphanLoop : ControlLoop
{
    /// <summary>Time after which the tasks of a node that is Down are orphaned, as in SwarmKit.</summary>
    internal static readonly TimeSpan Timeout = TimeSpan.FromHours(24);

    internal override string Name => "orphan finder";

    protected override void Begin(StoreView view)
    {
        foreach (var node in view.Nodes.Where(node => node.Status.State == NodeState.Down))
        {
            Mark(node.Id);
        }

        foreach (var task in view.Tasks.Where(task => task.NodeId.Length > 0 && view.Nodes.Find(task.NodeId) is null))
        {
            Mark(task.NodeId);
        }
    }

    internal override void Observe(StoreCommit commit)
    {
        foreach (var change in commit.Changes)
        {
            if (change.Object is Node node && (change.New is null || node.Status.State == NodeState.Down))
            {
                Mark(node.Id);
            }
            else if (change.New is SwarmTask { NodeId.Length: > 0 } task && commit.View.Nodes.Find(task.NodeId) is null)
            {
                Mark(task.NodeId);
            }
        }
    }

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        var isOverdue = true;
        if (view.Nodes.Find(key) is { } node)
        {
            if (node.Status.State != NodeState.Down)
            {
                return;
            }

            var left = NodeHealth.DownSince(node) + Timeout - now;
            if (left > TimeSpan.Zero)
            {
                MarkIn(key, left);
                isOverdue = false;
            }
        }

        var unfinished = view.TasksOnNode(key).Where(task => task.Status.State is >= TaskState.Assigned and <= TaskState.Running);
        foreach (var task in unfinished.Where(task => isOverdue ? !JobTasks.MayBeRunning(view, task) : JobTasks.IsGivenUp(view, task)))
        {
            batch.Update(
                task with
                {
                    Status = task.Status with
                    {
                        State = TaskState.Orphaned,
                        Timestamp = view.TimeOfDay(now),
                        Message = "orphaned",
                        Error = "the node is lost",
                        Obstacle = TaskObstacle.None,
                    },
                }
            );
        }
    }
}
