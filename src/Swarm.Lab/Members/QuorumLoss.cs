using Swarm.Api.Client;
using Swarm.Lab.Network;

namespace Swarm.Lab.Members;

/// <summary>Foresees whether a fault ends the quorum of a cluster.</summary>
public static class QuorumLoss
{
    /// <summary>Returns a warning, or <c>null</c> if each cluster keeps its quorum or has none to lose.</summary>
    /// <param name="lost">The machines that can no longer vote afterwards.</param>
    /// <param name="cuts">All cuts afterwards.</param>
    public static string? Of(LabSurvey survey, IReadOnlyCollection<string> lost, IReadOnlyCollection<Cut> cuts)
    {
        foreach (var voters in survey.Answers.Select(answer => answer.Voters))
        {
            var left = Together(survey.Answers.Where(answer => !lost.Contains(answer.Name)), voters, cuts);
            if (IsPossible(survey, voters) && left < Majority(voters))
            {
                return $"this ends the quorum: it leaves {left} of {Plural.Of(voters.Count, "manager")} together, "
                    + $"and the cluster needs {Majority(voters)} to accept changes";
            }
        }

        return null;
    }

    /// <summary>Returns whether enough of these voters run and reach each other now.</summary>
    internal static bool IsPossible(LabSurvey survey, IReadOnlyList<string> voters) =>
        Together(survey.Answers, voters, survey.Lab.Cuts) >= Majority(voters);

    /// <summary>Returns whether two daemons reach each other in both directions.</summary>
    internal static bool AreConnected(IEnumerable<Cut> cuts, string one, string other) =>
        !cuts.Where(cut => cut.Path != CutPath.Data).Any(cut => (cut.From, cut.To) == (one, other) || (cut.From, cut.To) == (other, one));

    private static int Majority(IReadOnlyList<string> voters) => (voters.Count / 2) + 1;

    /// <summary>Returns the most votes that one manager can get.</summary>
    private static int Together(IEnumerable<NodeAnswer> answers, IReadOnlyList<string> voters, IReadOnlyCollection<Cut> cuts)
    {
        var running = answers.Where(answer => answer.IsManager && voters.Contains(answer.Id)).Select(answer => answer.Name).ToList();
        return running.Select(leader => running.Count(other => AreConnected(cuts, leader, other))).DefaultIfEmpty().Max();
    }
}
