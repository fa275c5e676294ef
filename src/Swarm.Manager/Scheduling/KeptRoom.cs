using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>Keeps the placeholders of <see cref="KeptPlaces"/> on the scheduler's nodes up to date.</summary>
/// <param name="freed">Gets each node from which a placeholder has gone.</param>
internal sealed class KeptRoom(NodeTable nodes, HashSet<NodeInfo> freed)
{
    /// <summary>The placeholders, by the task that keeps the room.</summary>
    private readonly Dictionary<string, SwarmTask> _placeholders = new(StringComparer.Ordinal);

    /// <summary>The tasks that may keep room, by <see cref="KeptPlaces.EarlierIdOf"/>.</summary>
    private readonly Dictionary<string, string> _heirs = new(StringComparer.Ordinal);

    internal void Clear()
    {
        _placeholders.Clear();
        _heirs.Clear();
    }

    /// <summary>Returns the node on which room is kept for the task, once the earlier task has left it.</summary>
    internal NodeInfo? NodeOf(SwarmTask task) =>
        task.KeptPlace is { } place && _placeholders.GetValueOrDefault(task.Id)?.KeptPlace!.TaskId == place.TaskId
            ? nodes.Find(place.NodeId)
            : null;

    internal void Follow(StoreView view, SwarmTask? old, SwarmTask? now)
    {
        var id = (now ?? old)!.Id;
        if (old is not null && KeptPlaces.MayKeep(old) && _heirs.GetValueOrDefault(KeptPlaces.EarlierIdOf(old)) == id)
        {
            _heirs.Remove(KeptPlaces.EarlierIdOf(old));
        }

        if (now is not null && KeptPlaces.MayKeep(now))
        {
            _heirs[KeptPlaces.EarlierIdOf(now)] = id;
        }

        Update(view, id, now);
        if (_heirs.TryGetValue(id, out var heir))
        {
            Update(view, heir, view.Tasks.Find(heir));
        }
    }

    /// <summary>
    /// Takes the task's placeholder off its node, for a decision on that task. The node may look too full even so, because it counts
    /// claims and waiting successors beside the tasks whose room they will get. Then those go too. So do the places of the
    /// service's other slots, which may all have grown. On a node that has shrunk, a tied task also comes before other services' places.
    /// </summary>
    /// <returns>What <see cref="Close"/> must put back.</returns>
    internal List<SwarmTask> Open(StoreView view, SwarmTask task, FilterPipeline filters, bool isTied)
    {
        if (NodeOf(task) is not { } node || !NodeHealth.TakesTasks(node.Node))
        {
            return [];
        }

        var own = _placeholders[task.Id];
        node.Remove(own.Id);
        if (filters.Accepts(node))
        {
            return [own];
        }

        var others = node.Tasks.Where(GivesWay).ToList();
        others.ForEach(other => node.Remove(other.Id));
        return [own, .. others];

        bool GivesWay(SwarmTask other) =>
            other switch
            {
                _ when KeptPlaces.IsPlaceholder(other) && other.ServiceId == task.ServiceId => true,
                _ when !KeptPlaces.Covers(task.KeptPlace!, task) => false,
                _ => CountsTwice(view, other) || (isTied && KeptPlaces.IsPlaceholder(other)),
            };
    }

    /// <summary>Returns whether an opened place still exists for the task. Its node may have lost a label or some memory.</summary>
    /// <param name="isTied">A task whose data is still there may need the place for a rollback of its constraints.</param>
    internal bool IsUsable(StoreView view, SwarmTask task, bool isTied)
    {
        var node = NodeOf(task)!;
        var filters = isTied ? FilterPipeline.OfRoom(_placeholders[task.Id]) : new(new(_placeholders[task.Id]));
        return !NodeHealth.TakesTasks(node.Node)
            || filters.Accepts(RoomClaims.AfterDepartures(view, node).Without(other => CountsTwice(view, other)));
    }

    /// <summary>A task that has gone elsewhere frees its room only with the commit, which wakes all tasks that wait for it.</summary>
    internal void Close(List<SwarmTask> opened, bool hasReturned)
    {
        foreach (var task in opened.Skip(hasReturned ? 1 : 0))
        {
            nodes.Find(task.NodeId)!.Set(task);
        }
    }

    /// <summary>Keeps the room of a task again whose assignment was not committed.</summary>
    internal void Restore(string taskId)
    {
        if (_placeholders.TryGetValue(taskId, out var placeholder))
        {
            nodes.Find(placeholder.NodeId)?.Set(placeholder);
        }
    }

    private bool CountsTwice(StoreView view, SwarmTask task) => RoomClaims.IsClaim(task) || SharesRoom(view, task);

    private bool SharesRoom(StoreView view, SwarmTask task) =>
        task.DesiredState == TaskState.Ready
        && (NodeHealth.AwaitedPredecessorOf(view, task) ?? _placeholders.GetValueOrDefault(task.PredecessorId)) is { } predecessor
        && predecessor.NodeId == task.NodeId
        && predecessor.AssignedGeneric.SequenceEqual(task.AssignedGeneric);

    private void Update(StoreView view, string id, SwarmTask? task)
    {
        if (task is not null && KeptPlaces.Of(view, task) is { } placeholder)
        {
            _placeholders[id] = placeholder;
            Restore(id);
        }
        else if (_placeholders.Remove(id, out var gone) && nodes.Find(gone.NodeId) is { } node)
        {
            node.Remove(gone.Id);
            freed.Add(node);
        }
    }
}
