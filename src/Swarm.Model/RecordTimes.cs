namespace Swarm.Model;

/// <summary>Converts the store's times in a record that is displayed, sent to a node, backed up or restored.</summary>
public static class RecordTimes
{
    public delegate DateTimeOffset Conversion(DateTimeOffset time);

    public static Meta WithTimes(this Meta meta, Conversion convert) =>
        meta with
        {
            CreatedAt = convert(meta.CreatedAt),
            UpdatedAt = convert(meta.UpdatedAt),
        };

    public static Service WithTimes(this Service service, Conversion convert) =>
        service with
        {
            Meta = service.Meta.WithTimes(convert),
            History = service.History with
            {
                Revisions = [.. service.History.Revisions.Select(revision => revision with { CreatedAt = convert(revision.CreatedAt) })],
            },
            Update = service.Update?.WithTimes(convert),
            UpdateStatus = service.UpdateStatus?.WithTimes(convert),
            ImageUpdates = service.ImageUpdates?.WithTimes(convert),
            Job = service.Job is { } job ? job with { LastExecution = convert(job.LastExecution) } : null,
            Scale = service.Scale is { } scale ? scale with { At = convert(scale.At) } : null,
            Cron = service.Cron?.WithTimes(convert),
        };

    public static CronRun WithTimes(this CronRun run, Conversion convert) =>
        run with
        {
            StartedAt = convert.IfSet(run.StartedAt),
            EndedAt = convert.IfSet(run.EndedAt),
        };

    private static CronStatus WithTimes(this CronStatus cron, Conversion convert) =>
        cron with
        {
            Runs = [.. cron.Runs.Select(run => run.WithTimes(convert))],
            Unmet = cron.Unmet?.WithTimes(convert),
        };

    private static ServiceUpdate WithTimes(this ServiceUpdate update, Conversion convert) =>
        update with
        {
            StartedAt = convert(update.StartedAt),
            ProgressAt = convert(update.ProgressAt),
            CompletedAt = convert.IfSet(update.CompletedAt),
        };

    private static UpdateStatus WithTimes(this UpdateStatus status, Conversion convert) =>
        status with
        {
            StartedAt = convert.IfSet(status.StartedAt),
            CompletedAt = convert.IfSet(status.CompletedAt),
            FailedAt = convert.IfSet(status.FailedAt),
        };

    private static ImageUpdates WithTimes(this ImageUpdates updates, Conversion convert) =>
        updates with
        {
            History = [.. updates.History.Select(update => update.WithTimes(convert))],
        };

    private static ImageUpdate WithTimes(this ImageUpdate update, Conversion convert) =>
        update with
        {
            StartedAt = convert(update.StartedAt),
            EndedAt = convert.IfSet(update.EndedAt),
        };

    private static DateTimeOffset? IfSet(this Conversion convert, DateTimeOffset? time) => time is { } set ? convert(set) : null;
}
