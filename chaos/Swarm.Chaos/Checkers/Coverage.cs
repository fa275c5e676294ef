using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Checkers;

/// <summary>Finds what a run says nothing about: services that no probe asks, and services that no fault hit.</summary>
internal static class Coverage
{
    /// <summary>Returns each such service with the reason, such as "nginx (no fault hit it)".</summary>
    public static IReadOnlyList<string> Untested(StackEvidence stack, IReadOnlyList<FaultEvent> faults)
    {
        var asked = stack
            .Probes.SelectMany(probe => probe.Spec.AnyOf.Prepend(probe.Spec))
            .Select(stack.ServiceOf)
            .Concat(stack.Used)
            .ToHashSet();
        var hit = faults
            .Where(f => !f.Skipped && f.Error is null)
            .SelectMany(f => f.Hits.Select(h => h.Service).Concat(f.Peers))
            .ToHashSet();
        return
        [
            .. stack
                .Services.Where(service => !service.IsJob && service.Replicas != 0)
                .Select(service =>
                    (
                        service.Name,
                        Reasons: new[]
                        {
                            asked.Contains(service.Name) ? null : "no probe",
                            hit.Contains(service.Name) ? null : "no fault hit it",
                        }.OfType<string>()
                    )
                )
                .Where(service => service.Reasons.Any())
                .OrderBy(service => service.Name, StringComparer.Ordinal)
                .Select(service => $"{service.Name} ({string.Join(", ", service.Reasons)})"),
        ];
    }
}
