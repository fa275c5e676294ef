using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>Answers what would happen, with an instance of its own whose batches are never committed.</summary>
internal sealed partial class SchedulingLoop
{
    /// <summary>Leaves out the tasks that wait already, because the loss of a node gives them no room.</summary>
    internal static SchedulingLoop ForTrials(StoreView view)
    {
        var loop = new SchedulingLoop();
        loop.Reset(view, TimeSpan.Zero);
        loop._groups.Clear();
        loop._groupsByMark.Clear();
        return loop;
    }

    /// <summary>Returns those of the pending tasks that would find no node while that one is down.</summary>
    internal List<SwarmTask> UnplacedWithout(Node node, List<SwarmTask> pending, StoreView view)
    {
        _nodes.Set(node with { Status = new() { State = NodeState.Down } });
        pending.ForEach(task => AddWaiting(task, isNew: true));
        Decide(view, new ChangeBatch(int.MaxValue), view.Now, TimeSpan.Zero);
        var unplaced = _handled.Except(_placed.Select(task => task.Id)).ToHashSet();

        TakeBack();
        pending.ForEach(RemoveWaiting);
        _nodes.Set(node);
        return pending.FindAll(task => unplaced.Contains(task.Id));
    }
}
