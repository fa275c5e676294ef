using Swarm.Manager.Control.Requests;
using Swarm.Model;

namespace Swarm.Manager.Control;

/// <summary>Names the deployments that a rollback undoes. Without any number, it means the last one that is in effect.</summary>
/// <param name="Number">The newest one to undo. The rollback is refused if another has come since.</param>
/// <param name="To">The one whose result returns, so that all later ones are undone.</param>
public sealed record UndoChoice(int? Number = null, int? To = null)
{
    /// <summary>Returns the numbers of the deployments that are undone. A rollback can be undone too.</summary>
    public static HashSet<int> UndoneIn(List<Deployment> history)
    {
        HashSet<int> undone = [];
        foreach (var rollback in Enumerable.Reverse(history).Where(one => one.Outcome == DeploymentOutcome.Completed))
        {
            undone.UnionWith(undone.Contains(rollback.Number) ? [] : rollback.Undoes);
        }

        return undone;
    }

    /// <summary>Returns the last release that is not undone, or <c>null</c>.</summary>
    public static Deployment? InEffect(List<Deployment> history)
    {
        var undone = UndoneIn(history);
        return history.FindLast(one => one.Kind != DeploymentKind.Rollback && !undone.Contains(one.Number));
    }

    /// <summary>Returns the chosen deployments of a history that is not empty, oldest first.</summary>
    /// <exception cref="ControlException">They cannot be undone, or may not be those that the user means.</exception>
    internal List<Deployment> In(List<Deployment> history)
    {
        var chosen = To is { } to ? After(history, to) : [Last(history)];
        var (stack, newest) = (history[0].Stack, chosen[^1].Number);
        if (Number is { } named && named != newest)
        {
            throw ControlException.FailedPrecondition(
                $"deployment {named} is not the last one in effect, which is {newest}: see swarm stack history {stack}"
            );
        }

        // The command whose deployment was superseded has failed, and a script may now try to undo that one.
        var isUnnamed = Number is null && To is null;
        var isUnderWay =
            history[^1] is { Outcome: DeploymentOutcome.Running, FailedAt: null } running && running.Undoes.SequenceEqual([newest]);
        if (isUnnamed && !isUnderWay && history[^1] is { Supersedes: > 0 } last)
        {
            throw ControlException.FailedPrecondition(
                $"deployment {last.Number} has taken over from deployment {last.Supersedes}, so name the one to undo: "
                    + $"swarm stack history {stack} lists them, and swarm stack rollback {stack} {newest} undoes the last one in effect"
            );
        }

        return chosen;
    }

    private static Deployment Last(List<Deployment> history)
    {
        if (InEffect(history) is not { IsFirst: false } last || !HasAllAfter(history, last.Number))
        {
            throw ControlException.FailedPrecondition($"stack {history[0].Stack} has no earlier deployment to return to");
        }

        return last;
    }

    private static List<Deployment> After(List<Deployment> history, int number)
    {
        var stack = history[0].Stack;
        if (number == history[^1].Number)
        {
            throw ControlException.FailedPrecondition($"deployment {number} is the last one of stack {stack}");
        }

        if (number < 1 || !HasAllAfter(history, number))
        {
            var kept = string.Join(", ", history.Select(one => one.Number));
            throw ControlException.FailedPrecondition($"stack {stack} cannot return to deployment {number}: its history has {kept}");
        }

        return history.FindAll(one => one.Number > number);
    }

    private static bool HasAllAfter(List<Deployment> history, int number) =>
        history.Count(one => one.Number > number) == history[^1].Number - number;
}
