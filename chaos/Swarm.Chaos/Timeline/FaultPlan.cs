using System.Globalization;
using Swarm.Chaos.Faults;
using Swarm.Chaos.Scenarios;

namespace Swarm.Chaos.Timeline;

/// <summary>
/// Generates the timeline of faults from the scenario and the seed alone, so that it is the same on every machine.
/// </summary>
public static class FaultPlan
{
    /// <summary>The maximum number of faults. A longer timeline is a mistake in the scenario.</summary>
    public const int MaxFaults = 1000;

    /// <summary>The maximum number of moments at which a fault is drawn. With a small chance, most of them plan nothing.</summary>
    private const int MaxDraws = 1_000_000;

    /// <exception cref="ScenarioException">The timeline has more than <see cref="MaxFaults"/> faults.</exception>
    public static IReadOnlyList<PlannedFault> Draw(Scenario scenario, long seed)
    {
        var planned = new List<(FaultSpec Spec, TimeSpan At, TimeSpan For, long Seed)>();
        var draws = 0;
        for (var source = 0; source < scenario.Faults.Count; source++)
        {
            // Each source has its own generator, so that adding or changing one does not affect the others.
            var dice = SeededRandom.For(seed, "fault " + source.ToString(CultureInfo.InvariantCulture));
            var spec = scenario.Faults[source];
            if (spec.At is { } moment)
            {
                Plan(Single(scenario, spec, moment, seed));
                continue;
            }

            var until = spec.Until is { } limit && limit < scenario.Duration ? limit : scenario.Duration;
            for (var at = spec.From + dice.Between(spec.Every.Low, spec.Every.High); at < until; )
            {
                var length = dice.Between(spec.For.Low, spec.For.High);
                var own = (long)dice.Next(int.MaxValue);
                if (dice.Chance(spec.Chance))
                {
                    // Faults end with the scenario at the latest. Shorten them here, so that the timeline is accurate.
                    Plan((spec, at, at + length > scenario.Duration ? scenario.Duration - at : length, own));
                }

                if (++draws > MaxDraws)
                {
                    throw new ScenarioException($"{scenario.Name} draws for a fault more than {MaxDraws} times: increase 'every'");
                }

                at += length + dice.Between(spec.Every.Low, spec.Every.High);
            }
        }

        return Choose(
            scenario,
            [
                .. planned
                    .OrderBy(fault => fault.At)
                    .Select(
                        (fault, i) => new PlannedFault(i + 1, fault.Spec, fault.At, fault.For, fault.Seed) { IsCycle = scenario.HasCycles }
                    ),
            ]
        );

        void Plan((FaultSpec, TimeSpan, TimeSpan, long) fault)
        {
            planned.Add(fault);
            if (planned.Count > MaxFaults)
            {
                throw new ScenarioException($"{scenario.Name} has more than {MaxFaults} faults: list fewer, or increase 'every'");
            }
        }
    }

    private static List<PlannedFault> Choose(Scenario scenario, List<PlannedFault> all)
    {
        var choice = scenario.Choice;
        if (choice.Only.Except(all.Select(fault => fault.Number)).ToList() is [var unknown, ..])
        {
            throw new ScenarioException($"{scenario.Name} has no fault {unknown}: choose one from 1 to {all.Count}");
        }

        if (!scenario.HasCycles && (choice.Shard is not null || choice.Watch > TimeSpan.Zero))
        {
            throw new ScenarioException($"{scenario.Name} has no 'cycles', which --shard, --jobs and --watch need");
        }

        var chosen = all.FindAll(fault => choice.Only.Count == 0 || choice.Only.Contains(fault.Number));
        return choice.Shard is { } shard ? [.. ShardPlan.Of(chosen, shard)] : chosen;
    }

    /// <summary>The random choices of a single fault do not depend on the other lines, so that these can be removed.</summary>
    private static (FaultSpec Spec, TimeSpan At, TimeSpan For, long Seed) Single(Scenario scenario, FaultSpec spec, TimeSpan at, long seed)
    {
        var dice = SeededRandom.For(seed, string.Create(CultureInfo.InvariantCulture, $"{spec.Kind} {spec.Target} {at.TotalMilliseconds}"));
        var length = dice.Between(spec.For.Low, spec.For.High);
        return (spec, at, at + length > scenario.Duration ? scenario.Duration - at : length, dice.Next(int.MaxValue));
    }
}
