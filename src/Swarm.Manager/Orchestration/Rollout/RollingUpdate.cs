using Swarm.Manager.Dependencies;
using Swarm.Manager.Slots;
using Swarm.Manager.Volumes.Moves;
using Swarm.Model;

namespace Swarm.Manager.Rollout;

/// <summary>
/// Moves the slots of a service from an earlier spec to the current one, some at a time. All its state is in the store:
/// the outdated tasks, the new tasks and the service's update status. A new leader therefore continues where the last
/// one stopped.
/// </summary>
internal static class RollingUpdate
{
    internal const string CompletedMessage = "update completed";

    /// <summary>Start of the message of a rollback that no user requested. The cause follows.</summary>
    internal const string RolledBackPrefix = "update rolled back due to ";

    private static readonly UpdateConfig Default = new() { Parallelism = 1 };

    /// <summary>Returns the status of an update that the managers begin themselves.</summary>
    internal static UpdateStatus Started(DateTimeOffset now) =>
        new()
        {
            State = UpdateState.Updating,
            StartedAt = now,
            Message = MessageOf(waitReason: null),
        };

    /// <summary>Describes an update or rollback that has not ended. Returns <c>null</c> if there is none.</summary>
    internal static string? Unfinished(Service service) =>
        service.UpdateStatus?.State switch
        {
            UpdateState.Updating => "an update is in progress",
            UpdateState.RollbackStarted => "a rollback is in progress",
            UpdateState.Paused or UpdateState.RollbackPaused => service.UpdateStatus.Message,
            _ => null,
        };

    internal static void Apply(ServicePass pass)
    {
        var state = pass.Service.UpdateStatus?.State ?? UpdateState.Unknown;
        if (state is UpdateState.Paused or UpdateState.RollbackPaused)
        {
            return;
        }

        var rollingBack = state == UpdateState.RollbackStarted;
        var config = (rollingBack ? pass.Service.Spec.Rollback : pass.Service.Spec.Update) ?? Default;
        var progress = UpdateProgress.Of(pass, config);

        // Slots that still have an old task, although the update order is now stop-first.
        var overlapping = config.Order == UpdateOrder.StopFirst ? progress.Overlapping : [];
        var isBehind = progress.Stale.Count + overlapping.Count > 0;

        // While the service waits for its dependencies or for addresses, the old tasks keep running.
        var waitReason = isBehind ? DependencyGate.Reason(pass.View, pass.Service) : null;
        waitReason ??= config.Order == UpdateOrder.StopFirst ? AddressGate.Reason(pass, progress.Stale) : null;

        // A move stops the old task itself, when most of its data has been copied.
        var holds = progress.Stale.ConvertAll(slot => MoveGate.Holds(pass, slot.Live[^1]));
        var replaceable = progress.Stale.Where((_, index) => holds[index] is null).ToList();
        waitReason ??= replaceable.Count == 0 ? holds.FirstOrDefault() : null;
        if (state is not (UpdateState.Updating or UpdateState.RollbackStarted))
        {
            if (!isBehind)
            {
                return;
            }

            var isRebalance = overlapping.Count == 0 && progress.Stale.All(slot => !slot.Live.Any(pass.HasDrifted));
            var started = new UpdateStatus
            {
                State = UpdateState.Updating,
                StartedAt = pass.Now,
                IsRebalance = isRebalance,
                Message = isRebalance ? "rebalance in progress" : MessageOf(waitReason),
            };
            if (!pass.Batch.Update(pass.Service with { UpdateStatus = started }))
            {
                return;
            }
        }
        else if (UpdateFailure.Judge(pass, config, progress) is { } failed)
        {
            pass.Batch.Update(failed);
            return;
        }
        else if (pass.Service.UpdateStatus is { IsRebalance: false } status && !rollingBack && status.Message != MessageOf(waitReason))
        {
            pass.Batch.Update(pass.Service with { UpdateStatus = status with { Message = MessageOf(waitReason) } });

            // Completion is checked in the next pass, since a transaction can write an object only once.
            return;
        }

        if (waitReason is not null)
        {
            return;
        }

        if (isBehind)
        {
            StopOverlapping(pass, config, progress, overlapping);
            Advance(pass, config, progress with { Stale = replaceable });
        }
        else if (state != UpdateState.Unknown && progress.Unfinished == 0)
        {
            Complete(pass, config, progress, rollingBack);
        }
    }

