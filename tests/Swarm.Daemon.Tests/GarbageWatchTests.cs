using Swarm.Daemon.Host;

namespace Swarm.Daemon.Tests;

public sealed class GarbageWatchTests
{
    private const long MiB = 1 << 20;

    [Theory]
    [InlineData(37, 13, true, false)] // the burst may only be waiting for a CPU
    [InlineData(37, 13, false, false)]
    [InlineData(2400, 30, true, true)] // garbage of large requests
    [InlineData(2400, 30, false, true)] // also while other requests are running
    [InlineData(150, 30, false, false)]
    [InlineData(700, 600, true, false)] // a long pause for little gain
    [InlineData(1000, 600, true, true)]
    public void Memory_is_collected_only_if_enough_of_it_is_garbage(int held, int kept, bool isOver, bool expected)
    {
        var watch = new GarbageWatch(0, kept * MiB);
        watch.ShouldCollect(100 * MiB, kept * MiB);
        watch.End(100 * MiB);
        Assert.Equal(expected, watch.ShouldCollect((isOver ? 100 : 200) * MiB, held * MiB));
    }

    [Fact]
    public void A_small_heap_is_trimmed_once_after_a_lasting_calm() => Assert.Equal([10], Trims(30, _ => 0));

    [Fact]
    public void A_busy_sample_ends_the_calm() => Assert.Equal([20], Trims(30, sample => sample < 10 ? 0 : 5 * MiB));

    [Fact]
    public void A_daemon_that_stays_calm_is_trimmed_whenever_it_has_allocated_2_MiB() =>
        Assert.Equal([10, 18, 26], Trims(30, sample => sample * MiB / 4));

    [Fact]
    public void The_checks_of_an_idle_daemon_never_add_up_to_a_burst() =>
        Assert.Equal([10], Trims(1000, sample => sample * (GarbageWatch.Trickle - 1)));

    [Fact]
    public void Garbage_of_a_burst_is_collected_under_steady_load()
    {
        var watch = new GarbageWatch(0, 48 * MiB);
        var results = Enumerable.Range(1, GarbageWatch.SteadySamples + 1).Select(number => SampleUnderLoad(watch, number, 150)).ToList();
        Assert.Equal([.. Enumerable.Repeat(false, GarbageWatch.SteadySamples - 1), true, false], results);
    }

    [Fact]
    public void Steady_load_with_little_garbage_causes_no_collection()
    {
        var watch = new GarbageWatch(0, 48 * MiB);
        Assert.All(Enumerable.Range(1, 20), number => Assert.False(SampleUnderLoad(watch, number, 70)));
    }

    /// <summary>Returns the numbers of the samples at which a small heap is collected.</summary>
    private static List<int> Trims(int samples, Func<int, long> allocatedUntil)
    {
        var watch = new GarbageWatch(0, 13 * MiB);
        List<int> trims = [];
        for (var sample = 1; sample <= samples; sample++)
        {
            if (watch.ShouldCollect(allocatedUntil(sample), 20 * MiB))
            {
                trims.Add(sample);
            }

            watch.End(allocatedUntil(sample));
        }

        return trims;
    }

    /// <summary>Takes one sample of a daemon under steady load. A collection leaves 50 MiB.</summary>
    private static bool SampleUnderLoad(GarbageWatch watch, int number, int held)
    {
        var shouldCollect = watch.ShouldCollect(number * 5 * MiB, held * MiB);
        if (shouldCollect)
        {
            watch.OnCollected(50 * MiB);
        }

        watch.End(number * 5 * MiB);
        return shouldCollect;
    }
}
