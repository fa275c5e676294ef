using Swarm.Chaos.Histories;
using Swarm.Chaos.Probes;

namespace Swarm.Chaos.Checkers;

/// <summary>Something that a run says nothing about.</summary>
public sealed record Gap(string Subject, string Reason)
{
    /// <summary>Returns a text for each subject, such as "nginx (no probe, no fault hit it)".</summary>
    internal static IEnumerable<string> Describe(IEnumerable<Gap> gaps) =>
        gaps.GroupBy(gap => gap.Subject, gap => gap.Reason, (subject, reasons) => $"{subject} ({string.Join(", ", reasons)})");
}

/// <summary>Finds what a run says nothing about: services without a probe, a fault or a call, unchecked data, and idle faults.</summary>
internal static class Coverage
{
    private const string NoProbe = "no probe",
        NoFault = "no fault hit it";

    /// <summary>The kinds in which a call gets no response at all. A pause of containers shows its callers' timeouts by itself.</summary>
    private static readonly string[] Silencing = ["cut", "dns", "isolate", "kill", "pause", "power-cut"];

    /// <summary>A shorter fault, such as a kill, ends within any request that it meets.</summary>
    private static readonly TimeSpan Lasting = TimeSpan.FromSeconds(1);

    public static IReadOnlyList<string> Untested(StackEvidence stack, IReadOnlyList<FaultEvent> faults) =>
        [
            .. Gap.Describe(OfStack(stack, faults)),
            .. faults.Where(fault => fault.Unfelt is not null).Select(fault => $"{fault.Kind} in fault {fault.Number} ({fault.Unfelt})"),
            .. faults.SelectMany(fault => fault.Gaps),
            .. Gap.Describe(Timeouts(stack, faults)),
        ];

    /// <summary>Returns the gaps that no fault can close, because a request is missing.</summary>
    public static IEnumerable<string> MissingRequests(StackEvidence stack) =>
        Gap.Describe(OfStack(stack, []).Where(gap => gap.Reason is not (NoProbe or NoFault)));

    /// <summary>Returns the gaps that further faults may close, and those of the scenario's checks.</summary>
    public static IEnumerable<Gap> OfStack(StackEvidence stack, IReadOnlyList<FaultEvent> faults)
    {
        var used = stack.Used.Select(address => stack.ServiceAt(address.Host, address.Port)).ToList();
        var probes = stack.Probes.SelectMany(probe => probe.Spec.AnyOf.DefaultIfEmpty(probe.Spec)).ToList();
        var probed = probes.Select(stack.ServiceOf).ToList();
        var hit = faults.Where(f => f.WasFelt).SelectMany(f => f.Hits.Select(h => h.Service).Concat(f.Peers)).ToHashSet();
        var calls = stack.Calls is null ? null : new CallCoverage(stack.Services, stack.Calls);
        var services = stack
            .Services.Where(service => !service.IsJob && service.Replicas != 0)
            .OrderBy(s => s.Name, StringComparer.Ordinal);
        foreach (var service in services)
        {
            var isAsked = stack.HasTests || probed.Contains(service.Name) || used.Contains(service.Name);
            string?[] reasons = [isAsked ? null : NoProbe, hit.Contains(service.Name) ? null : NoFault, calls?.Unreached(service)];
            foreach (var reason in reasons.OfType<string>())
            {
                yield return new Gap(service.Name, reason);
            }
        }

        foreach (var service in services.Where(service => service.Data.Count > 0 && !used.Contains(service.Name)))
        {
            yield return new Gap($"the data of {service.Name}", stack.HasWorkloads ? "no workload reads it directly" : "no workload");
        }

        var writesByHttp = stack.Used.Any(address => address.Port > 0);
        var doesRealWork = stack.HasTests || writesByHttp || !probes.TrueForAll(probe => IsShallow(probe, stack));
        if (!doesRealWork && probed.Except(used).Any())
        {
            yield return new Gap(
                "a real request",
                "the probes ask only health checks, ports and guessed paths: add one that does real work"
            );
        }
    }

    /// <summary>Recognizes the probes that `suggest` derives from a compose file.</summary>
    private static bool IsShallow(ProbeSpec probe, StackEvidence stack)
    {
        var check = stack.Services.FirstOrDefault(service => service.Name == stack.ServiceOf(probe))?.HealthCheck ?? "";
        return probe switch
        {
            { Http.PathAndQuery: "/", AcceptsClientErrors: true } => true,
            { Http: { } address } => HealthAddress.In(check) is { } rest
                && new Uri($"http://host{rest}").PathAndQuery == address.PathAndQuery,
            { Command: { } command } => $"{command}" == "true" || $"{command}" == check,
            _ => true,
        };
    }

    /// <summary>Finds the faults of other services that ended while a request still waited, and in which none was given up.</summary>
    private static IEnumerable<Gap> Timeouts(StackEvidence stack, IReadOnlyList<FaultEvent> faults) =>
        from probe in stack.Probes
        let service = stack.ServiceOf(probe.Spec)
        from fault in faults
        where service is not null && fault is { WasFelt: true, IsRestart: false, Hits.Count: > 0 } && Silencing.Contains(fault.Kind)
        where fault is not { Kind: "pause", IsOnTasks: true } && fault.Hits.All(hit => hit.Service != service)
        let mayCall = stack.Calls?.MayHave([service], [.. fault.Hits.Select(hit => hit.Service)]) != false
        where mayCall && fault.End - fault.Start >= Lasting
        let early = probe.Samples.Where(sample => sample.Invoked >= fault.Start && sample.Invoked <= (fault.Start + fault.End) / 2).ToList()
        where early.Count > 0 && early.TrueForAll(sample => sample.Completed > fault.End || sample.Error == probe.Spec.Unanswered)
        group fault.Number by service into outlasted
        select new Gap($"the timeouts of {outlasted.Key} in fault {string.Join(", ", outlasted.Distinct())}", "its requests still waited");
}
