using System.Net;
using Swarm.Api.Client;
using Swarm.Chaos.Access;
using Swarm.Chaos.Faults;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Timeline;

namespace Swarm.Chaos.Live;

/// <summary>
/// Breaks containers in use by requests to their engines, never more than a limit at once, and puts them right. Faults happen
/// one after the other.
/// </summary>
/// <param name="before">The containers that ran before the first fault.</param>
/// <param name="atOnce">The number of containers that may be missing or paused at the same time.</param>
internal sealed class LiveFaults(
    LiveContainers containers,
    IReadOnlyList<LiveContainer> before,
    int atOnce,
    HistoryRecorder history,
    TimeProvider time,
    Action<string> say
)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Containers that nobody but this class starts or resumes again.</summary>
    private readonly Dictionary<string, (LiveContainer Container, string Repair)> _owed = [];
    private readonly List<FaultEvent> _events = [];

    public IReadOnlyList<FaultEvent> Events => _events;

    public async Task RunAsync(IReadOnlyList<PlannedFault> plan, TimeSpan duration, CancellationToken cancellation)
    {
        foreach (var planned in plan)
        {
            await DelayUntilAsync(planned.At, cancellation);
            var start = history.Now;
            var (what, hits) = await BreakAsync(planned, cancellation);
            if (hits.Count > 0)
            {
                await DelayUntilAsync(start + planned.For, cancellation);
                await RepairAsync(cancellation);
            }

            say($"{history.Now.TotalSeconds, 7:0.00} s  {planned.Spec.Kind}: {what}");
            _events.Add(
                new FaultEvent(planned.Number, planned.Spec.Kind, what, start, history.Now, Skipped: hits.Count == 0, Error: null)
                {
                    Hits = hits,
                    IsOnTasks = true,
                }
            );
        }

        await DelayUntilAsync(duration, cancellation);
    }

    /// <summary>Resumes what is paused, and starts containers that no service replaces. Returns what could not be repaired.</summary>
    public async Task<IReadOnlyList<string>> RepairAsync(CancellationToken cancellation)
    {
        var failed = new List<string>();
        foreach (var (id, (container, repair)) in _owed.ToList())
        {
            try
            {
                await container.Engine.BytesAsync(HttpMethod.Post, $"/containers/{id}/{repair}", cancellation);
                _owed.Remove(id);
            }
            catch (EngineClientException e) when (e.Status is HttpStatusCode.NotModified or HttpStatusCode.NotFound)
            {
                _owed.Remove(id); // it runs again, or somebody removed it
            }
            catch (Exception e) when (ClusterAccess.IsNoAnswer(e) && !cancellation.IsCancellationRequested)
            {
                failed.Add($"{container}: cannot {repair}: {e.Message}");
            }
        }

        return failed;
    }

    /// <summary>Waits until as many containers run as before. Returns what is missing at the time limit.</summary>
    public async Task<IReadOnlyList<string>> WaitCompleteAsync(TimeSpan limit, CancellationToken cancellation)
    {
        var start = time.GetTimestamp();
        while (true)
        {
            var missing = Missing(await containers.FindAsync(cancellation));
            if (missing.Count == 0 || time.GetElapsedTime(start) > limit)
            {
                return [.. missing.Select(m => $"{m.Key}: {m.Value} fewer than before")];
            }

            await Task.Delay(PollInterval, time, cancellation);
        }
    }

    private async Task<(string What, IReadOnlyList<ServiceHit> Hits)> BreakAsync(PlannedFault planned, CancellationToken cancellation)
    {
        var running = await containers.FindAsync(cancellation);
        var target = TaskTarget.Parse(planned.Spec.Target)!;
        var group = running.Where(c => target.Service is null || Target.Names(target.Service).Contains(c.Group)).ToList();
        var chosen = target.IsAll ? group : [.. new SeededRandom((ulong)planned.Seed).Shuffled(group).Take(1)];
        var missing = Missing(running).Values.Sum();
        if (chosen.Count == 0 || missing + chosen.Count > atOnce)
        {
            return (
                chosen.Count == 0
                    ? $"skipped, no running container for '{planned.Spec.Target}'"
                    : $"skipped, {Plural.Of(missing, "container is", "containers are")} missing "
                        + $"and {chosen.Count} more would exceed the limit of {atOnce}",
                []
            );
        }

        foreach (var container in chosen)
        {
            var (request, repair) = planned.Spec.Kind switch
            {
                "pause" => ("pause", "unpause"),
                "stop" => ("stop", "start"),
                _ => ("kill?signal=KILL", "start"),
            };

            // Noted first, so that an interruption during the request does not leave it broken.
            if (repair == "unpause" || !container.IsTask)
            {
                _owed[container.Id] = (container, repair);
            }

            await container.Engine.BytesAsync(HttpMethod.Post, $"/containers/{container.Id}/{request}", cancellation);
        }

        return (
            $"{string.Join(", ", chosen)} {(planned.Spec.Kind == "pause" ? "paused" : planned.Spec.Kind == "stop" ? "stopped" : "killed")}",
            [.. chosen.GroupBy(c => c.Group).Select(g => new ServiceHit(g.Key, g.Count(), running.Count(c => c.Group == g.Key)))]
        );
    }

    private Dictionary<string, int> Missing(IReadOnlyList<LiveContainer> running) =>
        before
            .GroupBy(c => c.Group)
            .Select(g => (g.Key, Count: g.Count() - running.Count(c => c.Group == g.Key)))
            .Where(g => g.Count > 0)
            .ToDictionary(g => g.Key, g => g.Count);

    private async Task DelayUntilAsync(TimeSpan moment, CancellationToken cancellation)
    {
        if (moment - history.Now is { Ticks: > 0 } wait)
        {
            await Task.Delay(wait, time, cancellation);
        }
    }
}
