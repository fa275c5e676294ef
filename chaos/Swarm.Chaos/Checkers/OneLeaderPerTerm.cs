using Swarm.Api.Client;

namespace Swarm.Chaos.Checkers;

/// <summary>
/// Checks election safety: no two managers claim to lead the same term (Ongaro and Ousterhout, 2014, figure 3).
/// </summary>
public sealed class OneLeaderPerTerm : IChecker
{
    public const string Property = "one leader per term";

    public Finding Check(Evidence evidence)
    {
        var terms = evidence.LeaderClaims.GroupBy(c => c.Term).OrderBy(g => g.Key).ToList();
        var violations = terms
            .Where(g => g.Select(c => c.LeaderId).Distinct().Count() > 1)
            .SelectMany(g =>
                g.DistinctBy(c => c.LeaderId).Select(c => $"term {c.Term}: {c.LeaderId} ({c.Node}) at {c.At.TotalSeconds:0.000} s")
            )
            .ToList();
        return violations.Count > 0 ? Finding.Violated(Property, "several managers led the same term", violations)
            : terms.Count == 0 ? Finding.Unknown(Property, "no leader was observed")
            : Finding.Held(Property, $"{Plural.Of(terms.Count, "term")} with a leader");
    }
}
