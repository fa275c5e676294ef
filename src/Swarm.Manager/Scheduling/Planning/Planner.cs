using Swarm.Manager.Scheduling.State;

namespace Swarm.Manager.Scheduling.Planning;

/// <summary>
/// Decides which waiting tasks get which nodes (docs/architecture/scheduler.md). It changes nothing that it is given, except that it uses
/// up the <see cref="CachedSpread"/>.
/// </summary>
internal static class Planner
{
    /// <param name="limit">The number of records that the plan may write.</param>
    internal static Plan Plan(Snapshot snapshot, int limit) => RunStages(new Draft(snapshot, limit), alwaysClaims: false);

    /// <summary>Returns the state after a whole plan, with its claims. That is the room which a further task would find.</summary>
    internal static Draft Outcome(Snapshot snapshot)
    {
        var draft = new Draft(snapshot, int.MaxValue);
        RunStages(draft, alwaysClaims: true);
        return draft;
    }

    private static Plan RunStages(Draft draft, bool alwaysClaims)
    {
        var admissions = Admit(draft);
        var turns = TurnOrder.Of(draft, admissions);
        var hasCompetitors = turns.Count > 0 && !draft.IsFull;
        if (hasCompetitors || alwaysClaims)
        {
            Claims.ForExpectedTasks(draft);
        }

        var finished = Place(draft, turns);
        return new(draft.Decisions, admissions.ConvertAll(admission => admission.Group), new([.. turns.Skip(finished)], draft.Spread));
    }

    /// <summary>Returns the admissions of the groups that it has finished.</summary>
    private static List<Admission> Admit(Draft draft)
    {
        List<Admission> admissions = [];
        foreach (var group in draft.Snapshot.Due)
        {
            var admission = Admission.Of(draft, group);
            if (admission.UnmetDependency is { } dependency)
            {
                LetWait(draft, group, dependency);
            }
            else if (!admission.Competes)
            {
                Place(draft, new Turn(TurnKind.Other, admission));
            }

            if (draft.IsFull)
            {
                break;
            }

            admissions.Add(admission);
        }

        return admissions;
    }

    private static void LetWait(Draft draft, WaitingGroup group, WaitReason dependency)
    {
        foreach (var task in group.Tasks.TakeWhile(_ => draft.TryToFit(1)))
        {
            draft.Add(new Decision.Wait(task, dependency, LosesPlace: false, WakeOn.Dependency));
        }
    }

    /// <summary>Returns the number of turns that it has finished.</summary>
    private static int Place(Draft draft, IReadOnlyList<Turn> turns)
    {
        var finished = 0;
        while (finished < turns.Count && !draft.IsFull)
        {
            Place(draft, turns[finished]);
            finished += draft.IsFull ? 0 : 1;
        }

        return finished;
    }

    private static void Place(Draft draft, Turn turn)
    {
        var due = turn.DueTasks(draft);
        if (due.FirstOrDefault() is not { } first)
        {
            return;
        }

        if (turn.Admission.TasksDiffer(draft.View, first))
        {
            SingleTasks.Place(draft, turn, due);
        }
        else
        {
            AlikeTasks.Place(draft, turn, due, first);
        }
    }
}