    private static string MessageOf(string? waitReason) => waitReason is null ? "update in progress" : $"update is {waitReason}";

    /// <summary>
    /// Stops the old tasks of slots whose new task was created while the order was start-first. The new task may be
    /// waiting for the resources that the old one uses.
    /// </summary>
    private static void StopOverlapping(ServicePass pass, UpdateConfig config, UpdateProgress progress, List<Slot> slots)
    {
        // A slot whose old task is stopped has no running task until the new one has started. The update's parallelism
        // limits the number of such slots, including those that are already in this state.
        var room = config.Parallelism == 0 ? long.MaxValue : (long)config.Parallelism - (progress.InFlight - slots.Count);
        foreach (var slot in slots.OrderBy(slot => slot.Key))
        {
            if (room-- <= 0 || !pass.Batch.HasRoom(slot.Live.Count + 1))
            {
                return;
            }

            // A new task that has no node yet would start immediately. Replace it by one that waits until the old task
            // has stopped.
            var waiting = slot.Live.Where(task => !pass.IsStale(task) && task.Status.State < TaskState.Assigned).ToList();
            foreach (var task in slot.Live.Where(task => pass.HasDrifted(task) || waiting.Contains(task)))
            {
                pass.SetDesiredState(task, TaskState.Shutdown);
            }

            if (waiting.Count > 0)
            {
                pass.Start(slot.Key, TaskState.Ready);
            }
        }
    }

    private static void Advance(ServicePass pass, UpdateConfig config, UpdateProgress progress)
    {
        var room = config.Parallelism == 0 ? long.MaxValue : (long)config.Parallelism - progress.InFlight;
        foreach (var slot in progress.Stale.OrderBy(slot => slot.HasRunning).ThenBy(slot => slot.Key))
        {
            if (room-- <= 0 || pass.Batch.Overflowed)
            {
                return;
            }

            var old = slot.Live[^1];
            // A task that only moves to another node still matches the spec, so it runs until its replacement does.
            var startsFirst = config.Order == UpdateOrder.StartFirst || !pass.HasDrifted(old);
            if (startsFirst && old.Status.State == TaskState.Running && pass.Volumes.Of(old).Count == 0)
            {
                pass.Start(slot.Key, TaskState.Running);
            }
            else
            {
                pass.Replace(old, slot.Key, TaskState.Ready);
            }
        }
    }

    private static void Complete(ServicePass pass, UpdateConfig config, UpdateProgress progress, bool rollingBack)
    {
        // Tasks may still fail during the monitor period after the last one has started.
        if (!pass.HasPassed(progress.LastStarted, config.Monitor))
        {
            return;
        }

        // The message keeps what went wrong, since the tasks that show it are removed in time.
        var status = pass.Service.UpdateStatus!;
        var message =
            rollingBack && status.Message.StartsWith(RolledBackPrefix, StringComparison.Ordinal) ? $"rollback completed: {status.Message}"
            : rollingBack ? "rollback completed"
            : status.IsRebalance ? "rebalance completed"
            : CompletedMessage;
        var failures = progress.Failed.Count > 0 ? $"{progress.Failed.Count} of {pass.Kept.Count} new tasks failed" : "";
        var completed = pass.Service with
        {
            UpdateStatus = status with
            {
                State = rollingBack ? UpdateState.RollbackCompleted : UpdateState.Completed,
                CompletedAt = pass.Now,
                Message = failures.Length > 0 ? $"{message}, but {failures}" : message,
            },
        };
        pass.Batch.Update(ImageHistory.End(completed, ImageUpdateState.Completed, failures, pass.Now));
    }
}
