using Swarm.Engine.Containers.Wire;

namespace Swarm.Engine.Health;

/// <param name="Pause">The time to wait before it.</param>
/// <param name="IsRegular">Whether Docker would run it too. Of any other probe, only the success counts.</param>
internal readonly record struct NextProbe(TimeSpan Pause, bool IsRegular);

/// <summary>
/// Says when a container is probed. Regular probes come when Docker's would, and they alone can make it unhealthy. Until one probe has
/// passed, early ones may fill the time between them. All times count from the container's start, without those in which it was frozen.
/// </summary>
/// <param name="Due">The time of the next regular probe.</param>
/// <param name="HasPassed">Whether a regular probe has passed, which ends the start period. An early one may pass by accident.</param>
internal sealed record ProbeSchedule(HealthPlan Plan, TimeSpan Due, bool HasPassed)
{
    private static readonly TimeSpan MinEarlyPause = TimeSpan.FromMilliseconds(50);

    /// <summary>The pause is this part of the time since the start, which bounds how late a task is found ready.</summary>
    private const double EarlyPauseShare = 0.25;

    /// <summary>A check that starts a large program must leave the container most of its processor time.</summary>
    private const int MinPausePerProbeTime = 2;

    /// <summary>How long the last probe took.</summary>
    private TimeSpan ProbeTime { get; init; }

    internal static ProbeSchedule From(HealthPlan plan, TimeSpan now, bool hasPassed) =>
        new(plan, now + plan.Next(now, hasPassed ? HealthState.Healthy : HealthState.Starting), hasPassed);

    /// <param name="isEarlyWanted">Whether the container may get early probes, and has not passed any.</param>
    internal NextProbe Next(TimeSpan now, bool isEarlyWanted)
    {
        var left = Due > now ? Due - now : TimeSpan.Zero;
        var early = EarlyPause(now);
        return isEarlyWanted && early < left ? new(early, IsRegular: false) : new(left, IsRegular: true);
    }

    /// <summary>It does not matter when the probe really began, because an early one that hung may have delayed it.</summary>
    internal bool CountsFailure(NextProbe probe) => probe.IsRegular && (HasPassed || Due >= Plan.StartPeriod);

    internal ProbeSchedule After(NextProbe probe, bool isPassed, TimeSpan began, TimeSpan now) =>
        (probe.IsRegular ? From(Plan, now, HasPassed || isPassed) : this) with
        {
            ProbeTime = now - began,
        };

    private TimeSpan EarlyPause(TimeSpan now)
    {
        TimeSpan[] floors = [MinEarlyPause, now * EarlyPauseShare, ProbeTime * MinPausePerProbeTime];
        return Plan.HasOwnStartInterval || floors.Max() > Plan.StartInterval ? Plan.StartInterval : floors.Max();
    }
}
