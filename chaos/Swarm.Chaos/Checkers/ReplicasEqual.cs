using Swarm.Api.Client;

namespace Swarm.Chaos.Checkers;

/// <summary>Checks that the complete stores of all managers are equal at the same index.</summary>
public sealed class ReplicasEqual(int managers) : IChecker
{
    public const string Property = "the managers' copies of the state are equal";

    public Finding Check(Evidence evidence)
    {
        var byIndex = evidence.Replicas.GroupBy(r => r.AppliedIndex).OrderByDescending(g => g.Key).ToList();
        var violations = byIndex
            .Where(g => g.Select(r => r.Digest).Distinct().Count() > 1)
            .SelectMany(g => g.Select(r => $"{r.Node} at index {r.AppliedIndex}: {r.Digest}"))
            .ToList();
        var sameIndex = byIndex.Count == 0 ? 0 : byIndex.Max(g => g.Select(r => r.Node).Distinct().Count());
        return violations.Count > 0 ? Finding.Violated(Property, "stores differ at the same index", violations)
            : sameIndex < managers
                ? Finding.Unknown(
                    Property,
                    $"only {sameIndex} of {managers} managers reached the same index",
                    evidence.Replicas.Select(r => $"{r.Node} at index {r.AppliedIndex}")
                )
            : Finding.Held(Property, $"{Plural.Of(sameIndex, "manager")} at index {byIndex[0].Key}");
    }
}
