using Swarm.Manager.Loops;
using Swarm.Manager.Restart;
using Swarm.Manager.Slots;
using Swarm.Model;

namespace Swarm.Manager.Rollout;

/// <summary>
/// Decides whether an update has failed, because too many of its new tasks ended by themselves, or because it makes no progress. An
/// automatic update is unattended, so it is always rolled back.
/// </summary>
internal static class UpdateFailure
{
    /// <summary>Limits the size of the messages, which are part of the service's record.</summary>
    private const int MaxErrorLength = 300;

    /// <summary>These attempts give a node the time to report a full disk. If it does not, the new image is too large for it.</summary>
    private const int MaxRejectionsForSpace = 3;

    /// <summary>Returns the service with its new failures and what follows from them, or <c>null</c> if there are none.</summary>
    internal static Service? Record(ServicePass pass, List<SlotState> slots)
    {
        var failures = slots
            .Where(slot => slot.Progress != SlotProgress.Failed)
            .SelectMany(slot => FailuresIn(pass, slot.Slot).Where(task => !IsFaultOfNode(pass, slot.Slot, task)).Take(1))
            .ToList();
        if (failures is not [.., var last])
        {
            return null;
        }

        var (status, config) = (pass.Service.UpdateStatus!, pass.Update.Config);
        status = status with
        {
            FailedSlots = [.. status.FailedSlots, .. failures.Select(task => SlotKey.Of(task, pass.Service.Spec.Mode).ToString())],
            FailedAt = pass.Now,
        };
        var isTolerated =
            status.FailedSlots.Length <= config.MaxFailureRatio * slots.Count(slot => slot.Progress != SlotProgress.Unavailable)
            || (config.FailureAction == FailureAction.Continue && AutomaticOf(pass) is null);
        return isTolerated
            ? pass.Service with
            {
                UpdateStatus = status,
            }
            : Fail(pass, status, $"failure or early termination of task {last.Id}{Detail(last.Status.Cause)}");
    }

    /// <summary>Returns the service with its update rolled back or paused, or <c>null</c> if the update may wait longer.</summary>
    internal static Service? TimedOut(ServicePass pass, UpdateWait wait, DateTimeOffset since)
    {
        var timeout = AutomaticOf(pass)?.Timeout ?? Deadlines.OfUpdate(pass.Service.Spec);
        return wait.HasDeadline && pass.HasExpired(since, timeout + pass.Update.Config.Delay)
            ? Fail(pass, pass.Service.UpdateStatus!, $"a task that did not start within {timeout.TotalSeconds}s{Detail(wait.Text)}")
            : null;
    }

    private static IEnumerable<SwarmTask> FailuresIn(ServicePass pass, Slot slot)
    {
        // A slot without restarts is lost to the trial, also in a repetition of the update, and also if its node has rebooted.
        if (slot is { Holder: null, LastHolder: { } last } && pass.IsSpecOnTrial && !pass.IsOutdated(last))
        {
            return IsFailure(pass, last) || last.Status.IsExitUnknown ? [last] : [];
        }

        return slot.Live.Where(task => pass.Update.Includes(task) && IsFailure(pass, task));
    }

    private static bool IsFailure(ServicePass pass, SwarmTask task)
    {
        // As in SwarmKit, a period of zero means the default. An automatic update watches all its tasks until it ends.
        var monitor = pass.Update.Config.Monitor > TimeSpan.Zero ? pass.Update.Config.Monitor : UpdateTerms.TrialTime;
        return NodeHealth.EndedWithin(task, AutomaticOf(pass) is null ? monitor : TimeSpan.MaxValue) && !pass.IsStale(task);
    }

    /// <summary>A full disk says nothing about the new spec. The node may not have reported it yet.</summary>
    private static bool IsFaultOfNode(ServicePass pass, Slot slot, SwarmTask task)
    {
        var isSick = NodeHealth.IsSick(pass.View.Nodes.Find(task.NodeId));
        if (task.Status.State != TaskState.Rejected || !(isSick || task.Status.Error.Contains("no space left", StringComparison.Ordinal)))
        {
            return false;
        }

        return pass.Service.Spec.Mode.IsPerNode()
            ? isSick || RestartRules.RejectionsInRow(slot.Tasks) <= MaxRejectionsForSpace
            : RestartRules.MayTryElsewhere(slot.Tasks, nextNodeId: null);
    }

    private static ImageUpdate? AutomaticOf(ServicePass pass) => pass.Update.IsRollingBack ? null : ImageHistory.Current(pass.Service);

    private static Service Fail(ServicePass pass, UpdateStatus status, string cause)
    {
        if (AutomaticOf(pass) is { } automatic)
        {
            return RollBack(pass, WithImageOf(pass.Service.Spec, automatic), cause);
        }

        if (pass.Update.IsRollingBack)
        {
            return pass.Service with
            {
                UpdateStatus = status with { State = UpdateState.RollbackPaused, Message = $"rollback paused due to {cause}" },
            };
        }

        // A rebalance does not change the spec, so there is nothing to roll back.
        if (pass.Update.Config.FailureAction == FailureAction.Rollback && !status.IsRebalance && pass.Service.PreviousSpec is { } previous)
        {
            if (RollbackNeeds.AreMet(pass.View, previous))
            {
                return RollBack(pass, previous, cause);
            }

            cause += "; a secret, config or network of the previous spec was removed, so it cannot be rolled back";
        }

        return pass.Service with
        {
            UpdateStatus = status with { State = UpdateState.Paused, Message = $"update paused due to {cause}" },
        };
    }

    private static string Detail(string error) => error.Length > 0 ? $": {error[..Math.Min(error.Length, MaxErrorLength)]}" : "";

    /// <summary>Only the image returns, because other settings, such as the replicas, may have changed since.</summary>
    private static ServiceSpec WithImageOf(ServiceSpec spec, ImageUpdate update) =>
        spec with
        {
            Task = spec.Task with
            {
                Container = spec.Task.Container with { Image = update.From },
                Placement = spec.Task.Placement with { ImagePlatforms = update.FromPlatforms },
            },
        };

    private static Service RollBack(ServicePass pass, ServiceSpec target, string cause)
    {
        var message = RollingUpdate.RolledBackPrefix + cause;
        var service = pass.Service with
        {
            Spec = target,
            PreviousSpec = null,
            SpecVersion = pass.Service.Meta.Version,
            UpdateStatus = new UpdateStatus
            {
                State = UpdateState.RollbackStarted,
                StartedAt = pass.Now,
                Message = message,
            },
        };
        return ImageHistory.RolledBack(service, pass.Service.Spec.Task.Container.Image, message, pass.Now);
    }
}
