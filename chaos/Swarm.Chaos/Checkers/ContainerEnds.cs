using Swarm.Api.Client;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Checkers;

/// <summary>Finds damage that spreads: containers that exit, or are stopped as unhealthy, although no fault forced that.</summary>
internal static class ContainerEnds
{
    public const string Property = "containers end only for a reason";

    /// <summary>The exit status after SIGKILL.</summary>
    private const int Killed = 137;

    /// <summary>The time in which a health check with the default settings fails, and the grace period after that.</summary>
    private static readonly TimeSpan CheckTime = TimeSpan.FromSeconds(100);

    /// <summary>A replacement that has worked for this time is past whatever its predecessor has left.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(10);

    private static readonly string[] Killing = ["kill", "power-cut", "bitflip", "truncate", "clock-lost"];

    private static readonly string[] Stopping = ["update", "rollback", "stop", "drain"];

    /// <summary>The kinds that end the containers which they hit.</summary>
    private static readonly string[] Ending = [.. Killing, .. Stopping, "restart", "move", "wipe", "rejoin", "recover"];

    /// <summary>The kinds that can end the replacements too, as by their files or their memory.</summary>
    private static readonly string[] Lasting = ["bitflip", "truncate", "clock-lost", "disk-full", "disk-break", "memory", "command"];

    /// <summary>Returns <c>null</c> if there is nothing to say.</summary>
    /// <param name="mayExit">The services that are meant to crash and restart when another one fails.</param>
    public static Finding? Check(StackEvidence stack, IReadOnlyList<FaultEvent> faults, IReadOnlyList<string> mayExit)
    {
        var (damage, remarks) = (new List<(TaskRun Run, string Text, bool IsCertain)>(), new List<string>());
        var ended =
            from run in stack.Tasks
            join service in stack.Services on run.Service equals service.Name
            where run.End is not null && run.To >= TimeSpan.Zero && !service.IsJob
            select (run, service, run.End);
        foreach (var (run, service, end) in ended)
        {
            var earlier = faults.Where(fault => fault.HadEffect && fault.Start <= run.To).ToList();
            var latest = earlier.MaxBy(fault => fault.Start);
            var own = earlier.FindAll(fault => Hit(fault, run) && MayEnd(fault, run, latest!));
            var isDisturbed = earlier.Exists(fault => fault.Disturbs(run.To, run.To));
            var name = $"{run.Name} on {run.Node} at {run.To.TotalSeconds:0.0} s";
            var isForced = own.Exists(fault => Forces(fault, run, service) && !HasOutlived(fault, run, earlier, stack));
            var isAllowed = isForced || (latest is not null && mayExit.Contains(run.Service));
            if (!isAllowed && !end.WasStopped && (end.Status != 0 || end.WasUnhealthy || isDisturbed))
            {
                var lastLine = string.Concat(run.Log.TakeLast(1).Select(line => ": " + line.Text));
                var isStarved = IsStarved(stack.Stalls, run, isDisturbed ? latest : null);
                damage.Add((run, $"{name}: {Describe(end, latest)}{lastLine}", !isStarved));
            }
            else if (Remark(end, service, own.FindAll(fault => fault.Start >= run.From), latest) is { } remark)
            {
                remarks.Add($"{name}: {remark}");
            }
        }

        if (damage.Count == 0)
        {
            var count = Plural.Of(remarks.Count, "container");
            var held = new Finding(
                Property,
                Verdict.Held,
                $"{count} ended in a way that a fault explains",
                [.. remarks.Take(Finding.MaxDetails)]
            );
            return remarks.Count == 0 ? null : held with { Excused = [$"the end of {count}"] };
        }

        var (summary, lines) = (
            $"{damage.Count} ended although no fault forced that",
            damage.Select(one => one.Text).Take(Finding.MaxDetails - 1)
        );
        var names = string.Join(',', damage.Select(one => one.Run.Service).Distinct());
        var advice = $"If that is meant to happen in such a fault, add `may-exit: [{names}]` to the scenario, or `--may-exit {names}`.";
        var first = damage[0].Run;
        var gist = first.End!.WasUnhealthy
            ? $"the health check of {first.Name} failed"
            : $"{first.Name} exited with status {first.End.Status}";
        return damage.Exists(one => one.IsCertain)
            ? Finding.Violated(Property, summary, lines.Append(advice)) with
            {
                Gist = gist,
            }
            : Finding.Unknown(Property, summary, lines.Prepend(stack.Stalls.Doubt));
    }

