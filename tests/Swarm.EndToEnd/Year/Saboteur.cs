using Swarm.Chaos;
using Swarm.Chaos.Access;
using Swarm.Chaos.Faults;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.EndToEnd.Year;

/// <summary>Hits a lab with the faults of the chaos scenarios.</summary>
internal sealed class Saboteur(LabApi lab, SeededRandom dice, Action<string> note) : IDisposable
{
    private static readonly string[] Faults = ["kill", "kill-daemon", "power-cut", "pause", "isolate", "one-way", "disk-full", "clock"];

    private readonly ClusterAccess _cluster = new(lab, TimeProvider.System);

    /// <summary>Prefers the leader, on which procedures depend most.</summary>
    internal async Task<string> ChooseVictimAsync(List<string> targets)
    {
        var (victim, hitsLeader) = (dice.Pick(targets), dice.Chance(0.5));
        if (hitsLeader && await _cluster.LeaderAsync(default) is { } leader && targets.Contains(leader))
        {
            return leader;
        }

        return victim;
    }

    /// <summary>Returns when the fault has ended.</summary>
    /// <param name="calendar">How far the clocks are ahead without a fault.</param>
    internal async Task StrikeAsync(string victim, TimeSpan calendar)
    {
        var spec = new FaultSpec
        {
            Kind = dice.Pick(Faults),
            Target = victim,
            Every = default,
            For = default,
        };

        // Commands take from milliseconds to seconds, so each order of magnitude is equally likely.
        var delay = TimeSpan.FromSeconds(Math.Pow(10, dice.Between(-2, 0.3)));
        var duration = TimeSpan.FromSeconds(dice.Between(0.5, 5));
        await Task.Delay(delay);
        var injection = await InjectAsync(spec, calendar);
        note($"   fault for {duration.TotalSeconds:0.0} s: {injection.What}");
        await Task.Delay(duration);
        await (injection.Undo?.Invoke(default) ?? Task.CompletedTask);
    }

    public void Dispose() => _cluster.Dispose();

    private async Task<Injection> InjectAsync(FaultSpec spec, TimeSpan calendar)
    {
        if (spec.Kind != "clock")
        {
            return await FaultCatalog.Of(spec).InjectAsync(new(_cluster, new(), spec, dice), default);
        }

        // The catalog's fault would return to this machine's date.
        var error = TimeSpan.FromMinutes(dice.Pick([-20, 20]));
        await lab.SetClockAsync([spec.Target!], calendar + error, default);
        return new($"clock of {spec.Target} off by {error}", token => lab.SetClockAsync([spec.Target!], calendar, token));
    }
}
