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

        if (scenario.Only < 1 || scenario.Only > planned.Count)
        {
            throw new ScenarioException($"{scenario.Name} has no fault {scenario.Only}: choose one from 1 to {planned.Count}");
        }

        return
        [
            .. planned
                .OrderBy(fault => fault.At)
                .Select((fault, i) => new PlannedFault(i + 1, fault.Spec, fault.At, fault.For, fault.Seed) { IsCycle = scenario.HasCycles })
                .Where(fault => fault.Number == (scenario.Only ?? fault.Number)),
        ];

        void Plan((FaultSpec, TimeSpan, TimeSpan, long) fault)
        {
            planned.Add(fault);
            if (planned.Count > MaxFaults)
            {
                throw new ScenarioException($"{scenario.Name} has more than {MaxFaults} faults: list fewer, or increase 'every'");
            }
        }
    }

    /// <summary>The random choices of a single fault do not depend on the other lines, so that these can be removed.</summary>
    private static (FaultSpec Spec, TimeSpan At, TimeSpan For, long Seed) Single(Scenario scenario, FaultSpec spec, TimeSpan at, long seed)
    {
        var dice = SeededRandom.For(seed, string.Create(CultureInfo.InvariantCulture, $"{spec.Kind} {spec.Target} {at.TotalMilliseconds}"));
        var length = dice.Between(spec.For.Low, spec.For.High);
        return (spec, at, at + length > scenario.Duration ? scenario.Duration - at : length, dice.Next(int.MaxValue));
    }
}
