using Microsoft.Extensions.Time.Testing;
using Swarm.Daemon.Checkups;
using Swarm.Model;

namespace Swarm.Daemon.Tests;

public sealed class DiskWatchTests
{
    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData("is full", false)]
    [InlineData("refuses writes", false)]
    [InlineData("hangs", false)]
    [InlineData("is slow", true)]
    [InlineData("is slow", true, 3000, 2)]
    public async Task Bad_disk_is_a_condition_until_it_is_repaired(
        string fault,
        bool isWarning,
        int slowMilliseconds = 200,
        int writesLeft = int.MaxValue
    )
    {
        var board = new ConditionBoard(_time);
        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var repaired = new ManualResetEventSlim();
        var running = new DiskWatch(() => new Disk("/", 1L << 30, Has("is full") ? 0 : 1L << 29, 0, 0), Write, board, _time).RunAsync(
            stop.Token
        );

        await UntilAsync(() =>
            board.Current.Any(one => one.Message.Contains(fault, StringComparison.Ordinal) && one.IsWarning == isWarning)
        );
        repaired.Set();
        await UntilAsync(() => board.Current.IsEmpty);

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);

        bool Has(string name) => fault == name && !repaired.IsSet;

        void Write()
        {
            if (Has("refuses writes"))
            {
                throw new IOException("Read-only file system");
            }

            repaired.Wait(Has("hangs") || writesLeft-- <= 0 ? Timeout.Infinite : 0);
            _time.Advance(TimeSpan.FromMilliseconds(Has("is slow") ? slowMilliseconds : 0));
        }

        async Task UntilAsync(Func<bool> condition)
        {
            while (!condition())
            {
                _time.Advance(TimeSpan.FromMilliseconds(50));
                await Task.Delay(1, stop.Token);
            }
        }
    }
}
