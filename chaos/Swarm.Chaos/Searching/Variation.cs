using Swarm.Chaos.Faults;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Stacks;
using Swarm.Chaos.Timeline;
using Swarm.Lab.Processes;

namespace Swarm.Chaos.Searching;

/// <summary>Draws other faults for a scenario, from everything that can happen to its services.</summary>
public static class Variation
{
    /// <summary>How often a run breaks the stack and lets it recover.</summary>
    private const int Rounds = 3;

    private static readonly TimeSpan Short = TimeSpan.FromSeconds(3),
        Partition = TimeSpan.FromSeconds(10),
        Delay = TimeSpan.FromMilliseconds(200);

    /// <summary>The kinds that a user's lab refuses, because it has neither disks nor cgroups.</summary>
    private static readonly string[] NeedRoot = ["power-cut", "disk-full", "pause", "cpu"];

    /// <summary>
    /// Returns the scenario with the timeline of a seed, as single faults. The first seed keeps the scenario's own faults. The
    /// next ones go through all that can happen, one at a time unless the scenario allows more, and begin with what loses data.
    /// </summary>
    public static Scenario Draw(Scenario scenario, long seed)
    {
        if (seed <= 1)
        {
            return scenario with { Faults = [.. FaultPlan.Draw(scenario, seed).Select(Single)] };
        }

        var atOnce = scenario.AtOnce ?? 1;
        var pool = Pool(scenario, atOnce).Where(line => UserSession.Current is null || !NeedRoot.Contains(line.Kind)).ToList();
        var order = SeededRandom.For(0, "pool").Shuffled(pool).OrderByDescending(line => line.Kind is "power-cut" or "isolate").ToList();
        var dice = SeededRandom.For(seed, "variation");
        var faults = new List<FaultSpec>();
        for (var round = 0; round < Rounds; round++)
        {
            var first = order[(int)((((seed - 2) * Rounds) + round) % order.Count)];
            var at = dice.Between(scenario.Duration * (round + 0.75) / (Rounds + 1), scenario.Duration * (round + 1.25) / (Rounds + 1));
            at = scenario.HasCycles ? TimeSpan.FromMilliseconds(faults.Count) : at;
            var together = dice.Shuffled(pool)
                .Where(line => TaskTarget.Parse(line.Target) is not null)
                .Prepend(first)
                .DistinctBy(line => line.Target!.Split(' ')[^1]);
            faults.AddRange(
                together.Take(TaskTarget.ParseNodes(first.Target)?.IsAll == true ? 1 : atOnce).Select(line => line with { At = at })
            );
        }

        return scenario with
        {
            Faults = faults,
            AtOnce = atOnce,
            Duration = faults
                .Select(fault => fault.At!.Value + fault.For.High)
                .Append(scenario.HasCycles ? Partition : scenario.Duration)
                .Max(),
        };
    }

    private static FaultSpec Single(PlannedFault planned) =>
        planned.Spec with
        {
            At = planned.At,
            Every = default,
            For = new Span(planned.For, planned.For),
            From = default,
            Until = null,
            Chance = 1,
        };

    private static IEnumerable<FaultSpec> Pool(Scenario scenario, int atOnce)
    {
        var stack = scenario.Stack!.Content;
        var services = stack.Services.Select(ServiceDescription.Of).Where(service => !service.IsJob && service.Replicas != 0).ToList();
        var stores = services.FindAll(service =>
            service.Data.Count > 0 || scenario.Stack.Stores.Any(store => store.Members.Contains(service.Name))
        );
        var partition = scenario
            .Faults.Where(fault => fault.Kind is "isolate" or "cut")
            .Select(fault => fault.For.High)
            .Append(Partition)
            .Max();
        yield return Line("kill", Target.Leader, Short);
        foreach (var name in services.Select(service => service.Name))
        {
            // The replicas of a store are its members.
            var whole = stores.Exists(store => store.Name == name) ? $"task of {name}" : $"service {name}";
            yield return Line("kill", $"task of {name}");
            yield return Line("stop", $"task of {name}");
            yield return Line("update", $"service {name}");
            yield return Line("pause", $"task of {name}", Short);
            yield return Line("kill", $"node of {name}", Short);
            yield return Line("lost-answer", whole, Short) with
            {
                Ratio = TaskRulesFault.UsualLoss,
            };
            yield return Line("cpu", whole, Short) with
            {
                Amount = 5,
            };
            yield return Line("slow", whole, Short) with
            {
                By = new Span(Delay, Delay),
            };
            foreach (var other in services.Where(other => other.Name != name))
            {
                yield return Line("cut", whole, Partition) with
                {
                    To = other.Name,
                };
            }
        }

        foreach (var node in stores.Select(store => $"node of {store.Name}"))
        {
            yield return Line("power-cut", node, Short);
            yield return Line("disk-full", node, Short);
            yield return Line("isolate", node, partition);
        }

        foreach (var single in services.Except(stores).Where(service => service.Replicas == 1))
        {
            yield return Line("isolate", $"node of {single.Name}", Partition);
        }

        foreach (var group in MemberGroups.Of(stack).Select(names => stores.FindAll(store => names.Contains(store.Name))))
        {
            if (group.Sum(member => member.Replicas) is > 1 and var size && size <= atOnce)
            {
                yield return Line("power-cut", "nodes of " + string.Join(", ", group.Select(member => member.Name)), Short);
            }
        }
    }

    private static FaultSpec Line(string kind, string target, TimeSpan length = default) =>
        new()
        {
            Kind = kind,
            Target = target,
            Every = default,
            For = new Span(length, length),
        };
}
