namespace Swarm.Model.Convergence;

/// <summary>The times that a service is granted to converge.</summary>
/// <param name="Monitor">How long its tasks must run to count as working.</param>
/// <param name="WithProblem">How long it may make no progress because of a known problem.</param>
/// <param name="WithoutProblem">How long it may make no progress otherwise.</param>
public sealed record TimeLimits(TimeSpan Monitor, TimeSpan WithProblem, TimeSpan WithoutProblem)
{
    /// <summary>Long enough for a few restarts.</summary>
    public static readonly TimeSpan DefaultWithProblem = TimeSpan.FromSeconds(30);

    /// <summary>Long enough to see a task that cannot start on its node, for example because a file is missing there.</summary>
    public static readonly TimeSpan Start = TimeSpan.FromSeconds(1);

    /// <summary>The time for a problem if nothing is being tried again, or if that cannot help.</summary>
    internal static readonly TimeSpan Final = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan DefaultMonitor = TimeSpan.FromSeconds(5);

    public static TimeLimits Of(ServiceSpec spec) =>
        Of(
            spec.Update?.Monitor,
            spec.Annotations.Labels.GetValueOrDefault(UpdateDeadline.Label),
            spec.Task.Container.Healthcheck?.StartPeriod
        );

    /// <summary>A user who grants updates more time by the label has that for problems too.</summary>
    /// <param name="timeout">The value of <see cref="UpdateDeadline.Label"/>.</param>
    /// <param name="startPeriod">That of the service's health check.</param>
    public static TimeLimits Of(TimeSpan? monitor, string? timeout, TimeSpan? startPeriod) =>
        new(
            monitor > TimeSpan.Zero ? monitor.Value : DefaultMonitor,
            LabelDuration.Parse(timeout) is { } own && own > DefaultWithProblem ? own : DefaultWithProblem,
            UpdateDeadline.Of(timeout, startPeriod)
        );
}
