using Swarm.Agent;

namespace Swarm.Simulation.World;

/// <summary>The shims of a machine, which kill their containers at the end of a lease, with or without a daemon.</summary>
public sealed class ScriptedLeases(SimulatedCluster world, ScriptedExecutor executor) : ITaskLeases
{
    private readonly SortedDictionary<string, ITimer> _timers = new(StringComparer.Ordinal);

    /// <summary>The speed of the machine's clock.</summary>
    public double Rate { get; set; } = 1;

    /// <summary>False for the shims of an earlier release.</summary>
    public bool AreKnown { get; set; } = true;

    public TimeSpan Now => world.Time.Elapsed * Rate;

    public IEnumerable<string> List() => _timers.Keys.Intersect(executor.Running);

    public bool IsEnforced(string taskId) => List().Contains(taskId);

    public void Set(string taskId, TimeSpan? end)
    {
        _timers.Remove(taskId, out var earlier);
        earlier?.Dispose();
        if (end is not null && AreKnown && executor.Running.Contains(taskId))
        {
            var left = end > Now ? (end.Value - Now) / Rate : TimeSpan.Zero;
            _timers[taskId] = world.Time.CreateTimer(_ => executor.Expire(taskId), null, left, Timeout.InfiniteTimeSpan);
        }
    }
}