    /// <summary>A new version also hits the containers that it starts.</summary>
    private static bool Hit(FaultEvent fault, TaskRun run)
    {
        if (fault.IsOpaque || fault.Nodes.Contains(run.Node) || (fault.ChangesVersion && run.From >= fault.Start))
        {
            return true;
        }

        var hits = fault.Hits.Where(hit => hit.Service == run.Service && !fault.SparesTasks);
        return hits.Any(hit => hit.Names.Contains(run.Name) || (hit.IsWhole && fault.IsOnTasks));
    }

    /// <summary>A program may notice its fault late, so that counts until the next cycle begins. An intended end always counts.</summary>
    private static bool MayEnd(FaultEvent fault, TaskRun run, FaultEvent latest) =>
        fault.Disturbs(run.To, run.To)
        || fault.Recovered == latest.Recovered
        || (fault.Start >= run.From && Killing.Concat(Stopping).Contains(fault.Kind));

    /// <summary>No program needs to exit because it is slow, or cannot reach another.</summary>
    private static bool Forces(FaultEvent fault, TaskRun run, StackService service)
    {
        if (fault.IsOpaque || fault.ChangesVersion || Lasting.Contains(fault.Kind))
        {
            return true;
        }

        // A replacement may find what its killed predecessor has left, such as a lock.
        if (Killing.Contains(fault.Kind) && fault.Disturbs(run.To, run.To))
        {
            return true;
        }

        var until = fault.Kind == "update" ? fault.Start : fault.End - fault.Undoing;
        var wasThere = run.From <= until && (fault.Nodes.Count == 0 || fault.Nodes.Contains(run.Node));

        // A cut between two services belongs to neither, but a member of a store is not healthy without the others.
        var isUnhealthy = run.End!.WasUnhealthy && fault.Peers.All(service.Peers.Contains);
        return wasThere && (Ending.Contains(fault.Kind) || isUnhealthy);
    }

    /// <summary>Whether a replacement has worked after all faults. A long `steady` keeps the recovery open beyond that.</summary>
    private static bool HasOutlived(FaultEvent kill, TaskRun run, List<FaultEvent> faults, StackEvidence stack)
    {
        var since = run.To - Settling;
        var isReplacement = Killing.Contains(kill.Kind) && !Lasting.Contains(kill.Kind) && run.From > kill.Start;
        var hasRunUndisturbed = run.From < since && faults.TrueForAll(fault => fault.End < since);
        var before = stack
            .Probes.SelectMany(probe => probe.Samples)
            .Where(sample => sample.Invoked > since && sample.Invoked < run.To - (Settling / 2));
        return isReplacement && hasRunUndisturbed && before.All(sample => sample.IsGood);
    }

    /// <summary>A health check fails for some time before its container ends. An exit during a fault has a better explanation.</summary>
    private static bool IsStarved(Stalls stalls, TaskRun run, FaultEvent? disturbing)
    {
        if (disturbing is not null)
        {
            return run.End!.WasUnhealthy && stalls.Explain(disturbing.Start, run.To);
        }

        return stalls.During(run.End!.WasUnhealthy ? run.To - CheckTime : run.To, run.To) > TimeSpan.Zero;
    }

    /// <param name="own">The faults that hit this container.</param>
    private static string? Remark(TaskEnd end, StackService service, List<FaultEvent> own, FaultEvent? latest)
    {
        if (own.Exists(fault => Killing.Contains(fault.Kind)))
        {
            return null;
        }

        if (own.Exists(fault => Stopping.Contains(fault.Kind)))
        {
            return end.Status == Killed && !service.StopsByKill
                ? "it did not stop on its signal, and was killed after the grace period"
                : null;
        }

        return Describe(end, latest);
    }

    private static string Describe(TaskEnd end, FaultEvent? latest)
    {
        var after = latest is null ? " without a fault" : $" after fault {latest.Number} ({latest.What})";
        return end switch
        {
            { WasUnhealthy: true } => "its health check failed" + after,
            { WasStopped: true } => "the cluster replaced it" + after,
            _ => $"it exited with status {end.Status}{after}",
        };
    }
}
