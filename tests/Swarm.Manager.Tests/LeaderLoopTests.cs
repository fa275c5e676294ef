using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Dispatch;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests;

public sealed class LeaderLoopTests
{
    [Fact]
    public async Task Loop_that_fails_or_times_out_is_reported_and_started_again_in_the_same_term()
    {
        var (time, loggers) = (TimeProvider.System, NullLoggerFactory.Instance);
        var boardTime = new FakeTimeProvider();
        var store = new MemoryStore(time);
        var failures = new Queue<Exception>([new InvalidOperationException(), new TaskCanceledException()]);
        var running = new TaskCompletionSource<CancellationToken>(TaskCreationOptions.RunContinuationsAsynchronously);
        var loops = new ManagerLoops(store, new Dispatcher(store, time, new Random(1), loggers), time, new Random(2), loggers)
        {
            Others = [new LeaderLoop("test", RunAsync)],
            Conditions = new ConditionBoard(boardTime),
        };

        using var stop = new CancellationTokenSource();
        var leading = loops.RunAsync(stop.Token);
        var term = await running.Task.WaitAsync(TimeSpan.FromMinutes(1));
        boardTime.Advance(ConditionBoard.Delay);
        Assert.Equal(("loop", "test"), loops.Conditions.Current.Select(one => (one.Topic, one.Subject)).Single());
        await stop.CancelAsync();
        await leading;
        Assert.True(term.IsCancellationRequested);

        Task RunAsync(CancellationToken cancellation)
        {
            if (failures.TryDequeue(out var failure))
            {
                throw failure;
            }

            running.SetResult(cancellation);
            return Task.Delay(Timeout.Infinite, cancellation);
        }
    }
}
