using Swarm.Chaos.Access;
using Swarm.Chaos.Stacks;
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
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly List<string> _claimed = [];
    private int _released;

    public ClusterAccess Cluster => cluster;

    public LabApi Lab => cluster.Lab;

    public FaultSpec Spec => spec;

    public SeededRandom Dice => dice;

    public StackWatch? Stack => stack;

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
            var word when TaskTarget.ServiceOfNode(word) is { } service => Free(NodesOf(service)).Take(1),
            var word => throw new InvalidOperationException($"unknown target '{word}'"),
        };
        var names = chosen.Where(n => cluster.Lab.Condition(n) == NodeCondition.Running).Order(StringComparer.Ordinal).ToList();
        return names.Count > 0 && TryClaim(names) ? names : null;
    }

    /// <summary>
    /// Chooses running tasks for the scenario's target and claims them. Returns <c>null</c> if there are none, or if another
    /// fault holds them or their nodes.
    /// </summary>
    public IReadOnlyList<StackTask>? ChooseTasks()
    {
        var target = TaskTarget.Parse(spec.Target) ?? throw new InvalidOperationException($"'{spec.Target}' names no tasks");
        var all = stack?.Tasks ?? [];
        var tasks = all.Where(t => t.IsRunning && (target.Service is null || t.Service == target.Service))
            .Where(t => claims.IsFree(t.Id) && claims.IsFree(t.Node))
            .ToList();
        var chosen = target.IsAll ? tasks : [.. dice.Shuffled(tasks).Take(1)];
        if (chosen.Count == 0 || !TryClaim([.. chosen.Select(t => t.Id)]))
        {
            return null;
        }

        TasksBefore = all;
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

    private List<string> NodesOf(string service) =>
        dice.Shuffled((stack?.Tasks ?? []).Where(t => t.IsRunning && t.Service == service).Select(t => t.Node).Distinct());

    private IEnumerable<string> Free(IEnumerable<string> names) => names.Where(claims.IsFree);

    private async Task<IEnumerable<string>> FollowersAsync(List<string> managers, CancellationToken cancellation)
    {
        var leader = await LeaderAsync(cancellation);
        return Free(managers).Where(m => m != leader).Take(1);
    }
}
