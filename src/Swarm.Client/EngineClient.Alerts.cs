using Swarm.Api.Wire;

namespace Swarm.Api.Client;

/// <summary>Alerts and their receivers. These calls need a manager.</summary>
public sealed partial class EngineClient
{
    internal Task<AlertList> AlertsAsync(CancellationToken cancellation) =>
        GetAsync("/swarm/alerts", AlertJson.Default.AlertList, cancellation);

    internal Task AddReceiverAsync(ReceiverRequest receiver, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/swarm/alerts/add", Json(receiver, AlertJson.Default.ReceiverRequest), cancellation);

    internal Task TestReceiverAsync(string name, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/swarm/alerts/test", Json(new(name), AlertJson.Default.ReceiverRequest), cancellation);

    internal Task RemoveReceiverAsync(string name, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/swarm/alerts/remove", Json(new(name), AlertJson.Default.ReceiverRequest), cancellation);

    internal Task MuteAlertsAsync(long nanoseconds, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/swarm/alerts/mute", Json(new(nanoseconds), AlertJson.Default.AlertDuration), cancellation);

    internal Task LimitBackupAgeAsync(long nanoseconds, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/swarm/alerts/backup-age", Json(new(nanoseconds), AlertJson.Default.AlertDuration), cancellation);
}
