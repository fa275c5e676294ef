using Swarm.Manager.Features.Dependencies;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.Planning;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>Keeps the waiting tasks in groups, and knows which groups are due and what wakes the others.</summary>
internal sealed class Backlog
{
    private readonly Dictionary<GroupKey, WaitingGroup> _groups;
    private readonly SortedSet<WaitingGroup> _due = new(WaitingGroup.Order);
    private readonly Dictionary<WaitingGroup, Sleep> _sleeping = [];

    internal Backlog(StoreView view)
    {
        _due.UnionWith(WaitingGroup.Of(view.Tasks.Where(WaitingGroup.Takes)));
        _groups = _due.ToDictionary(group => group.Key);
    }

    internal IReadOnlyCollection<WaitingGroup> Due => _due;

    internal Remainder Remainder { get; private set; } = Remainder.None;

    /// <summary>Takes note of a plan that was not rejected, before any later commit.</summary>
    internal void Accept(Plan plan)
    {
        Remainder = plan.Remainder;
        foreach (var group in plan.Admitted)
        {
            _due.Remove(group);
            _sleeping.Remove(group);
        }

        // A group that waits for a dependency is neither due nor asleep, because it is woken by its service's id.
        foreach (var wait in plan.Decisions.OfType<Decision.Wait>().Where(wait => wait.WakeOn != WakeOn.Dependency))
        {
            var group = _groups[GroupKey.Of(wait.Task)];
            if (wait.WakeOn == WakeOn.NextPlan)
            {
                _due.Add(group);
            }
            else if (!_sleeping.TryGetValue(group, out var sleep) || sleep.WakeOn < wait.WakeOn)
            {
                var filters = wait.WakeOn == WakeOn.Room ? new(new(wait.Task)) : FilterPipeline.OfPlacement(wait.Task);
                _sleeping[group] = new(wait.WakeOn, filters);
            }
        }
    }

    /// <param name="freed">The nodes on which the commit may have made room.</param>
    internal void Follow(StoreCommit commit, HashSet<NodeInfo> freed)
    {
        foreach (var change in commit.Changes)
        {
            if (change.Object is SwarmTask)
            {
                FollowTask(change.Old as SwarmTask, change.New as SwarmTask);
            }

            foreach (var serviceId in Dependents.Of(commit.View, change))
            {
                Wake(serviceId);
            }
        }

        // What the last plan has left depends on the nodes that there were.
        if (commit.Changes.Any(change => change.Object is Node))
        {
            _due.UnionWith(Remainder.Turns.Select(turn => turn.Group).Where(group => group.Tasks.Count > 0));
            ForgetSpread();
        }

        if (_sleeping.Count > 0)
        {
            WakeSleepers(commit, freed);
            WakeSuccessors(commit);
        }
    }

    internal void Wake(string serviceId) => _due.UnionWith(GroupsOf(serviceId));

    /// <summary>Lets the others pass a service, until something wakes it.</summary>
    internal void SetAside(string serviceId)
    {
        _due.ExceptWith(GroupsOf(serviceId));
        Remainder = new([.. Remainder.Turns.Where(turn => turn.Group.Key.ServiceId != serviceId)], Spread: null);
    }

    internal void ForgetSpread() => Remainder = Remainder with { Spread = null };

    /// <summary>Services share and inherit data, and a volume whose first task was rejected has none.</summary>
    private static bool ConcernsData(StoreChange change) =>
        change.Object switch
        {
            Service service => HasMounts(service) || HasMounts(change.Old as Service),
            SwarmTask task => !task.ExclusiveVolumes.IsEmpty && task.Status.State.IsTerminal(),
            var other => other is Cluster,
        };

    private static bool HasMounts(Service? service) => service is { Spec.Task.Container.Mounts.IsEmpty: false };

    private IEnumerable<WaitingGroup> GroupsOf(string serviceId) => _groups.Values.Where(group => group.Key.ServiceId == serviceId);

    private void WakeSleepers(StoreCommit commit, HashSet<NodeInfo> freed)
    {
        var changesNode = commit.Changes.Any(change => change.Object is Node);
        var changesData = VolumeMap.IsAffectedBy(commit) || commit.Changes.Any(ConcernsData);
        var changesService = commit.Changes.Any(change => change.Object is Service);
        if (!changesNode && !changesData && !changesService && freed.Count == 0)
        {
            return;
        }

        var services = commit.Changes.Select(change => (change.Object as SwarmTask)?.ServiceId ?? change.Object.Id).ToHashSet();
        foreach (var (group, sleep) in _sleeping)
        {
            var concernsSlotOrData = sleep.WakeOn == WakeOn.SlotOrData && (changesData || services.Contains(group.Key.ServiceId));
            if (changesNode || concernsSlotOrData || sleep.AcceptsAny(freed))
            {
                _due.Add(group);
                _sleeping.Remove(group);
            }
        }
    }

    /// <summary>A task that gets its node late has a place to pass on, which its waiting successor could not count on before.</summary>
    private void WakeSuccessors(StoreCommit commit)
    {
        var placed = commit
            .Changes.Where(change => WaitingGroup.Takes(change.Old as SwarmTask))
            .Select(change => change.New)
            .OfType<SwarmTask>()
            .Where(task => task.Status.State == TaskState.Assigned)
            .ToLookup(task => task.ServiceId, task => task.Id);
        if (placed.Count > 0)
        {
            _due.UnionWith(_sleeping.Keys.Where(group => placed.Contains(group.Key.ServiceId) && FollowsAny(group)));
        }

        bool FollowsAny(WaitingGroup group) => group.Tasks.Select(task => task.PredecessorId).Intersect(placed[group.Key.ServiceId]).Any();
    }

    private void FollowTask(SwarmTask? old, SwarmTask? now)
    {
        if (WaitingGroup.Takes(now))
        {
            var key = GroupKey.Of(now);
            var group = _groups[key] = _groups.GetValueOrDefault(key) ?? new(now, []);
            group.Set(now);

            // A new text for its wait is no reason to try again.
            if (!WaitingGroup.Takes(old) || old.KeptPlace?.TaskId != now.KeptPlace?.TaskId)
            {
                _due.Add(group);
            }
        }
        else if (WaitingGroup.Takes(old) && _groups.TryGetValue(GroupKey.Of(old), out var left) && left.Remove(old))
        {
            _groups.Remove(left.Key);
            _due.Remove(left);
            _sleeping.Remove(left);
        }
    }

    /// <param name="Filters">Select the nodes whose room matters to the group.</param>
    private sealed record Sleep(WakeOn WakeOn, FilterPipeline Filters)
    {
        /// <summary>This runs for each sleeping group whenever a task ends, so it allocates nothing.</summary>
        internal bool AcceptsAny(HashSet<NodeInfo> nodes)
        {
            foreach (var node in nodes)
            {
                if (Filters.Accepts(node))
                {
                    return true;
                }
            }

            return false;
        }
    }
}
