using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Health;

namespace Swarm.Engine.Tests.Health;

public sealed class ProbeScheduleTests
{
    private const long Second = 1_000_000_000;

    private sealed record Probe(double At, bool IsPassed, bool Counts);

    [Theory]
    [InlineData(0, 0.05)]
    [InlineData(1, 1.25)]
    [InlineData(12, 15)]
    [InlineData(40, 45)]
    public void Container_is_found_ready_within_a_quarter_of_its_start_and_five_seconds(double ready, double latest) =>
        Assert.InRange(Run(new(), isEarly: true, now => now >= ready).First(probe => probe.IsPassed).At, ready, latest);

    [Fact]
    public void Early_probes_end_with_the_first_success() =>
        Assert.Equal([0.05, 30, 60], Run(new(), isEarly: true, _ => true).Take(3).Select(probe => probe.At));

    [Fact]
    public void Other_containers_have_the_times_of_docker() =>
        Assert.Equal([30, 60, 90], Run(new(), isEarly: false, _ => false).Take(3).Select(probe => probe.At));

    [Theory]
    [InlineData(0, 0, 0)]
    [InlineData(5, 0, 0)]
    [InlineData(5, 62, 0)]
    [InlineData(2, 2, 30)]
    [InlineData(60, 0, 1)]
    public void Failures_count_exactly_when_they_would_without_early_probes(long interval, long period, long startInterval)
    {
        var check = new HealthConfig
        {
            Interval = interval * Second,
            StartPeriod = period * Second,
            StartInterval = startInterval * Second,
        };
        Func<double, bool>[] courses = [_ => false, now => now < 1, now => now is > 6 and < 8];

        Assert.All(courses, course => Assert.Equal(Counted(isEarly: false, course), Counted(isEarly: true, course)));

        IEnumerable<double> Counted(bool isEarly, Func<double, bool> course) =>
            Run(check, isEarly, course).Where(probe => probe is { IsPassed: false, Counts: true }).Take(3).Select(probe => probe.At);
    }

    [Fact]
    public void Early_probe_that_hangs_makes_no_failure_count_sooner()
    {
        Assert.InRange(FirstCounted(isEarly: true), FirstCounted(isEarly: false), 60);

        static double FirstCounted(bool isEarly) =>
            Run(new() { StartPeriod = 10 * Second }, isEarly, _ => false, takes: 10).First(probe => probe.Counts).At;
    }

    [Fact]
    public void Start_period_ends_when_a_regular_probe_passes()
    {
        var probes = Run(new() { StartPeriod = 600 * Second }, isEarly: false, now => now is > 6 and < 11);
        Assert.Equal([new(5, false, false), new(10, true, false), new(40, false, true)], probes.Take(3));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    public void Start_interval_is_obeyed_with_and_without_a_start_period(long period)
    {
        var probes = Run(new() { StartInterval = 2 * Second, StartPeriod = period * Second }, isEarly: true, _ => false);
        Assert.Equal([2, 4, 6], probes.Take(3).Select(probe => probe.At));
    }

    [Fact]
    public void Slow_check_runs_for_at_most_a_third_of_the_time() =>
        Assert.Equal([0.05, 3.05, 6.05], Run(new(), isEarly: true, _ => false, takes: 1).Take(3).Select(probe => probe.At));

    private static IEnumerable<Probe> Run(HealthConfig check, bool isEarly, Func<double, bool> passes, double takes = 0)
    {
        var plan = HealthPlan.Of(new() { Healthcheck = check with { Test = ["CMD", "x"] } })!;
        var (schedule, now) = (ProbeSchedule.From(plan, TimeSpan.Zero, hasPassed: false), TimeSpan.Zero);
        while (true)
        {
            var next = schedule.Next(now, isEarly);
            var began = now + next.Pause;
            var isPassed = passes(began.TotalSeconds);
            yield return new(began.TotalSeconds, isPassed, schedule.CountsFailure(next));

            now = began + TimeSpan.FromSeconds(takes);
            (schedule, isEarly) = (schedule.After(next, isPassed, began, now), isEarly && !isPassed);
        }
    }
}
