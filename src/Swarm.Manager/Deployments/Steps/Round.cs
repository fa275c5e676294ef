using Swarm.Manager.Control.Requests;
using Swarm.Manager.Deployments.Records;
using Swarm.Model;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>Takes a deployment one round further, and returns what must be written for that (docs/architecture/deployments.md).</summary>
internal static class Round
{
    /// <summary>A text may quote the error of a task, and those of all steps must fit into the record.</summary>
    private const int MaxTextLength = 600;

    internal static Draft Of(Draft draft)
    {
        if (draft.View.HasLostItsStack(draft.Deployment))
        {
            return draft with { Deployment = Succession.Interrupted(draft.Deployment, "the stack was removed", draft.Now) };
        }

        draft = TakeAll(draft, draft.Steps.Where(step => step.IsUnderWay()), StepEvents.Of);
        draft = TakeAll(draft, draft.Steps.Where(step => step.State == StepState.Done), StepEvents.OfDone);

        // A step begins only on a view that has all earlier writes.
        if (!draft.HasFailed && draft.Writes.IsEmpty)
        {
            draft = Begin(draft);
        }

        // A first deployment has nothing to protect.
        if (draft.HasFailed && !draft.Deployment.IsFirst)
        {
            draft = TakeAll(draft, draft.Steps, WindDownEvents.Of);
        }

        return End(draft);
    }

    private static Draft Begin(Draft draft)
    {
        var waiting = draft.Steps.Where(step => step.State == StepState.Waiting).ToList();
        if (TurnEvents.EarlierJob(draft) is { } job)
        {
            return TakeAll(draft, waiting, (current, step) => TurnEvents.WaitsForJob(current, step, job));
        }

        draft = TakeAll(draft, waiting.Where(step => step.Action == StepAction.Watch), TurnEvents.Due);
        List<DeploymentStep> due = [];
        foreach (var step in waiting.Where(step => step.Action == StepAction.Apply))
        {
            if (TurnEvents.ObstacleOf(draft, step) is { } obstacle)
            {
                draft = Take(draft, step, obstacle);
            }
            else
            {
                due.Add(step);
            }
        }

        // A removal has a round of its own, so that the other steps see what it has freed.
        if (StepRemoval.Next(draft, due) is { } removal)
        {
            return Take(TakeAll(draft, due, (_, _) => new(StepEvent.Unblocked)), removal, new(StepEvent.RemovalDue));
        }

        draft = due.Aggregate(draft, Change);
        return TakeAll(draft, waiting.Where(step => step.IsRemoval), (current, _) => TurnEvents.OfRemovals(current));
    }

    private static Draft Change(Draft draft, DeploymentStep step)
    {
        if (!draft.HasRoom || draft.HasFailed)
        {
            return draft;
        }

        try
        {
            return Take(draft, step, TurnEvents.Due(draft, step));
        }
        catch (ControlException refusal)
        {
            return Take(draft, step, TurnEvents.Refused(draft, step, refusal.Reason));
        }
    }

    private static Draft End(Draft draft)
    {
        // Nothing is pruned once a step is superseded, because that step may have been the successor of the pruned service.
        var lost = draft.Steps.FirstOrDefault(step => step.State == StepState.Superseded);
        var waiting = draft.Steps.Where(step => step.State == StepState.Waiting);
        var mayBeginMore = !draft.HasFailed && waiting.Any(step => lost is null || !step.IsRemoval);
        var isAtWork = !draft.Writes.IsEmpty || draft.Steps.Any(step => step.IsUnderWay());
        if (mayBeginMore || isAtWork)
        {
            return draft;
        }

        return draft switch
        {
            { HasFailed: true, Deployment.RollsBackOnFailure: true } => RollBack(draft),
            { HasFailed: true } => Ended(draft, DeploymentOutcome.Failed, draft.Deployment.Cause),
            _ when lost is not null => Ended(draft, DeploymentOutcome.Superseded, $"service {lost.Name}: {lost.Text}"),
            _ => Ended(draft, DeploymentOutcome.Completed, ""),
        };
    }

    /// <summary>The rollback begins in the transaction that ends the deployment, so no other command can come between them.</summary>
    private static Draft RollBack(Draft draft)
    {
        // It is planned from the store, which must have the outcome of each step first.
        if (draft.HasChanges)
        {
            return draft;
        }

        var (rollback, obstacle) = FailureRollback.Of(draft);
        return rollback is null
            ? Ended(draft, DeploymentOutcome.Failed, Succession.NotUndone(draft.Deployment, obstacle))
            : draft with
            {
                Successor = rollback,
            };
    }

    private static Draft Ended(Draft draft, DeploymentOutcome outcome, string cause) =>
        draft with
        {
            Deployment = Succession.Ended(draft.Deployment, outcome, cause, draft.Now),
        };

    /// <param name="observe">Sees the transitions of the earlier steps. It returns <c>null</c> if nothing has happened.</param>
    private static Draft TakeAll(Draft draft, IEnumerable<DeploymentStep> steps, Func<Draft, DeploymentStep, Observation?> observe) =>
        steps.Aggregate(draft, (current, step) => observe(current, step) is { } seen ? Take(current, step, seen) : current);

    /// <summary>Takes one transition.</summary>
    /// <exception cref="ControlException">The cluster refuses its effect.</exception>
    private static Draft Take(Draft draft, DeploymentStep step, Observation seen)
    {
        var transition = StepMachine.Next(step.State, seen.Event);
        var state = transition.To ?? step.State;
        var next = step with
        {
            State = state,
            Text = seen.Text[..Math.Min(seen.Text.Length, MaxTextLength)],
            IsBlocked = seen.Event is StepEvent.Blocked or StepEvent.Stranded,
            IsExcused = step.IsExcused || seen.Excuses,
            HasFollowed =
                step.HasFollowed
                || seen.Event is StepEvent.Follows or StepEvent.FollowsAtOnce or StepEvent.CannotFollow or StepEvent.CanariesOutlast,
            FailedTaskId = seen.FailedTaskId ?? step.FailedTaskId,
        };
        var after = StepEffects.Apply(draft.With(next), next, transition);

        // Only a step that waits keeps its spec, so nothing of a failed or superseded one can go live.
        after = state == StepState.Waiting ? after : after.With(after.StepOf(step.Name)! with { Staged = null });
        var isNews = next != step || after.Writes != draft.Writes;
        return after with
        {
            Clocks = seen.Clock is { } clock ? after.Clocks.SetItem(step.Name, clock) : after.Clocks.Remove(step.Name),
            NextLook = new[] { after.NextLook, seen.NextLook }.Min(),
            Taken = isNews ? after.Taken.Add((step, seen.Event)) : after.Taken,
        };
    }
}
