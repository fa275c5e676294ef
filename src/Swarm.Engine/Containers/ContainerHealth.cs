using System.Net.Sockets;
using System.Text.RegularExpressions;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Exec;
using Swarm.Engine.Health;
using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <summary>Probes the health of running containers.</summary>
/// <param name="ended">Cancelled when the daemon ends.</param>
internal sealed partial class ContainerHealth(
    ExecEngine execs,
    ContainerEvents events,
    Model.ConditionBoard conditions,
    TimeProvider time,
    CancellationToken ended
)
{
    private const string Topic = "health check";

    /// <summary>Bytes of a probe's output that are kept.</summary>
    private const int MaximumProbeOutput = 4096;

    /// <summary>
    /// Starts to probe a container that was just started, adopted or unpaused. Call from within its mailbox.
    /// </summary>
    /// <param name="isNewRun">Forgets the results of earlier probes.</param>
    public void Start(Container container, bool isNewRun)
    {
        Stop(container);
        if (HealthPlan.Of(container.Record.Config) is not { } plan)
        {
            container.Health = null;
            return;
        }

        if (isNewRun || container.Health is null)
        {
            container.Health = new HealthState();
            container.HealthySource = Unfinished(container.HealthySource);
            container.UnhealthySource = Unfinished(container.UnhealthySource);
        }

        var cancel = CancellationTokenSource.CreateLinkedTokenSource(ended);
        container.HealthChecks = cancel;
        _ = ProbeAsync(container, plan, isAdopted: isNewRun && container.Run is { ShimPid: 0 }, cancel);
    }

    /// <summary>
    /// Stops the probes of a container that ends or is paused. Like Docker, it then reports the container as unhealthy.
    /// </summary>
    public static void Stop(Container container)
    {
        container.HealthChecks?.Cancel();
        container.HealthChecks = null;
        if (container.Health is { } health)
        {
            container.Health = health with { Status = HealthState.Unhealthy };
        }
    }

    private static TaskCompletionSource Unfinished(TaskCompletionSource source) =>
        source.Task.IsCompleted ? new(TaskCreationOptions.RunContinuationsAsynchronously) : source;

    /// <param name="isAdopted">The health is unknown, so an additional probe comes at once. Only its success counts.</param>
    private async Task ProbeAsync(Container container, HealthPlan plan, bool isAdopted, CancellationTokenSource cancel)
    {
        // A frozen container cannot answer. That neither counts against it nor uses up its start period.
        var (started, excused) = (container.State.StartTimestamp ?? time.GetTimestamp(), TimeSpan.Zero);
        TimeSpan Now() => time.GetElapsedTime(started) - excused;
        bool IsStarting() => container.Health?.Status == HealthState.Starting;

        var schedule = ProbeSchedule.From(plan, Now(), hasPassed: !IsStarting());
        try
        {
            for (var isUnknown = isAdopted; ; isUnknown = false)
            {
                var next = isUnknown ? new(TimeSpan.Zero, IsRegular: false) : schedule.Next(Now(), container.ProbesEarly && IsStarting());
                await Task.Delay(next.Pause, time, cancel.Token);

                var (before, began) = (container.FrozenTime, Now());
                var probe = await ProbeOnceAsync(container, plan, cancel.Token);
                var (frozen, taken) = (container.FrozenTime - before, Now() - began);
                excused += frozen;

                var (isPassed, counts) = (probe?.ExitCode == 0, schedule.CountsFailure(next));
                schedule = schedule.After(next, isPassed, began, Now());

                // Short freezes do not excuse a probe that hangs.
                if (probe is null || (!isPassed && 2 * frozen > taken))
                {
                    continue;
                }

                await container.Mailbox.RunAsync(() =>
                {
                    if (container.HealthChecks == cancel && container.Health is { } health)
                    {
                        Update(container, health.After(probe, plan.Retries, forgiving: !counts));
                    }

                    return Task.CompletedTask;
                });
            }
        }
        catch (Exception e) when (e is OperationCanceledException or EngineException { Status: 404 })
        {
            // The run is over, the container was removed, or the daemon ends.
        }
        finally
        {
            cancel.Dispose();
        }
    }

    private void Update(Container container, HealthState health)
    {
        var before = container.Health?.Status;
        container.Health = health;
        if (health.Status == before)
        {
            return;
        }

        events.Publish(container, "health_status: " + health.Status);
        if (health.Status == HealthState.Unhealthy)
        {
            container.UnhealthySource.TrySetResult();
        }
        else if (health.Status == HealthState.Healthy && !container.BecameHealthy.IsCompleted)
        {
            container.UnhealthySource = Unfinished(container.UnhealthySource);
            container.HealthySource.TrySetResult();
        }
    }

    /// <summary>Returns `null` if this node could not run the probe, which says nothing about the container.</summary>
    private async Task<HealthProbe?> ProbeOnceAsync(Container container, HealthPlan plan, CancellationToken cancellation)
    {
        var start = time.GetUtcNow();
        var request = new ExecCreateRequest
        {
            Cmd = plan.Command,
            AttachStdout = true,
            AttachStderr = true,
        };
        try
        {
            var (code, output) = await execs.RunAsync(container, request, plan.Timeout, MaximumProbeOutput, cancellation);
            var text = code is null
                ? $"Health check exceeded timeout ({Duration(plan.Timeout)})" + (output.Length > 0 ? ": " + output : "")
                : output;
            return new HealthProbe(start, time.GetUtcNow(), code ?? -1, text);
        }
        catch (EngineException e) when (e.Status < 500 || e.InnerException is StartFailedException)
        {
            // The runtime has refused the command, for example because the image lacks it or the container has too many processes.
            return new HealthProbe(start, time.GetUtcNow(), -1, e.Message);
        }
        catch (Exception e) when (e is EngineException or IOException or UnauthorizedAccessException or SocketException)
        {
            // All containers share one condition. Its text lacks the ids in paths, so that it does not change with each probe.
            var message = $"cannot run health checks: {Id().Replace(e.Message, "...")}";
            conditions.RaiseIncident(
                Model.Condition.Failure(Topic, "", message, "remove the cause; the containers keep their last health")
            );
            return null;
        }
    }

    [GeneratedRegex("[0-9a-f]{64}")]
    private static partial Regex Id();

    /// <summary>Formats a duration like Go: 30s, 1m30s, 500ms.</summary>
    private static string Duration(TimeSpan span) =>
        span < TimeSpan.FromSeconds(1)
            ? $"{span.TotalMilliseconds:0.###}ms"
            : (span >= TimeSpan.FromHours(1) ? $"{(long)span.TotalHours}h" : "")
                + (span >= TimeSpan.FromMinutes(1) ? $"{span.Minutes}m" : "")
                + $"{span.Seconds + (span.Milliseconds / 1000.0):0.###}s";
}
