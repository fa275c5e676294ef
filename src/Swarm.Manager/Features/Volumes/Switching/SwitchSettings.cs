using System.Collections.Immutable;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Labels;
using Swarm.Model;

namespace Swarm.Manager.Features.Volumes.Switching;

/// <summary>The label that asks for an automatic switch to the standby, on a service or on its mount.</summary>
/// <param name="Silence">The time after which the tasks of a silent node have ended, so that the switch may begin.</param>
/// <param name="MaxAge">The age of the standby at the end of that time, beyond which a person must decide.</param>
internal sealed record SwitchSettings(TimeSpan Silence, TimeSpan MaxAge)
{
    internal const string Label = $"{VolumeLabel.Name}.{StandbySettings.Switch}";

    /// <summary>A shorter lease would not outlast an election or the restart of a daemon.</summary>
    private static readonly TimeSpan MinSilence = TimeSpan.FromSeconds(10);

    /// <summary>The last tenth of the silence is left for the kill, and for clocks that run at different speeds.</summary>
    internal TimeSpan Lease => Silence * 0.9;

    /// <exception cref="FormatException">A label is invalid, or could never cause a switch.</exception>
    internal static void Check(ServiceSpec spec)
    {
        var places = VolumeLabel.PlacesIn(spec).ToList();
        foreach (var labels in places.Where(labels => TextOf(labels) is not null))
        {
            if (Read(labels) is not { } settings)
            {
                var expected = $"two durations such as after=10s,max-age=1m, of which the first is at least {MinSilence.TotalSeconds}s";
                throw new LabelGroup(labels, VolumeLabel.Name).Invalid(StandbySettings.Switch, expected);
            }

            if (places.Min(StandbySettings.IntervalIn) is not { } interval)
            {
                throw new FormatException($"label {Label} needs a standby: also set {StandbySettings.Label}");
            }

            if (settings.MaxAge <= settings.Silence + interval)
            {
                throw new FormatException(
                    $"label {Label}: max-age must be longer than after and {StandbySettings.Label} together, "
                        + $"because the standby can be {(settings.Silence + interval).TotalSeconds}s old at the switch"
                );
            }
        }
    }

    /// <summary>Returns the most cautious settings among a group's labels, or <c>null</c> if none asks for a switch.</summary>
    internal static SwitchSettings? Of(VolumeMap map, VolumeGroup group)
    {
        var all = StandbySettings.LabelsOf(map, group).Select(Read).OfType<SwitchSettings>().ToList();
        return all.Count == 0 ? null : new(all.Max(one => one.Silence), all.Min(one => one.MaxAge));
    }

    private static string? TextOf(ImmutableSortedDictionary<string, string> labels) =>
        new LabelGroup(labels, VolumeLabel.Name).Text(StandbySettings.Switch);

    private static SwitchSettings? Read(ImmutableSortedDictionary<string, string> labels)
    {
        if (TextOf(labels)?.Split(',', StringSplitOptions.TrimEntries) is not [_, _] parts)
        {
            return null;
        }

        return (Duration("after="), Duration("max-age=")) is ({ } silence, { } age) && silence >= MinSilence ? new(silence, age) : null;

        TimeSpan? Duration(string key) =>
            LabelDuration.Parse(Array.Find(parts, part => part.StartsWith(key, StringComparison.Ordinal))?[key.Length..]);
    }
}
