using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes.Switching;

/// <summary>Begins the switches that <see cref="SwitchPlan"/> finds due, and reports why others do not take place.</summary>
internal sealed class StandbySwitcher(IObjectStore store, VolumeControl control, ConditionBoard conditions, TimeProvider time)
{
    internal const string Topic = "automatic switch";

    /// <summary>The verdicts also depend on nodes, tasks and the time.</summary>
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    /// <summary>A task that has just started, or has just got the label, confirms its lease within this time.</summary>
    private static readonly TimeSpan ArmingTime = TimeSpan.FromSeconds(10);

    /// <summary>When each volume was first found unarmed.</summary>
    private readonly Dictionary<string, long> _unarmedSince = [];

    internal async Task RunAsync(CancellationToken leading)
    {
        try
        {
            while (true)
            {
                using var watch = store.Watch();
                var map = new VolumeMap(watch.Start);
                var groups = VolumeGroup.All(map).Where(group => SwitchSettings.Of(map, group) is not null).ToList();
                var verdicts = groups.ToDictionary(group => group.Volumes[0], group => new SwitchPlan(map, group).Decide());
                NoteUnarmed([.. verdicts.Where(one => one.Value is SwitchVerdict.Unarmed).Select(one => one.Key.Id)]);
                var problems = await Task.WhenAll(verdicts.Select(one => FollowAsync(one.Key, one.Value, leading)));
                conditions.Replace(Topic, problems.OfType<Condition>());
                await watch.WaitForAsync(VolumeMap.IsAffectedBy, groups.Count > 0 ? Tick : Timeout.InfiniteTimeSpan, time, leading);
            }
        }
        finally
        {
            conditions.Replace(Topic, []);
        }
    }

    private static Condition NotSwitched(ServiceVolume volume, string reason) =>
        Condition.Failure(
            Topic,
            volume.Name,
            $"volume {volume.Name} does not switch to its standby: {reason}",
            "bring its node back, or recover the volume as `swarm doctor` describes"
        );

    /// <summary>The plan is made again for the commit, because the node may have returned while the standby was verified.</summary>
    private static VolumeLoss LossIfDue(VolumeMap map, ServiceVolume volume)
    {
        if (new SwitchPlan(map, VolumeGroup.Of(map, volume)).Decide() is not SwitchVerdict.Due)
        {
            throw new ControlException(409, "the volume or its node has just changed");
        }

        return SwitchPlan.LossOf(volume);
    }

    private void NoteUnarmed(List<string> volumeIds)
    {
        _unarmedSince.Keys.Except(volumeIds).ToList().ForEach(id => _unarmedSince.Remove(id));
        volumeIds.ForEach(id => _unarmedSince.TryAdd(id, time.GetTimestamp()));
    }

    private async Task<Condition?> FollowAsync(ServiceVolume volume, SwitchVerdict verdict, CancellationToken cancellation) =>
        verdict switch
        {
            SwitchVerdict.Due => await SwitchAsync(volume, cancellation),
            SwitchVerdict.Refused(var reason) => NotSwitched(volume, reason),
            SwitchVerdict.Unarmed(var reason, var remedy) when time.GetElapsedTime(_unarmedSince[volume.Id]) >= ArmingTime =>
                Condition.Failure(Topic, volume.Name, $"volume {volume.Name} would not switch to its standby: {reason}", remedy),
            _ => null,
        };

    private async Task<Condition?> SwitchAsync(ServiceVolume volume, CancellationToken cancellation)
    {
        try
        {
            await control.PromoteAsync(volume.Id, LossIfDue, cancellation);
            return null;
        }
        catch (ControlException refusal)
        {
            return NotSwitched(volume, refusal.Message);
        }
    }
}
