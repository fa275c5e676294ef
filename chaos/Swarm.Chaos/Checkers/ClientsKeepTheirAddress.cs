using Swarm.Api.Client;

namespace Swarm.Chaos.Checkers;

/// <summary>Checks that backends see the client's own address, whichever way the request took.</summary>
public sealed class ClientsKeepTheirAddress : IChecker
{
    public const string Property = "backends see the client's own address";

    public Finding Check(Evidence evidence)
    {
        var answered = evidence.Networks?.Probes.Where(probe => probe is { Answer: not null, Own: not null }).ToList() ?? [];
        var violations = answered.Where(probe => probe.Answer!.Client != probe.Own).ToList();
        return answered.Count == 0 ? Finding.Unknown(Property, "no backend answered")
            : violations.Count == 0
                ? Finding.Held(
                    Property,
                    $"{Plural.Of(answered.Count, "answer")}, through {Plural.Of(answered.DistinctBy(probe => probe.Node).Count(), "node")}"
                )
            : Finding.Violated(
                Property,
                $"{violations.Count} of {answered.Count} answers",
                violations.Select(probe => $"{probe}: sent from {probe.Own}, seen as {probe.Answer!.Client}")
            );
    }
}
