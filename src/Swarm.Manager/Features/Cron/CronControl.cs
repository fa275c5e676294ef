using Swarm.Manager.Control.Requests;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Cron;

/// <summary>The schedule of a service, as users see it.</summary>
/// <param name="Settings"><c>null</c> if the labels are invalid.</param>
/// <param name="Next">The next times, in the schedule's zone.</param>
/// <param name="Runs">Ordered by the time at which they were due.</param>
public sealed record CronReport(
    Service Service,
    CronSettings? Settings,
    IReadOnlyList<DateTimeOffset> Next,
    IReadOnlyList<CronRun> Runs,
    string Problem
);

/// <summary>Implements user requests about services with a schedule.</summary>
public sealed class CronControl(IObjectStore store, TimeProvider time)
{
    private const int NextTimes = 5;

    public async Task<IReadOnlyList<CronReport>> ListAsync(CancellationToken cancellation)
    {
        var view = await store.ReadAsync(cancellation);
        return [.. view.Services.Where(one => !one.PendingDelete && CronSettings.IsScheduled(one.Spec)).Select(one => Report(view, one))];
    }

    /// <exception cref="ControlException">The service does not exist or has no schedule.</exception>
    public async Task<CronReport> InspectAsync(string idOrName, CancellationToken cancellation)
    {
        var view = await store.ReadAsync(cancellation);
        return Report(view, Scheduled(view, idOrName));
    }

    /// <summary>Starts or queues a run outside of the schedule, by the service's overlap rule.</summary>
    /// <exception cref="ControlException">409: the rule skips the run. 400: the service has no valid schedule.</exception>
    public Task<CronRun> RunAsync(string idOrName, CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
            {
                var (service, now) = (Scheduled(view, idOrName), time.GetUtcNow());
                var pass = new CronPass(view, service, Settings(service, out var problem) ?? throw new ControlException(400, problem), now);
                var run = pass.Request(new CronRun { DueAt = now, IsManual = true });
                return run.State == CronRunState.Skipped
                    ? throw new ControlException(409, $"service {service.Spec.Annotations.Name} cannot run now: {run.Message}")
                    : (new StoreTransaction().Update(pass.Service), run.WithTimes(view.TimeOfDay));
            },
            nameTaken: null,
            cancellation
        );

    private static Service Scheduled(StoreView view, string idOrName) =>
        view.Service(idOrName) is var service && CronSettings.IsScheduled(service.Spec)
            ? service
            : throw new ControlException(400, $"service {service.Spec.Annotations.Name} has no schedule: add the label {CronLabel.Name}");

    private static CronSettings? Settings(Service service, out string problem)
    {
        problem = service.Cron?.Problem ?? "";
        try
        {
            return CronSettings.Of(service.Spec);
        }
        catch (FormatException e)
        {
            problem = e.Message;
            return null;
        }
    }

    private CronReport Report(StoreView view, Service service)
    {
        var settings = Settings(service, out var problem);
        var after = time.GetUtcNow() is var now && service.Cron?.HandledUntil > now ? service.Cron.HandledUntil : now;
        var next = new List<DateTimeOffset>();
        while (next.Count < NextTimes && settings?.After(after) is { } found)
        {
            next.Add(after = found);
        }

        var failure = service.Job is not null && CronRuns.LastError(view, service) is { } error ? $"a task failed: {error}" : null;
        var news = JobTasks.WaitOf(view, service)?.Text ?? failure;
        var runs = (service.Cron?.Runs ?? []).Select(run =>
            run.State == CronRunState.Running && news is not null ? run with { Message = news } : run
        );
        return new CronReport(
            service,
            settings,
            next,
            [.. runs.OrderBy(run => run.DueAt).Select(run => run.WithTimes(view.TimeOfDay))],
            problem
        );
    }
}
