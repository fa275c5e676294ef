using Swarm.Images.Layers;

namespace Swarm.Builder;

/// <summary>Stops a build at the disk's reserve. Its containers and git write without asking, so the disk is watched.</summary>
internal sealed class DiskGuard(LayerStore layers, TimeProvider time)
{
    /// <summary>A fast disk takes a tenth of the full reserve in this time.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    /// <exception cref="IOException">The reserve was reached.</exception>
    internal async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> build, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var checks = new PeriodicTimer(Interval, time);
        await layers.MakeRoomAsync(DiskReserve.Reserve(layers.DiskSpace.Total));
        var watching = WatchAsync(checks, stop);
        try
        {
            return await build(stop.Token);
        }
        catch (Exception e) when (stop.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            var reserve = DiskReserve.Reserve(layers.DiskSpace.Total) >> 20;
            throw new IOException(
                $"no space left on device: the build was stopped, because the last {reserve} MiB of the node's disk are reserved",
                e
            );
        }
        finally
        {
            checks.Dispose();
            await watching;
        }
    }

    private async Task WatchAsync(PeriodicTimer checks, CancellationTokenSource stop)
    {
        var (making, triedAt) = (Task.CompletedTask, long.MaxValue);
        while (await checks.WaitForNextTickAsync())
        {
            var disk = layers.DiskSpace;
            var reserve = DiskReserve.Reserve(disk.Total);
            if (disk.Free < reserve)
            {
                await stop.CancelAsync();
                break;
            }

            // The build keeps writing during a cleanup, so the cleanup starts before the reserve is reached.
            if (disk.Free >= 2 * reserve)
            {
                triedAt = long.MaxValue;
            }
            else if (making.IsCompletedSuccessfully && disk.Free < triedAt - (reserve / 8))
            {
                (making, triedAt) = (Task.Run(() => layers.MakeRoomAsync(2 * reserve)), disk.Free);
            }
        }

        await making;
    }
}
