using Swarm.Manager.Scheduling.State;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Planning;

/// <summary>Gives the groups that compete for room their turns, and sorts them among those that the last plan has left.</summary>
internal static class TurnOrder
{
    internal static IReadOnlyList<Turn> Of(Draft draft, List<Admission> admissions)
    {
        var unfinished = draft.Snapshot.Remainder.Turns;
        if (admissions.Count == 0)
        {
            return unfinished;
        }

        // A group that is admitted again begins again.
        var admitted = admissions.Select(admission => admission.Group).ToHashSet();
        return
        [
            .. unfinished
                .Where(turn => !admitted.Contains(turn.Group))
                .Concat(admissions.Where(admission => admission.Competes).SelectMany(admission => TurnsOf(draft.View, admission)))
                .OrderBy(turn => (turn.Kind, turn.Precedence))
                .ThenBy(turn => turn.Group, WaitingGroup.Order),
        ];
    }

    /// <summary>Tasks that are alike have no kept place and are not tied, so the earlier turns would be empty.</summary>
    private static IEnumerable<Turn> TurnsOf(StoreView view, Admission admission)
    {
        var task = admission.Group.First;
        var earliest = admission.TasksDiffer(view, task) ? TurnKind.Return : TurnKind.First;
        var precedence = new Precedence(
            HasData: PossibleNodes.OfData(view, task) is not null,
            Nodes: task.NodeId.Length > 0 ? 0 : admission.Nodes!.Count,
            task.Spec.Reservations?.MemoryBytes ?? 0,
            task.Spec.Reservations?.NanoCpus ?? 0
        );
        return from kind in Enum.GetValues<TurnKind>() where kind >= earliest select new Turn(kind, admission) { Precedence = precedence };
    }
}
