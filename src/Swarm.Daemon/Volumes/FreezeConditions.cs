using Swarm.Engine.Containers;
using Swarm.Model;

namespace Swarm.Daemon.Volumes;

/// <summary>Shows a freeze that lasts, and one that has reached its deadline.</summary>
internal static class FreezeConditions
{
    private const string Topic = "freeze";

    internal static void Follow(VolumeMoments moments, ConditionBoard conditions)
    {
        moments.Began += freeze =>
            conditions.Raise(
                Condition.Warning(
                    Topic,
                    SubjectOf(freeze),
                    $"the containers of volume {freeze.Volumes} are frozen for {freeze.Purpose}, and answer no request",
                    "wait; ending a backup command thaws them at once"
                )
            );
        moments.Ended += (freeze, failure) =>
        {
            conditions.Clear(Topic, SubjectOf(freeze));
            if (failure is not null)
            {
                const string remedy =
                    "check the receiver, or allow more time with `swarm backup --pause-limit` or the label swarm.volume.freeze";
                conditions.RaiseIncident(Condition.Warning(Topic, freeze.Volumes, failure, remedy));
            }
        };
    }

    private static string SubjectOf(VolumeFreeze freeze) => $"{freeze.Volumes} for {freeze.Purpose}";
}
