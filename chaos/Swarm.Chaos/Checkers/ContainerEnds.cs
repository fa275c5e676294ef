using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Checkers;

/// <summary>
/// Names the containers that ended otherwise than a fault intended. Only a crash before the faults is a violation, because a
/// program may exit on purpose when it notices that it has lost its database, however late that is.
/// </summary>
internal static class ContainerEnds
{
    public const string Property = "containers end only for a reason";

    /// <summary>The exit status after SIGKILL.</summary>
    private const int Killed = 137;

    private static readonly string[] Killing = ["kill", "power-cut", "bitflip", "truncate", "clock-lost"];

    /// <summary>Returns <c>null</c> if there is nothing to say.</summary>
    public static Finding? Check(StackEvidence stack, IReadOnlyList<FaultEvent> faults)
    {
        var (crashes, late, remarks) = (new List<string>(), new List<string>(), new List<string>());
        var ended =
            from run in stack.Tasks
            join service in stack.Services on run.Service equals service.Name
            where run.End is not null && run.To >= TimeSpan.Zero && !service.IsJob
            select (run, service);
        foreach (var (run, service) in ended)
        {
            var earlier = faults.Where(fault => !fault.Skipped && fault.Start <= run.To).ToList();
            var own = earlier.FindAll(fault => fault.End >= run.From && fault.Hits.Any(hit => hit.Names.Contains(run.Name)));
            var recent = earlier.FindAll(fault => fault.Disturbs(run.To, run.To));
            var name = $"{run.Name} on {run.Node} at {run.To.TotalSeconds:0.0} s";
            var hasReason = own.Count + recent.Count > 0 || stack.Stalls.During(run.To, run.To) > TimeSpan.Zero;
            if (!hasReason && run.End is { Status: not 0, WasStopped: false, WasUnhealthy: false })
            {
                (earlier.Count == 0 ? crashes : late).Add(
                    $"{name}: exit status {run.End.Status}{string.Concat(run.Log.TakeLast(1).Select(line => ": " + line.Text))}"
                );
            }
            else if (Remark(run.End!, service, own.FindAll(fault => fault.Start >= run.From), earlier.LastOrDefault()) is { } remark)
            {
                remarks.Add($"{name}: {remark}");
            }
        }

        if (crashes.Count > 0)
        {
            return Finding.Violated(Property, $"{crashes.Count} crashed without a fault", [.. crashes, .. late, .. remarks]);
        }

        if (late.Count > 0)
        {
            return Finding.Unknown(
                Property,
                $"{late.Count} crashed after a recovery: raise 'steady' if faults take that long to show",
                late.Concat(remarks)
            );
        }

        var summary = $"{remarks.Count} ended otherwise than the faults intended";
        return remarks.Count == 0 ? null : new Finding(Property, Verdict.Held, summary, [.. remarks.Take(Finding.MaxDetails)]);
    }

    /// <param name="own">The faults that hit this container.</param>
    private static string? Remark(TaskEnd end, StackService service, List<FaultEvent> own, FaultEvent? latest)
    {
        if (own.Exists(fault => Killing.Contains(fault.Kind)))
        {
            return null;
        }

        if (own.Exists(fault => fault.Kind is "update" or "rollback" or "stop" or "drain"))
        {
            return end.Status == Killed && !service.StopsByKill
                ? "it did not stop on its signal, and was killed after the grace period"
                : null;
        }

        var after = latest is null ? "" : $" after fault {latest.Number} ({latest.What})";
        return end switch
        {
            { WasUnhealthy: true } => "its health check failed" + after,
            { WasStopped: true } => "the cluster replaced it" + after,
            _ => $"it exited with status {end.Status}{after}",
        };
    }
}
