using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Checkers;

/// <summary>Says what would have shortened or prevented the outage of a service. Advice that can be wrong is left out.</summary>
internal static class OutageRemedy
{
    /// <summary>A shorter wait is not worth a change of the compose file.</summary>
    private static readonly TimeSpan Notable = TimeSpan.FromSeconds(0.5);

    /// <summary>Returns sentences with a space before each, or nothing.</summary>
    public static string Of(StackService service, ServiceHit hit, FaultEvent fault, Outage outage) =>
        string.Concat(
            new[] { Waiting(service, fault, outage) ?? Overlap(service, hit), Replicas(service, hit, fault) }
                .Where(part => part is not null)
                .Select(part => " " + part)
        );

    public static string OfUpdate(FaultEvent fault) =>
        (fault.ChangesVersion ? "Each version must work beside the other, and with its data. " : "")
        + "On SIGTERM, a server must finish its open requests, and a new one needs a health check.";

    public static string OfEarlyRequests(string service) =>
        $"Add a health check to {service}, or its new tasks get requests before their program listens.";

    /// <summary>The run does not know whether the calls have no timeout, or a longer one.</summary>
    public static string OfHang(string caller, string dependency) =>
        $"To answer in that time, {caller} must give up on {dependency} sooner.";

    /// <summary>Returns what the program of the probed service must do, or <c>null</c> if it is not to blame.</summary>
    public static string? OfProgram(string? probed, StackService hit, FaultEvent fault, Outage outage)
    {
        if (probed is null || probed == hit.Name)
        {
            return fault.Kind is "update" or "rollback" && hit.Replicas != 1 ? OfUpdate(fault) : null;
        }

        if (!outage.IsOver)
        {
            return $"If {hit.Name} is back, {probed} must connect to it again.";
        }

        var hangs = fault.Kind is "pause" or "cut" && outage.Error.StartsWith("no answer", StringComparison.Ordinal);
        return hangs ? OfHang(probed, hit.Name) : null;
    }

    /// <summary>For a service with other tasks. A health check helps only while its container and its node run.</summary>
    public static string OfPart(StackService service, FaultEvent fault) =>
        fault switch
        {
            _ when service.Data.Count > 0 => "",
            { IsOnTasks: false, Kind: "kill" or "pause" or "power-cut" } =>
                " Its tasks get requests until the cluster notices the lost node: let clients try again.",
            { IsOnTasks: true, Kind: "pause" or "refuse" } when service.HasHealthCheck =>
                " A task gets requests until its health check fails: shorten its interval, or let clients try again.",
            { IsOnTasks: true, Kind: "pause" or "refuse" } => " Add a health check, so that only tasks that answer get requests.",
            _ => "",
        };

    /// <summary>A restart that takes less time is over before the next fault.</summary>
    private static string? Overlap(StackService service, ServiceHit hit) =>
        hit.Away.Count > 0 && service.RestartDelay is { } delay && delay >= Notable
            ? $"A restart waits {Seconds(delay)}: set deploy.restart_policy.delay."
            : null;

    /// <summary>
    /// Names the waits that every restart contains, if they fit into the outage and are most of it. The cluster replaces the
    /// tasks of a lost node without a delay.
    /// </summary>
    private static string? Waiting(StackService service, FaultEvent fault, Outage outage)
    {
        if (!fault.IsOnTasks || fault.Kind is not ("kill" or "stop") || service.RestartDelay is not { } delay || !outage.IsOver)
        {
            return null;
        }

        var passed = outage.To - fault.Start;
        var check = !service.IsCheckedEarly && passed >= delay + service.FirstCheck ? service.FirstCheck : TimeSpan.Zero;
        if (passed < delay || (delay + check) * 2 < outage.Length)
        {
            return null;
        }

        // The first question that failed may have come a little after the fault.
        var delayed = Shorter(delay, outage.Length);
        var checking = Shorter(check, outage.Length - delayed);
        var interval = service.HasStartPeriod ? "healthcheck.start_interval" : "healthcheck.interval";
        return (delay >= Notable, check >= Notable) switch
        {
            (true, true) => $"{Seconds(delayed)} of it are the restart delay, and {Seconds(checking)} the wait for the first health check: "
                + $"set deploy.restart_policy.delay and {interval}.",
            (true, false) => $"{Seconds(delayed)} of it are the restart delay: set deploy.restart_policy.delay.",
            (false, true) => $"{Seconds(checking)} of it are the wait for the first health check: set {interval}.",
            _ => null,
        };
    }

    private static string? Replicas(StackService service, ServiceHit hit, FaultEvent fault) =>
        service switch
        {
            { Replicas: 1, Data: [_, ..] data } => $"More replicas would not share its data in {string.Join(" and ", data)}.",
            { Replicas: 1, HasHealthCheck: true } => "If it keeps no state, run 2 replicas.",
            { Replicas: 1 } => "If it keeps no state, run 2 replicas and add a health check.",
            _ when service.Replicas == hit.Of && !fault.IsOnTasks && hit.IsOnOneNode => "Spread its replicas over more nodes.",
            _ => null,
        };

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static string Seconds(TimeSpan time) => $"{time.TotalSeconds:0.0} s";
}
