using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Cron;

/// <summary>
/// Starts and ends the runs of services with a schedule. A run, its entry in the history and the time up to which the
/// schedule is handled are one write to the service, so a new leader neither repeats nor loses a run.
/// </summary>
internal sealed class CronLoop(TimeProvider time) : ControlLoop
{
    /// <summary>Maximum time between two looks at the wall clock, which may jump while the monotonic clock does not.</summary>
    internal static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    private const char Separator = ' ';

    /// <summary>The key of the only wake-up that counts, by service. Wake-ups cannot be cancelled and would multiply.</summary>
    private readonly Dictionary<string, string> _wakeUps = new(StringComparer.Ordinal);
    private long _wakeUpCount;

    internal override string Name => "cron";

    protected override void Begin(StoreView view)
    {
        _wakeUps.Clear();
        foreach (var service in view.Services.Where(IsRelevant))
        {
            Mark(service.Id);
        }
    }

    internal override void Observe(StoreCommit commit)
    {
        foreach (var change in commit.Changes)
        {
            if (change.Object is Service service && IsRelevant(service))
            {
                Mark(service.Id);
            }
            else if (change.Old is Node { Status.State: NodeState.Down } node)
            {
                // A queued run may have waited for this node.
                foreach (var task in commit.View.TasksOnNode(node.Id).Where(task => task.JobIteration is not null))
                {
                    Mark(task.ServiceId);
                }
            }
        }
    }

    internal override void Rejected()
    {
        base.Rejected();
        foreach (var id in _wakeUps.Keys)
        {
            Mark(id);
        }
    }

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        var id = key.Split(Separator)[0];
        if (key != id && _wakeUps.GetValueOrDefault(id) != key)
        {
            return;
        }

        _wakeUps.Remove(id);
        if (view.Services.Find(id) is not { PendingDelete: false } service || !IsRelevant(service))
        {
            return;
        }

        var (decided, next) = Decide(view, service);
        if (decided != service && !batch.Update(decided))
        {
            // The batch is full, and the caller marks this key again.
            _wakeUps[id] = key;
            return;
        }

        MarkIn(_wakeUps[id] = $"{id}{Separator}{_wakeUpCount++}", next is { } wait && wait < MaxWait ? wait : MaxWait);
    }

    private static bool IsRelevant(Service service) => service.Cron is not null || CronSettings.IsScheduled(service.Spec);

    private (Service Service, TimeSpan? Next) Decide(StoreView view, Service service)
    {
        CronSettings? settings;
        try
        {
            settings = CronSettings.Of(service.Spec);
        }
        catch (FormatException e)
        {
            var status = service.Cron ?? new CronStatus();
            return (status.Problem == e.Message ? service : service with { Cron = status with { Problem = e.Message } }, null);
        }

        if (settings is null)
        {
            return (service with { Cron = null }, null);
        }

        var pass = new CronPass(view, service, settings, time.GetUtcNow());
        pass.FollowSchedule();
        return (pass.Service, pass.NextDecision);
    }
}
