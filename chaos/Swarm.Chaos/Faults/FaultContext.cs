using Swarm.Chaos.Access;
using Swarm.Chaos.Stacks;
using Swarm.Lab.Network;
using Swarm.Lab.Nodes;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Chaos.Faults;

/// <summary>
/// Gives a fault access to the cluster and to the nodes it has claimed. Used by a single fault and not thread-safe.
/// </summary>
/// <param name="stack">The stack that is tested, or <c>null</c> if the run tests the cluster itself.</param>
public sealed class FaultContext(ClusterAccess cluster, Claims claims, FaultSpec spec, SeededRandom dice, StackWatch? stack = null)
{
    /// <summary>The time to wait for a leader. An undisturbed election takes less than half of it.</summary>
    private static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The time that a fault waits for a task that is being replaced, or that another fault holds.</summary>
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly List<string> _claimed = [];
    private int _released;

    public ClusterAccess Cluster => cluster;

    public LabApi Lab => cluster.Lab;

    public FaultSpec Spec => spec;

    public SeededRandom Dice => dice;

    public StackWatch? Stack => stack;
    internal StackShell? Shell { get; init; }

    /// <summary>Is called by an update once it has begun, because its injection lasts until it is complete.</summary>
    internal Action<string> Began { get; init; } = static _ => { };

    /// <summary>The ends of the lab's network from which the clients of an application come.</summary>
    internal IEnumerable<string> Clients =>
        stack is null ? [] : Lab.Record.Nodes.Select(node => node.Name).Except(cluster.Nodes).Append(Cut.Outside);

    /// <summary>The names that this fault has claimed.</summary>
    public IReadOnlyList<string> Claimed => _claimed;

    /// <summary>The tasks of the stack as they were when the fault claimed its target.</summary>
    public IReadOnlyList<StackTask> TasksBefore { get; private set; } = [];

    /// <summary>
    /// Chooses the nodes for the scenario's target and claims them. Returns <c>null</c> if no such node is running or
    /// another fault holds one of them. Nodes that run tasks of the stack come first, because the loss of another one shows
    /// nothing about it.
    /// </summary>
    public async Task<IReadOnlyList<string>?> ChooseAsync(string defaultTarget, CancellationToken cancellation)
    {
        var tasks = stack?.Tasks ?? [];
        var managers = UsedFirst(dice.Shuffled(cluster.Managers), tasks);
        var chosen = (spec.Target ?? defaultTarget) switch
        {
            Target.Leader => await LeaderAsync(cancellation) is { } leader ? [leader] : [],
            Target.Follower => await FollowersAsync(managers, cancellation),
            Target.Manager => Free(managers).Take(1),
            Target.Minority => managers.Take(Math.Max(1, (managers.Count - 1) / 2)),
            Target.Majority => managers.Take((managers.Count / 2) + 1),
            Target.Managers => managers,
            Target.Worker => Free(UsedFirst(dice.Shuffled(cluster.Workers), tasks)).Take(1),
            Target.Node => Free(UsedFirst(dice.Shuffled(cluster.Nodes), tasks)).Take(1),
            Target.Nodes => cluster.Nodes,
            var word when TaskTarget.ParseNodes(word) is { } target => NodesOf(target),
            var list => Target.Names(list),
        };
        var wanted = chosen.Distinct().Order(StringComparer.Ordinal).ToList();
        var names = wanted.FindAll(n => cluster.Lab.Condition(n) == NodeCondition.Running);

        // An application that survives a part of a fault has not survived the fault.
        var isEnough = names.Count > 0 && (stack is null || names.Count == wanted.Count);
        return isEnough && TryClaim(names) ? names : null;
    }

