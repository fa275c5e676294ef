using Swarm.Api.Wire;

namespace Swarm.Api.Client;

/// <summary>Schedules, automatic updates, backups and the audit trail, which Docker does not have.</summary>
public sealed partial class EngineClient
{
    /// <summary>Returns all services with a schedule.</summary>
    public Task<IReadOnlyList<CronInfo>> SchedulesAsync(CancellationToken cancellation) =>
        GetAsync("/cron", AutomationJson.Default.IReadOnlyListCronInfo, cancellation);

    public Task<CronInfo> ScheduleAsync(string service, CancellationToken cancellation) =>
        GetAsync(PathOf(service, "cron"), AutomationJson.Default.CronInfo, cancellation);

    /// <summary>Starts or queues a run now. Its <see cref="CronRunInfo.DueAt"/> identifies it in the history.</summary>
    public Task<CronRunInfo> RunScheduledAsync(string service, CancellationToken cancellation) =>
        CallAsync(HttpMethod.Post, PathOf(service, "cron/run"), null, AutomationJson.Default.CronRunInfo, cancellation);

    /// <summary>Returns all services that follow their tag or use the managers' credentials.</summary>
    public Task<IReadOnlyList<AutoUpdateInfo>> AutoUpdatesAsync(CancellationToken cancellation) =>
        GetAsync("/autoupdates", AutomationJson.Default.IReadOnlyListAutoUpdateInfo, cancellation);

    public Task<AutoUpdateInfo> AutoUpdateAsync(string service, CancellationToken cancellation) =>
        GetAsync(PathOf(service, "autoupdate"), AutomationJson.Default.AutoUpdateInfo, cancellation);

    /// <summary>Checks the tag of a service now, and starts an update if it has moved.</summary>
    /// <param name="force">Ignores the window, and that the image was rolled back.</param>
    public Task<TagCheckResult> CheckTagAsync(string service, bool force, CancellationToken cancellation) =>
        CallAsync(
            HttpMethod.Post,
            PathOf(service, "autoupdate/check") + new QueryString().Add("force", force),
            null,
            AutomationJson.Default.TagCheckResult,
            cancellation
        );

    /// <summary>Returns a new token for the service's webhook. An earlier one stops working.</summary>
    public Task<string> CreateUpdateTokenAsync(string service, CancellationToken cancellation) =>
        CallAsync(HttpMethod.Post, PathOf(service, "autoupdate/token"), null, SwarmJson.Default.String, cancellation);

    public Task RemoveUpdateTokenAsync(string service, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Delete, PathOf(service, "autoupdate/token"), null, cancellation);

    /// <summary>Returns the cluster's state, including its secrets. It is not encrypted.</summary>
    public Task<byte[]> SaveStateAsync(CancellationToken cancellation) => BytesAsync(HttpMethod.Post, "/swarm/backup", cancellation);

    /// <summary>Creates the objects of a saved state in a new cluster.</summary>
    public Task<RestoreResult> RestoreStateAsync(byte[] state, bool dryRun, CancellationToken cancellation) =>
        RestoreStateAsync(state, dryRun, withContent: false, cancellation);

    public Task<RestoreResult> RestoreStateAsync(byte[] state, bool dryRun, bool withContent, CancellationToken cancellation) =>
        CallAsync(
            HttpMethod.Post,
            "/swarm/restore" + new QueryString().Add("dryRun", dryRun).Add("content", withContent),
            new ByteArrayContent(state),
            AutomationJson.Default.RestoreResult,
            cancellation
        );

    /// <summary>Returns the newest records of all managers, or of this node if it is no manager.</summary>
    /// <param name="since">Unix seconds, a time as in RFC 3339, or a duration before now. The same for <paramref name="until"/>.</param>
    /// <param name="node">The name or ID of the only node to ask.</param>
    public Task<AuditList> AuditAsync(string? since, string? until, long? limit, string? node, CancellationToken cancellation) =>
        GetAsync(
            "/audit" + new QueryString().Add("since", since).Add("until", until).Add("limit", limit).Add("node", node),
            AutomationJson.Default.AuditList,
            cancellation
        );

    private static string PathOf(string service, string what) => $"/services/{ApiPath.Segment(service)}/{what}";
}
