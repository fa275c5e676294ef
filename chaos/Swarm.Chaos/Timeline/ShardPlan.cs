using Swarm.Chaos.Faults;
using Swarm.Chaos.Scenarios;

namespace Swarm.Chaos.Timeline;

/// <summary>Divides cycles among shards. It depends on the plan alone, so that the shards agree without talking to each other.</summary>
internal static class ShardPlan
{
    /// <summary>About the time that a cycle takes beside its fault.</summary>
    private static readonly TimeSpan Overhead = TimeSpan.FromSeconds(4);

    /// <summary>Gives the longest remaining work to the shard that has the least.</summary>
    public static IEnumerable<PlannedFault> Of(IReadOnlyList<PlannedFault> plan, Shard shard)
    {
        var cycles = plan.GroupBy(fault => fault.At, (_, together) => together.ToList()).ToList();

        // An update shows the calls that a service makes only at its start, which decide whether a later fault restarts it.
        var restarts = plan.Any(fault => fault.Spec.RestartsCallers is not null);
        var isLinked = cycles.ToLookup(cycle =>
            restarts && cycle.Exists(fault => fault.Spec is { Kind: UpdateFault.Name } or { RestartsCallers: not null })
        );
        var parts = isLinked[false].Append([.. isLinked[true].SelectMany(cycle => cycle)]);
        var loads = new TimeSpan[shard.Count];
        var own = new List<PlannedFault>();
        foreach (var part in parts.OrderByDescending(Length))
        {
            var lightest = Array.IndexOf(loads, loads.Min());
            loads[lightest] += Length(part);
            own.AddRange(lightest + 1 == shard.Number ? part : []);
        }

        return own.OrderBy(fault => fault.Number);
    }

    private static TimeSpan Length(List<PlannedFault> faults) => new(faults.Sum(fault => (fault.For + Overhead).Ticks));
}
