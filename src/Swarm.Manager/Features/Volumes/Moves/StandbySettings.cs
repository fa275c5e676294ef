using System.Collections.Immutable;
using Swarm.Manager.Labels;
using Swarm.Model;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>The labels that ask for a standby copy, on a service or on its mount.</summary>
/// <param name="Interval">The time from the start of one pass to the next.</param>
/// <param name="FreezeLimit">The time after which a pass thaws the containers and gives up.</param>
internal sealed record StandbySettings(TimeSpan Interval, TimeSpan FreezeLimit)
{
    internal const string Label = $"{VolumeLabel.Name}.{Standby}";

    /// <summary>The setting that asks for an automatic switch.</summary>
    internal const string Switch = "switch";

    internal static readonly TimeSpan DefaultFreezeLimit = TimeSpan.FromSeconds(5);

    /// <summary>The time after which a pass reads both copies whole, and so repairs what the times of files do not show.</summary>
    internal static readonly TimeSpan ComparisonInterval = TimeSpan.FromDays(1);

    private const string Standby = "standby",
        Freeze = "freeze";

    /// <summary>A copy is late when it is older than this.</summary>
    internal TimeSpan MaxAge => (2 * Interval) + TimeSpan.FromSeconds(15);

    /// <exception cref="FormatException">A label is invalid.</exception>
    internal static void Check(ServiceSpec spec)
    {
        foreach (var labels in VolumeLabel.PlacesIn(spec))
        {
            var group = new LabelGroup(labels, VolumeLabel.Name);
            group.EnsureOnly(Standby, Freeze, Switch, VolumeLabel.Disposable);
            group.Duration(Standby, TimeSpan.FromSeconds(1));
            group.Duration(Freeze, TimeSpan.FromSeconds(1));
        }
    }

    /// <summary>Returns the strictest settings among a group's labels, or <c>null</c> if none asks for a standby.</summary>
    internal static StandbySettings? Of(VolumeMap map, VolumeGroup group)
    {
        var all = LabelsOf(map, group).ToList();
        if (all.Min(IntervalIn) is not { } interval)
        {
            return null;
        }

        return new StandbySettings(interval, all.Min(labels => Read(labels, Freeze)) ?? DefaultFreezeLimit);
    }

    /// <summary>Returns the labels of the group's services, and of their mounts.</summary>
    internal static IEnumerable<ImmutableSortedDictionary<string, string>> LabelsOf(VolumeMap map, VolumeGroup group) =>
        group.Users.SelectMany(user => map.ClaimsOf(user).Select(claim => claim.Mount.VolumeLabels).Append(user.ServiceLabels));

    internal static TimeSpan? IntervalIn(ImmutableSortedDictionary<string, string> labels) => Read(labels, Standby);

    private static TimeSpan? Read(ImmutableSortedDictionary<string, string> labels, string setting) =>
        LabelDuration.Parse(new LabelGroup(labels, VolumeLabel.Name).Text(setting));
}
