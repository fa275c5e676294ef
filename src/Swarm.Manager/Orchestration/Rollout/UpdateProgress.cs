using Swarm.Manager.Slots;
using Swarm.Model;

namespace Swarm.Manager.Rollout;

/// <summary>The progress of an update.</summary>
/// <param name="Stale">Slots without a task of the current spec.</param>
/// <param name="Overlapping">Slots whose new task is not running yet while the old one still is.</param>
/// <param name="InFlight">
/// Number of slots that count towards the parallelism: their new task is not running yet, or for less than the update
/// delay.
/// </param>
/// <param name="Unfinished">Number of slots whose new task neither runs nor has failed.</param>
/// <param name="Failed">The first new task of each slot that ended by itself since the update began.</param>
/// <param name="LastStarted">When the last new task started to run, by the managers' clock.</param>
internal sealed record UpdateProgress(
    List<Slot> Stale,
    List<Slot> Overlapping,
    long InFlight,
    int Unfinished,
    List<SwarmTask> Failed,
    DateTimeOffset LastStarted
)
{
    internal static UpdateProgress Of(ServicePass pass, UpdateConfig config)
    {
        var started = pass.Service.UpdateStatus?.StartedAt ?? pass.Now;
        var progress = new UpdateProgress([], [], 0, 0, [], started);
        foreach (var slot in pass.Kept)
        {
            progress = progress.With(pass, config, slot, started);
        }

        return progress;
    }

    private UpdateProgress With(ServicePass pass, UpdateConfig config, Slot slot, DateTimeOffset started)
    {
        var current = slot.Live.LastOrDefault(task => !pass.IsStale(task));
        if (current is null)
        {
            if (slot.Live.Any(pass.IsTouched))
            {
                // This pass has just changed the slot; the next one sees the result.
                return this with { InFlight = InFlight + 1, Unfinished = Unfinished + 1 };
            }

            if (slot.Live.Count > 0)
            {
                Stale.Add(slot);
            }

            return this;
        }

        var failure = slot.Tasks.FirstOrDefault(task =>
            !pass.IsStale(task)
            && task.Meta.CreatedAt >= started
            && task.Status.State is TaskState.Failed or TaskState.Rejected or TaskState.Complete
        );
        if (failure is not null)
        {
            Failed.Add(failure);
        }

        if (current.Status.State != TaskState.Running)
        {
            if (slot.Live.Any(pass.HasDrifted) && !slot.Live.Any(pass.IsTouched))
            {
                Overlapping.Add(slot);
            }

            return failure is null ? this with { InFlight = InFlight + 1, Unfinished = Unfinished + 1 } : this;
        }

        if (current.Meta.CreatedAt < started)
        {
            return this;
        }

        return this with
        {
            InFlight = InFlight + (pass.HasPassed(current.Meta.UpdatedAt, config.Delay) ? 0 : 1),
            LastStarted = current.Meta.UpdatedAt > LastStarted ? current.Meta.UpdatedAt : LastStarted,
        };
    }
}
