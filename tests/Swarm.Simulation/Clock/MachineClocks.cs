using Swarm.Testing;

namespace Swarm.Simulation.Clock;

/// <summary>Gives each node and manager a time of day of its own.</summary>
public sealed class MachineClocks(SimulatedTime time, int seed)
{
    private static readonly TimeSpan JumpInterval = TimeSpan.FromSeconds(7);
    private static readonly int[] ErrorSeconds = [0, 3, -3, 600, -600, 10_800, -10_800, 3_000_000, -1_700_000_000];

    /// <summary>Is not the world's generator, so a seed has the same workload with and without jumps.</summary>
    private readonly Random _random = new(seed);
    private readonly Dictionary<string, (TimeSpan Error, TimeSpan Until)> _clocks = [];

    /// <summary>Whether all clocks jump every few seconds, as far as a month ahead and back to the 1970s.</summary>
    public bool Jump { get; set; }

    public TimeProvider Of(Func<string> machine) => new WrongClock(time, () => ErrorOf(machine()));

    public void Set(string machine, TimeSpan error) => _clocks[machine] = (error, TimeSpan.MaxValue);

    private TimeSpan ErrorOf(string machine)
    {
        var clock = _clocks.GetValueOrDefault(machine);
        if (Jump && time.Elapsed >= clock.Until)
        {
            _clocks[machine] = clock = (TimeSpan.FromSeconds(_random.GetItems(ErrorSeconds, 1)[0]), time.Elapsed + JumpInterval);
        }

        return clock.Error;
    }
}
