using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Manager.Features.Scaling;

public enum ScaleMetric
{
    /// <summary>Busy processors.</summary>
    Cpu,

    /// <summary>Bytes.</summary>
    Memory,

    /// <summary>Requests per second through the HTTP proxy.</summary>
    Requests,
}

/// <summary>The load that one replica should have, in the unit of the metric.</summary>
public sealed record ScaleTarget(ScaleMetric Metric, double PerReplica);

/// <summary>How a service is scaled, according to its labels (docs/reference/autoscaling.md).</summary>
/// <param name="Calm">How long the load must stay low before replicas are removed.</param>
public sealed record ScaleRule(ulong Min, ulong Max, ImmutableArray<ScaleTarget> Targets, TimeSpan Calm)
{
    /// <summary>Returns <c>null</c> if the service is not scaled. This includes invalid labels that an older version has stored.</summary>
    public static ScaleRule? Of(ServiceSpec spec)
    {
        try
        {
            return ScaleLabels.Parse(spec);
        }
        catch (FormatException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns the spec with the replicas that it is stored with. A scaled service keeps its current number, because clients
    /// cannot omit it: <c>stack deploy</c> always sends that of the file. Zero is accepted, and suspends the scaling.
    /// </summary>
    /// <param name="current">The stored spec, or <c>null</c> for a new service.</param>
    public static ServiceSpec WithReplicas(ServiceSpec asked, ServiceSpec? current) =>
        asked.Replicas > 0 && Of(asked) is { } rule
            ? asked with
            {
                Replicas = rule.Clamp(current is { Replicas: > 0 } ? current.Replicas : asked.Replicas),
            }
            : asked;

    /// <summary>Returns the warning for a client whose number of replicas <see cref="WithReplicas"/> ignores, or <c>null</c>.</summary>
    public static string? Warning(ServiceSpec asked, ServiceSpec? current) =>
        WithReplicas(asked, current).Replicas is var stored && stored != asked.Replicas && asked.Replicas != current?.Replicas
            ? $"the number of replicas is {stored}, not {asked.Replicas}, because the label {ScaleLabels.Bounds} controls it"
            : null;

    /// <summary>Returns whether an update keeps the service from being scaled. Its starting tasks distort the load.</summary>
    public static bool WaitsForUpdate(Service service) =>
        service.UpdateStatus?.State is UpdateState.Updating or UpdateState.RollbackStarted && service.Update?.Phase != UpdatePhase.Holding;

    internal ulong Clamp(ulong replicas) => Math.Clamp(replicas, Min, Max);
}
