using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.State;

/// <summary>Builds a <see cref="NodeTable"/> from a view, and keeps it equal to the store.</summary>
internal sealed class TableFollower
{
    /// <summary>The kept places that are on the nodes, by their tasks.</summary>
    private readonly Dictionary<string, Hold> _places = [];

    /// <summary>The tasks that may keep room, by <see cref="KeptPlaces.EarlierIdOf"/>.</summary>
    private readonly Dictionary<string, string> _heirs = [];
    private readonly HashSet<NodeInfo> _freed = [];

    internal TableFollower(StoreView view)
    {
        foreach (var node in view.Nodes)
        {
            Table.Set(node);
        }

        foreach (var task in view.Tasks)
        {
            FollowTask(null, task);
            FollowPlace(view, null, task);
        }
    }

    internal NodeTable Table { get; } = new();

    /// <summary>Returns the nodes on which the commit may have made room. The next call reuses the collection.</summary>
    internal HashSet<NodeInfo> Follow(StoreCommit commit)
    {
        _freed.Clear();
        foreach (var change in commit.Changes)
        {
            if (change.Object is Node node)
            {
                FollowNode(commit.View, node.Id, change.New as Node);
            }
            else if (change.Object is SwarmTask)
            {
                FollowTask(change.Old as SwarmTask, change.New as SwarmTask);
                FollowPlace(commit.View, change.Old as SwarmTask, change.New as SwarmTask);
            }
        }

        return _freed;
    }

    private static bool MakesRoom(SwarmTask? old, SwarmTask now)
    {
        var beginsToStop = now.DesiredState > TaskState.Running && old?.DesiredState <= TaskState.Running;

        // The other successors of a swap of ports can follow this one.
        var swapsPorts = now is { DesiredState: TaskState.Ready, Status: { State: TaskState.Assigned, HostPorts.IsDefaultOrEmpty: false } };
        return now.Status.State.IsTerminal() || now.IsRelocating || beginsToStop || swapsPorts;
    }

    private void FollowNode(StoreView view, string id, Node? node)
    {
        if (node is null)
        {
            Table.Remove(id);
        }
        else if (Table.Set(node) is { } added)
        {
            foreach (var task in view.TasksOnNode(id).Where(task => task.Status.State >= TaskState.Assigned))
            {
                added.Set(task);
            }
        }
    }

    private void FollowTask(SwarmTask? old, SwarmTask? now)
    {
        if (WaitingGroup.Takes(now))
        {
            return;
        }

        if (old is { NodeId.Length: > 0 } && old.NodeId != now?.NodeId && Table.Find(old.NodeId) is { } left)
        {
            left.Remove(old.Id);
            _freed.Add(left);
        }

        if (now is null || Table.Find(now.NodeId) is not { } node)
        {
            return;
        }

        // A task that was created for a node counts only once it has been assigned.
        if (now.Status.State >= TaskState.Assigned)
        {
            node.Set(now);
        }

        if (MakesRoom(old, now))
        {
            _freed.Add(node);
        }

        if (now.Status is { State: TaskState.Failed or TaskState.Rejected, IsExitUnknown: false } && old?.Status.State != now.Status.State)
        {
            node.Failed(now);
        }
    }

    private void FollowPlace(StoreView view, SwarmTask? old, SwarmTask? now)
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

        UpdatePlace(view, id, now);
        if (_heirs.TryGetValue(id, out var heir))
        {
            UpdatePlace(view, heir, view.Tasks.Find(heir));
        }
    }

    private void UpdatePlace(StoreView view, string id, SwarmTask? task)
    {
        var place = task is null ? null : KeptPlaces.Of(view, task);
        if (_places.Remove(id, out var earlier) && Table.Find(earlier.Room.NodeId) is { } node)
        {
            Release(node, id);
            if (place is null)
            {
                _freed.Add(node);
            }
        }

        if (place is not null)
        {
            _places[id] = place;
            Table.Find(place.Room.NodeId)?.Add(place);
        }

        static void Release(NodeInfo node, string id) => node.Release(hold => hold.IsPlaceOf(id));
    }
}
