using System.Globalization;
using Swarm.Manager.Slots;
using Swarm.Manager.Timing;
using Swarm.Model;

namespace Swarm.Manager.Rollout;

/// <summary>The label `swarm.update.canary`: an update holds after that many slots, until a user promotes it.</summary>
internal static class Canary
{
    private const string Label = "swarm.update.canary";

    /// <exception cref="FormatException">The label is invalid.</exception>
    internal static void Check(ServiceSpec spec)
    {
        if (CountIn(spec) is not { } count)
        {
            throw new FormatException($"invalid value of label {Label}: expected a number of slots, such as 1");
        }

        if (count > 0 && spec.Mode.IsJob())
        {
            throw new FormatException($"label {Label} cannot be used with a job, whose tasks are not updated");
        }
    }

    internal static bool Limits(Service service) =>
        service.Update is { Kind: UpdateKind.Update, Phase: not UpdatePhase.Completed, IsPromoted: false } && CountIn(service.Spec) > 0;

    /// <summary>Returns how many more slots the update may take. </summary>
    internal static long RoomOf(ServicePass pass)
    {
        if (pass.Update.IsHalted)
        {
            return 0;
        }

        return Limits(pass.Service)
            ? CountIn(pass.Service.Spec)!.Value - pass.Kept.Count(slot => !slot.Live.All(pass.HasDrifted))
            : long.MaxValue;
    }

    /// <summary>Returns whether the update has taken all the slots that it may, and their new tasks run.</summary>
    internal static bool AreRunning(ServicePass pass, List<SlotState> slots) =>
        !pass.Update.IsOnTrial
        && !slots.Exists(slot => slot.Progress is SlotProgress.Preparing or SlotProgress.Starting)
        && (RoomOf(pass) <= 0 || !slots.Exists(slot => slot is { Progress: SlotProgress.Outdated, Condition: not SlotCondition.Excluded }));

    internal static ServiceUpdate Held(Service service) =>
        service.Update! with
        {
            Phase = UpdatePhase.Holding,
            Wait = UpdateObstacle.Promotion,
            WaitText = $"waiting for the promotion of its canaries: swarm service promote {service.UniqueName}",
        };

    internal static ServiceUpdate Released(ServiceUpdate update, DateTimeOffset now) =>
        update with
        {
            Phase = UpdatePhase.Running,
            Wait = UpdateObstacle.None,
            ProgressAt = now,
        };

    /// <summary>Returns <c>null</c> if the label is invalid.</summary>
    internal static int? CountIn(ServiceSpec spec)
    {
        var text = new LabelGroup(spec.Annotations.Labels, UpdateSettings.Label).Text("canary") ?? "0";
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : null;
    }
}
