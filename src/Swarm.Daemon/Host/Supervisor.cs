using System.Globalization;
using Microsoft.Extensions.Hosting.Systemd;

namespace Swarm.Daemon.Host;

/// <summary>
/// Notifies systemd, or another supervisor with the same protocol (sd_notify(3)), when the API is ready, that the
/// daemon is alive, and when it stops. Without a supervisor, nothing is sent.
/// </summary>
internal sealed class Supervisor(TimeProvider time)
{
    private const string IntervalVariable = "WATCHDOG_USEC",
        PidVariable = "WATCHDOG_PID";

    private readonly SystemdNotifier _notifier = new();

    public void Ready() => _notifier.Notify(ServiceState.Ready);

    public void Stopping() => _notifier.Notify(ServiceState.Stopping);

    /// <summary>Asks for more time to stop than the unit allows.</summary>
    public void ExtendTimeout(TimeSpan more) =>
        _notifier.Notify(
            new ServiceState(string.Create(CultureInfo.InvariantCulture, $"EXTEND_TIMEOUT_USEC={(long)more.TotalMicroseconds}"))
        );

    /// <summary>
    /// Sends a keep-alive twice per watchdog interval, until cancelled. Returns immediately if the supervisor has no watchdog.
    /// </summary>
    public async Task WatchAsync(CancellationToken cancellation)
    {
        if (
            Environment.GetEnvironmentVariable(PidVariable) is { Length: > 0 } process
                && process != Environment.ProcessId.ToString(CultureInfo.InvariantCulture)
            || !long.TryParse(
                Environment.GetEnvironmentVariable(IntervalVariable),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var microseconds
            )
            || microseconds == 0
        )
        {
            return;
        }

        while (true)
        {
            _notifier.Notify(new ServiceState("WATCHDOG=1"));
            await Task.Delay(TimeSpan.FromMicroseconds(microseconds / 2), time, cancellation);
        }
    }
}
