namespace Swarm.Agent.Tests;

public sealed class RankedSemaphoreTests
{
    private readonly RankedSemaphore _semaphore = new(width: 1);

    [Fact]
    public async Task Waiters_enter_by_rank_and_then_by_arrival()
    {
        var entered = new List<string>();
        var first = await _semaphore.EnterAsync(rank: 9, default);
        Task[] waiters = [PassAsync("c", 2), PassAsync("d", 2), PassAsync("a", 0), PassAsync("e", 2), PassAsync("b", 1)];

        first.Dispose();
        await Task.WhenAll(waiters);

        Assert.Equal(["a", "b", "c", "d", "e"], entered);

        async Task PassAsync(string name, int rank)
        {
            using var slot = await _semaphore.EnterAsync(rank, default);
            entered.Add(name);
        }
    }

    [Fact]
    public async Task A_cancelled_waiter_neither_takes_a_slot_nor_adds_one()
    {
        using var cancellation = new CancellationTokenSource();
        var first = await _semaphore.EnterAsync(default);
        var cancelled = _semaphore.EnterAsync(cancellation.Token).AsTask();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);

        first.Dispose();
        var (second, third) = (_semaphore.EnterAsync(default).AsTask(), _semaphore.EnterAsync(default).AsTask());

        Assert.Equal((true, false), (second.IsCompletedSuccessfully, third.IsCompleted));
    }
}
