using Swarm.Chaos.Histories;
using Swarm.Chaos.Probes;

namespace Swarm.Chaos.Checkers;

/// <summary>
/// Tells the questions that a fault can force to fail from those that a correct application answers. It answers during its rolling
/// update, and while another service hangs it answers at least with an error.
/// </summary>
/// <param name="probed">The service that the probe asks, if it is known.</param>
internal sealed class ForcedErrors(ProbeSpec probe, StackService? probed, IReadOnlyList<FaultEvent> faults)
{
    private TimeSpan Recovery => OutageCause.Aftermath + probe.LongestGap;

    public bool Excuses(ProbeSample sample) =>
        Demanding(sample) is null
        && faults.Any(fault => !fault.Skipped && fault.Start <= sample.Completed && sample.Invoked <= fault.End + Recovery);

    /// <summary>Says what would have avoided a failure that is not excused.</summary>
    public string Explain(ProbeSample failed)
    {
        var request = $"A request at {failed.Invoked.TotalSeconds:0.0} s failed ({failed.Error})";
        return Demanding(failed) switch
        {
            null => $"{request}, and no fault explains it.",
            { Kind: "update" } fault => $"{request} in fault {fault.Number} ({fault.What}). {OutageRemedy.OfUpdate}",
            var fault => $"{request} in fault {fault.Number} ({fault.What}). {OutageRemedy.OfHang(probed!.Name, fault.Hits[0].Service)}",
        };
    }

    /// <summary>Returns the only fault during a question, if the application should withstand it.</summary>
    private FaultEvent? Demanding(ProbeSample sample)
    {
        var active = faults.Where(fault => !fault.Skipped && fault.Start <= sample.Completed && sample.Invoked <= fault.End).ToList();
        if (probed is null || active is not [{ IsOnTasks: true, Hits: [var hit] } only])
        {
            return null;
        }

        var isDemanding = only.Kind switch
        {
            "update" => hit.Service == probed.Name && hit.Of > 1 && probed.Data.Count == 0 && probe.Command is null && !IsEarly(sample),
            "pause" => hit.Service != probed.Name && sample.Error == probe.Unanswered && sample.Invoked >= only.Start,
            _ => false,
        };
        return isDemanding ? only : null;
    }

    /// <summary>Without a health check, a new task gets requests before its program listens.</summary>
    private bool IsEarly(ProbeSample sample) =>
        !probed!.HasHealthCheck && sample.Error?.Contains("refused", StringComparison.Ordinal) == true;
}
