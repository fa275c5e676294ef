using Swarm.Manager.Labels;
using Swarm.Model;

namespace Swarm.Manager.Orchestration.Slots;

/// <summary>The labels `swarm.update.timeout` and `swarm.drain.timeout` of a service.</summary>
internal static class Deadlines
{
    private const string DrainLabel = "swarm.drain.timeout";
    private const string Setting = "timeout";

    private static readonly string DrainGroup = DrainLabel[..DrainLabel.LastIndexOf('.')];
    private static readonly TimeSpan DefaultDrain = TimeSpan.FromMinutes(5);

    /// <exception cref="FormatException">A label is invalid.</exception>
    internal static void Check(ServiceSpec spec)
    {
        var drain = new LabelGroup(spec.Annotations.Labels, DrainGroup);
        drain.EnsureOnly(Setting);
        drain.Duration(Setting, TimeSpan.Zero);
        new LabelGroup(spec.Annotations.Labels, UpdateSettings.Label).Duration(Setting, TimeSpan.FromSeconds(1));
    }

    /// <summary>Returns how long an update may make no progress.</summary>
    internal static TimeSpan OfUpdate(ServiceSpec spec) =>
        UpdateDeadline.Of(spec.Annotations.Labels.GetValueOrDefault(UpdateDeadline.Label), spec.Task.Container.Healthcheck?.StartPeriod);

    /// <summary>Returns how long tasks may stay on a node that they must leave.</summary>
    internal static TimeSpan OfDrain(ServiceSpec spec) =>
        LabelDuration.Parse(spec.Annotations.Labels.GetValueOrDefault(DrainLabel)) ?? DefaultDrain;
}
