using Swarm.Chaos.Histories;
using Swarm.Chaos.Probes;

namespace Swarm.Chaos.Checkers;

/// <summary>
/// Tells the questions that a fault can force to fail from those that a correct application answers. A fault excuses a missing answer
/// until the recovery, and never a wrong one. A correct application also answers during its rolling update, and while another service
/// hangs it answers at least with an error.
/// </summary>
internal sealed class ForcedErrors(ProbeSpec probe, StackEvidence stack, IReadOnlyList<FaultEvent> faults)
{
    private const string SetTimeout = "Set the probe's 'timeout' to the time that you promise.";

    private readonly StackService? _probed = stack.Services.FirstOrDefault(service => service.Name == stack.ServiceOf(probe));

    public bool Excuses(ProbeSample sample) => IsForced(sample) || IsOnlySlow(sample);

    /// <summary>Whether a request should have been answered, but only reached a timeout that the user did not set.</summary>
    private bool IsOnlySlow(ProbeSample sample) =>
        sample.Error == probe.Unanswered && !probe.Enforces(ProbeLimit.Timeout) && !IsForced(sample);

    /// <summary>Describes a request that was slow by no limit of the user's, or returns <c>null</c>.</summary>
    public string? Remark(ProbeSample sample)
    {
        var hasWaited = sample.Latency > probe.P99 && !probe.Enforces(ProbeLimit.Timeout);
        if (hasWaited && Demanding(sample with { Error = probe.Unanswered }) is { Kind: "pause" } fault)
        {
            return $"A request waited {sample.Latency.TotalSeconds:0.0} s in fault {fault.Number} ({fault.What}). {SetTimeout}";
        }

        return IsOnlySlow(sample) ? $"A request at {sample.Invoked.TotalSeconds:0.0} s had {sample.Error}. {SetTimeout}" : null;
    }

    public bool IsUnexplained(ProbeSample sample) => !sample.IsGood && Disturbing(sample).Count == 0;

    public bool LacksRecovery(ProbeSample sample) =>
        !sample.IsGood && Disturbing(sample).Exists(fault => fault.Recovered is null && sample.Invoked > fault.End);

    /// <summary>Says what would have avoided a failure.</summary>
    public string Explain(ProbeSample failed)
    {
        var request = $"A request at {failed.Invoked.TotalSeconds:0.0} s failed ({failed.Error})";
        if (failed.Error == probe.Wrong)
        {
            return $"{request}. No fault excuses a wrong answer.";
        }

        if (Demanding(failed) is not { } fault)
        {
            return $"{request}, and no fault explains it.";
        }

        return $"{request} in fault {fault.Number} ({fault.What}). {Remedy(fault, failed)}";
    }

    private bool IsForced(ProbeSample sample) => sample.Error != probe.Wrong && Disturbing(sample).Count > 0 && Demanding(sample) is null;

    private List<FaultEvent> Disturbing(ProbeSample sample) => [.. faults.Where(fault => fault.Disturbs(sample.Invoked, sample.Completed))];

    /// <summary>Returns the only fault during a question, if the application should withstand it.</summary>
    private FaultEvent? Demanding(ProbeSample sample)
    {
        if (_probed is null || Disturbing(sample) is not [{ IsOnTasks: true } only] || sample.Invoked > only.End)
        {
            return null;
        }

        var isOwn = only.Hits.Any(hit => hit.Service == _probed.Name);
        var concernsProbe = isOwn || only.ChangesVersion;
        var away = only.Hits.Where(hit => !only.ChangesVersion || only.ReplacedServers.Contains(hit.Service));
        var isDemanding = only.Kind switch
        {
            "update" or "rollback" => concernsProbe && away.All(IsRolling) && probe.Command is null,
            "pause" => !isOwn && only.Hits.Count == 1 && sample.Error == probe.Unanswered && sample.Invoked >= only.Start,
            _ => false,
        };
        return isDemanding ? only : null;
    }

    /// <summary>Whether another task serves while one is replaced. Behind a caller, a new one needs a health check for that.</summary>
    private bool IsRolling(ServiceHit hit)
    {
        var service = stack.Services.FirstOrDefault(service => service.Name == hit.Service);
        var hasSpare = hit.Of > 1 || service?.StartsFirst == true;
        return hasSpare && service is { Data.Count: 0 } && (service.HasHealthCheck || service == _probed);
    }

    private string Remedy(FaultEvent fault, ProbeSample failed)
    {
        if (fault.Kind == "pause")
        {
            return OutageRemedy.OfHang(_probed!.Name, fault.Hits[0].Service);
        }

        // A server's own response may quote the error of one of its calls.
        var isRefused = failed.Error!.Contains("refused", StringComparison.Ordinal) && !HttpQuestion.IsResponse(failed.Error);
        var isEarly = isRefused && !_probed!.HasHealthCheck;
        return isEarly ? OutageRemedy.OfEarlyRequests(_probed!.Name) : OutageRemedy.OfUpdate(fault);
    }
}
