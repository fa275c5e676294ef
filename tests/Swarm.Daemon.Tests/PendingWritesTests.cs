using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Daemon.Membership;

namespace Swarm.Daemon.Tests;

public sealed class PendingWritesTests
{
    [Fact]
    public async Task Failed_write_does_not_throw_and_is_retried_until_it_succeeds()
    {
        var time = new FakeTimeProvider();
        var writes = new PendingWrites(time, NullLogger.Instance);
        using var end = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var (attempts, written) = (0, new TaskCompletionSource());
        var running = writes.RunAsync(end.Token);
        writes.Write("file", () =>
        {
            if (++attempts < 3)
            {
                throw new IOException("no space left on device");
            }

            written.SetResult();
        });
        Assert.Equal(1, attempts);
        while (!written.Task.IsCompleted)
        {
            end.Token.ThrowIfCancellationRequested();
            time.Advance(TimeSpan.FromSeconds(5));
            await Task.Yield();
        }

        Assert.Equal(3, attempts);
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }
}
