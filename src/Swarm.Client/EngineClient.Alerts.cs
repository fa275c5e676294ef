using Swarm.Api.Wire;

namespace Swarm.Api.Client;

/// <summary>Alerts and their receivers. These calls need a manager.</summary>
public sealed partial class EngineClient
{
    public Task<AlertList> AlertsAsync(CancellationToken cancellation) =>
        GetAsync("/swarm/alerts", AlertJson.Default.AlertList, cancellation);

    public Task AddReceiverAsync(ReceiverRequest receiver, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/swarm/alerts/add", Json(receiver, AlertJson.Default.ReceiverRequest), cancellation);

    public Task TestReceiverAsync(string name, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/swarm/alerts/test", Json(new(name), AlertJson.Default.ReceiverRequest), cancellation);

    public Task RemoveReceiverAsync(string name, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/swarm/alerts/remove", Json(new(name), AlertJson.Default.ReceiverRequest), cancellation);

    public Task MuteAlertsAsync(long nanoseconds, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/swarm/alerts/mute", Json(new(nanoseconds), AlertJson.Default.AlertDuration), cancellation);

    public Task LimitBackupAgeAsync(long nanoseconds, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/swarm/alerts/backup-age", Json(new(nanoseconds), AlertJson.Default.AlertDuration), cancellation);
}
