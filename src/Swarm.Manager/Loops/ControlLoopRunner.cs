using Microsoft.Extensions.Logging;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Loops;

/// <summary>Drives a <see cref="ControlLoop"/> while this node is the leader.</summary>
internal sealed partial class ControlLoopRunner(IObjectStore store, LoopSupervisor supervisor, TimeProvider time, ILogger logger)
{
    /// <summary>Number of consecutive rejected commits after which the loop pauses before the next decision.</summary>
    private const int MaxImmediateRetries = 16;

    /// <summary>Delay after repeated rejections, after an error, or without a leader.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// A loop that found nothing to change rests this many times as long as it worked, up to <see cref="Pause"/>. Each report of a
    /// task makes it read the task's whole service, which would otherwise occupy a CPU while a large service starts.
    /// </summary>
    private const int RestFactor = 3;
    private static readonly TimeSpan MinRest = TimeSpan.FromMilliseconds(3);

    /// <summary>Maximum duration of one wait. For later deadlines, the loop wakes up and waits again.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromHours(1);

    internal Task RunAsync(ControlLoop loop, CancellationToken cancellation) =>
        supervisor.RunAsync(new(loop.Name, token => FollowAsync(loop, token)), Pause, cancellation);

    private async Task FollowAsync(ControlLoop loop, CancellationToken cancellation)
    {
        using var feed = new StoreFeed(store);
        var (start, term) = (time.GetTimestamp(), store.Leadership.Term);
        loop.Reset(feed.View, TimeSpan.Zero);
        var limit = StoreTransaction.MaxChanges;
        var rejections = 0;
        Task? arrival = null;
        Task? signal = null;
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            feed.Read(loop.Observe, Resume);
            var view = feed.View;
            if (loop.WakeUp?.TryReset() == true)
            {
                loop.WokenUp(view);
            }

            var batch = new ChangeBatch(limit, term);
            var begun = time.GetElapsedTime(start);
            loop.Decide(view, batch, view.Now, begun);
            if (!batch.IsEmpty)
            {
                var result = await store.CommitAsync(batch.Transaction, cancellation);
                if (result.IsCommitted)
                {
                    rejections = 0;
                    limit = Math.Min(StoreTransaction.MaxChanges, limit * 2);
                    continue;
                }

                loop.Rejected();
                rejections++;
                LogRefused(loop.Name, result.Status, result.ObjectId);
                if (result.Status == CommitStatus.TooLarge && limit > 1)
                {
                    limit = Math.Max(1, Math.Min(limit, batch.Transaction.Count) / 2);
                }
                else if (result.Status == CommitStatus.TooLarge)
                {
                    SetAside(loop);
                    limit = StoreTransaction.MaxChanges;
                }

                if (result.Status is CommitStatus.NoLeader or CommitStatus.Unknown || rejections > MaxImmediateRetries)
                {
                    await Delay(Pause, cancellation);
                }

                continue;
            }

            var rest = RestFactor * (time.GetElapsedTime(start) - begun);
            if (rest >= MinRest)
            {
                await Delay(rest < Pause ? rest : Pause, cancellation);
            }

            arrival ??= ReadableAsync(feed, cancellation);
            signal = signal is { IsCompleted: false } ? signal : loop.WakeUp?.WaitAsync(cancellation);
            await WaitAsync(signal is null ? arrival : Task.WhenAny(arrival, signal), loop.NextDeadline - time.GetElapsedTime(start));
            if (arrival.IsCompleted)
            {
                await arrival;
                arrival = null;
            }
        }

        void Resume(StoreGap gap)
        {
            LogLagged(loop.Name);
            loop.Resume(gap.View, time.GetElapsedTime(start));
        }
    }

    /// <summary>Postpones a change that is too large by itself. It is tried again before its condition ends.</summary>
    private void SetAside(ControlLoop loop)
    {
        var id = loop.Postpone(ConditionBoard.IncidentTime / 2) ?? "an object";
        supervisor.Conditions.RaiseIncident(
            Condition.Failure(
                "loop",
                $"{loop.Name} {id}",
                $"the loop \"{loop.Name}\" cannot change {id}, because the change exceeds {StoreTransaction.MaxBytes >> 10} KiB",
                $"move the service's large values into configs, or remove it; swarm inspect {id} shows which one it is"
            )
        );
    }

    /// <summary>
    /// Waits until a commit or signal arrives, or until the timeout. Uses its own timer, because the continuations of a
    /// cancelled Task.Delay would leave the caller's scheduler.
    /// </summary>
    private async Task WaitAsync(Task arrival, TimeSpan? wait)
    {
        if (wait is null)
        {
            await Task.WhenAny(arrival);
        }
        else if (wait > TimeSpan.Zero)
        {
            // A timer counts whole milliseconds. If it rounded down, the loop would spin through the rest.
            var rounded = TimeSpan.FromMilliseconds(Math.Ceiling(wait.Value.TotalMilliseconds));
            var due = new TaskCompletionSource();
            using var timer = time.CreateTimer(
                _ => due.TrySetResult(),
                null,
                rounded < MaxWait ? rounded : MaxWait,
                Timeout.InfiniteTimeSpan
            );
            await Task.WhenAny(arrival, due.Task);
        }
    }

    /// <summary>
    /// Waits for commits. Avoids AsTask, whose continuations leave the scheduler that the simulator relies on.
    /// </summary>
    private static async Task ReadableAsync(StoreFeed feed, CancellationToken cancellation) => await feed.WaitAsync(cancellation);

    private Task Delay(TimeSpan wait, CancellationToken cancellation) => Task.Delay(wait, time, cancellation);
}
