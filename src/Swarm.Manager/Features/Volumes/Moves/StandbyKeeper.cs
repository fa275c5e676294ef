using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>Gives each group of volumes that asks for it a standby, runs its passes when they are due, and reports late ones.</summary>
internal sealed class StandbyKeeper(IObjectStore store, VolumeNodes nodes, ConditionBoard conditions, TimeProvider time)
{
    private const int MaxDoublings = 5;

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    /// <summary>The pause after a failed pass. It doubles with each further one that may have frozen the tasks for long.</summary>
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(5);

    /// <summary>The last pass of each group, by the standby of its first volume and its settings.</summary>
    private readonly Dictionary<(string CopyId, StandbySettings Settings), Task<Outcome>> _passes = [];

    /// <summary>The last pass that compared. Such passes take long, and must leave room for those of other volumes.</summary>
    private Task _comparison = Task.CompletedTask;

    internal async Task RunAsync(CancellationToken leading)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(leading);
        try
        {
            while (true)
            {
                using var watch = store.Watch();
                if (await TendAsync(new VolumeMap(watch.Start), stop.Token))
                {
                    await Task.Delay(Tick, time, leading);
                }
                else
                {
                    await watch.WaitForAsync(VolumeMap.IsAffectedBy, leading);
                }
            }
        }
        finally
        {
            stop.Cancel();
            _passes.Clear();
            conditions.Replace(StandbyPlan.Topic, []);
        }
    }

    /// <summary>Returns whether any volume has a standby, or asks for one.</summary>
    private async Task<bool> TendAsync(VolumeMap map, CancellationToken cancellation)
    {
        var plan = new StandbyPlan(map, store.View.Now);
        var groups = (
            from one in VolumeGroup.All(map)
            let settings = StandbySettings.Of(map, one)
            where settings is not null || one.Volumes.Any(volume => volume.Standby is not null)
            orderby one.Volumes[0].Standby?.TakenAt
            select (Group: one, Settings: settings)
        ).ToList();
        var problems = groups
            .Where(one => one.Settings is not null)
            .SelectMany(one => one.Group.Volumes.Select(volume => plan.ProblemOf(volume, one.Settings!)));
        conditions.Replace(StandbyPlan.Topic, problems.OfType<Condition>());
        foreach (var (key, pass) in _passes.Where(pair => pair.Value.IsCompleted).ToList())
        {
            if (!groups.Exists(one => (one.Group.Volumes[0].Standby?.CopyId, one.Settings) == key))
            {
                _passes.Remove(key);
                await pass;
            }
        }

        foreach (var (group, settings) in groups.Where(one => plan.IsSound(one.Group)))
        {
            if (plan.Changes(group, settings) is [_, ..] changes)
            {
                await store.TryCommitAsync(changes.Aggregate(new StoreTransaction(), (all, one) => all.Update(one)), time, cancellation);
            }
            else if (group.Volumes.Select(volume => volume.Standby?.NodeId).Distinct().ToList() is [not null])
            {
                await BeginIfDueAsync(group, settings!, cancellation);
            }
        }

        return groups.Count > 0;
    }

    private async Task BeginIfDueAsync(VolumeGroup group, StandbySettings settings, CancellationToken cancellation)
    {
        var key = (group.Volumes[0].Standby!.CopyId, settings);
        var running = _passes.Where(pair => !pair.Value.IsCompleted).Select(pair => pair.Key.CopyId).ToList();
        if (running.Count >= MoveWaits.MaxCopying || running.Contains(key.CopyId))
        {
            return;
        }

        var last = await _passes.GetValueOrDefault(key, Task.FromResult(new Outcome(0, 0)));
        var isDue = group.Volumes.Any(volume =>
            volume.Standby is not { TakenAt: { } taken } || store.View.Now - taken >= settings.Interval
        );
        var isResting =
            last.Failures > 0 && time.GetElapsedTime(last.EndedAt) < FirstPause * (1 << Math.Min(last.Failures - 1, MaxDoublings));
        if (isDue && !isResting)
        {
            var run = new StandbyRun(store, nodes, group.Volumes, time) { Compares = group.Volumes.Any(IsComparisonDue) };
            _passes[key] = PassAsync(run, settings, last.Failures, cancellation);
            if (run.Compares && group.Volumes[0].Standby!.TakenAt is not null)
            {
                _comparison = _passes[key];
            }
        }
    }

    /// <summary>The first pass reads everything anyway, so it need not wait for its turn.</summary>
    private bool IsComparisonDue(ServiceVolume volume) =>
        volume.Standby!.TakenAt is null
        || (
            _comparison.IsCompleted && store.View.Now - volume.Standby.ComparedAt.GetValueOrDefault() >= StandbySettings.ComparisonInterval
        );

    private async Task<Outcome> PassAsync(StandbyRun run, StandbySettings settings, int failures, CancellationToken cancellation)
    {
        var start = time.GetTimestamp();
        if (await run.RunAsync(cancellation) is not { } fault)
        {
            return new Outcome(0, time.GetTimestamp());
        }

        var wasCostly = fault.Status != RpcStatus.Unavailable && time.GetElapsedTime(start) >= settings.FreezeLimit;
        return new Outcome(wasCostly ? failures + 1 : 1, time.GetTimestamp());
    }

    private sealed record Outcome(int Failures, long EndedAt);
}