    /// <summary>
    /// Chooses running tasks for the scenario's target and claims them. Returns <c>null</c> if there are none, or if another
    /// fault of the same kind holds them and the two cannot add up.
    /// </summary>
    public IReadOnlyList<StackTask>? ChooseTasks()
    {
        var target = TaskTarget.Parse(spec.Target) ?? throw new InvalidOperationException($"'{spec.Target}' names no tasks");
        var all = stack?.Tasks ?? [];
        var addsUp = FaultCatalog.Of(spec) is TaskFault { AddsUp: true };
        var running = all.Where(t => t.IsRunning && target.Includes(t) && cluster.Lab.Condition(t.Node) == NodeCondition.Running).ToList();
        var one = dice.Shuffled(running).Where(t => claims.IsFree(ClaimOf(t))).OrderByDescending(t => claims.IsFree(t.Node)).Take(1);
        var chosen = target.IsAll ? running : [.. one];
        if (chosen.Count == 0 || (target.IsAll && !target.IsCoveredBy(chosen)) || !TryClaim(addsUp ? [] : chosen.ConvertAll(ClaimOf)))
        {
            return null;
        }

        TasksBefore = all;
        return chosen;

        string ClaimOf(StackTask task) => $"{spec.Kind} {task.Name}";
    }

    /// <summary>Like <see cref="ChooseTasks"/>, but waits a little for a task.</summary>
    internal async Task<IReadOnlyList<StackTask>?> WaitTasksAsync(CancellationToken cancellation)
    {
        var start = cluster.Time.GetTimestamp();
        var chosen = ChooseTasks();
        while (chosen is null && cluster.Time.GetElapsedTime(start) < StartLimit)
        {
            await Task.Delay(PollInterval, cluster.Time, cancellation);
            chosen = ChooseTasks();
        }

        return chosen;
    }

    /// <summary>Returns the leader. Waits for an election in progress, and returns <c>null</c> if it takes too long.</summary>
    public async Task<string?> LeaderAsync(CancellationToken cancellation)
    {
        var start = cluster.Time.GetTimestamp();
        while (true)
        {
            if (await cluster.LeaderAsync(cancellation) is { } leader)
            {
                return leader;
            }

            if (cluster.Time.GetElapsedTime(start) > ElectionTimeout)
            {
                return null;
            }

            await Task.Delay(PollInterval, cluster.Time, cancellation);
        }
    }

    public bool TryClaim(IReadOnlyCollection<string> names)
    {
        if (!claims.TryTake(names))
        {
            return false;
        }

        _claimed.AddRange(names);
        TasksBefore = stack?.Tasks ?? [];
        return true;
    }

    /// <summary>Lets other faults hit what this one has claimed. Idempotent.</summary>
    public void ReleaseAll()
    {
        claims.Release(_claimed.Skip(_released));
        _released = _claimed.Count;
    }

    /// <summary>
    /// Returns whether all managers but the given ones are running and unaffected by faults, so that the given ones may
    /// lose their data.
    /// </summary>
    public bool OthersAreWhole(IReadOnlyCollection<string> but) =>
        cluster.Managers.Except(but).All(m => claims.IsFree(m) && cluster.Lab.Condition(m) == NodeCondition.Running)
        && claims.IsFree(Claims.Network);

    /// <summary>
    /// Returns the nodes that may learn of changes late when the given nodes fail: these nodes themselves, or
    /// <c>null</c> (all) if one of them may be the leader.
    /// </summary>
    public IReadOnlyList<string>? LateWith(IReadOnlyList<string> nodes) => nodes.Any(cluster.Managers.Contains) ? null : nodes;

    /// <summary>Moves the nodes that run tasks to the front. The order is otherwise kept, so that it depends on the seed alone.</summary>
    internal static List<string> UsedFirst(IEnumerable<string> nodes, IReadOnlyList<StackTask> tasks) =>
        [.. nodes.OrderByDescending(node => tasks.Any(t => t.IsRunning && t.Node == node))];

    private IEnumerable<string> NodesOf(TaskTarget target)
    {
        var tasks = (stack?.Tasks ?? []).Where(t => t.IsRunning && target.Includes(t)).ToList();
        var nodes = dice.Shuffled(tasks.Select(t => t.Node).Distinct());
        if (target.IsAll)
        {
            return target.IsCoveredBy(tasks) ? nodes : [];
        }

        return Free(nodes).Take(1);
    }

    private IEnumerable<string> Free(IEnumerable<string> names) => names.Where(claims.IsFree);

    private async Task<IEnumerable<string>> FollowersAsync(List<string> managers, CancellationToken cancellation)
    {
        var leader = await LeaderAsync(cancellation);
        return Free(managers).Where(m => m != leader).Take(1);
    }
}
