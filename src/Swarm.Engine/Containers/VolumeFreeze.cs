using Swarm.Images;
using Swarm.Images.Archives;

namespace Swarm.Engine.Containers;

/// <summary>One freeze of the containers of some volumes, which ends at its deadline whatever its reader does.</summary>
/// <param name="purpose">Such as "a backup".</param>
public sealed class VolumeFreeze(ContainerFreezer freezer, IReadOnlyList<string> volumes, string purpose, TimeSpan limit, TimeProvider time)
{
    /// <summary>The time for which the receiver may take nothing.</summary>
    internal static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(15);

    private const long NotWriting = long.MinValue;
    private const int PieceSize = 256 << 10;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    private long _writingSince = NotWriting;

    public string Volumes { get; } = string.Join(", ", volumes);

    public string Purpose => purpose;

    /// <summary>Is called when the containers are frozen.</summary>
    public required Action<VolumeFreeze> Began { get; init; }

    /// <summary>Is called when they run again, with the reason if that was before the end of the work.</summary>
    public required Action<VolumeFreeze, string?> Ended { get; init; }

    /// <summary>Runs blocking work on another thread while the containers are frozen.</summary>
    /// <exception cref="EngineException">500: the freeze has ended first, so what was written is not of one moment.</exception>
    internal async Task RunAsync(Stream output, Action<Stream, CancellationToken> write, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var watched = new WriteOnlyStream(bytes => Write(output, bytes, stop.Token));
        List<IAsyncDisposable> thaws = [];
        var start = time.GetTimestamp();
        var freezing = FreezeAsync();
        var work = WriteAsync();
        string? failure = null;
        try
        {
            while (
                failure is null && await Task.WhenAny(work, freezer.ShuttingDown, Task.Delay(Tick, time, CancellationToken.None)) != work
            )
            {
                failure = ObstacleSince(start, freezing.IsCompleted);
            }
        }
        finally
        {
            await stop.CancelAsync();
            await freezing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.WhenAll(thaws.Select(thaw => thaw.DisposeAsync().AsTask()));
            Ended(this, failure);
        }

        if (failure is not null)
        {
            await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new EngineException(500, failure);
        }

        await work;

        async Task FreezeAsync()
        {
            foreach (var volume in volumes)
            {
                thaws.Add(await freezer.FreezeVolumeAsync(volume, stop.Token));
            }

            Began(this);
        }

        async Task WriteAsync()
        {
            await freezing;
            await Task.Factory.StartNew(
                () => write(watched, stop.Token),
                stop.Token,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );
        }
    }

    private void Write(Stream output, ReadOnlySpan<byte> bytes, CancellationToken stop)
    {
        // Small pieces tell a slow receiver from one that hangs.
        for (var start = 0; start < bytes.Length; start += PieceSize)
        {
            stop.ThrowIfCancellationRequested();
            Volatile.Write(ref _writingSince, time.GetTimestamp());
            output.Write(bytes.Slice(start, Math.Min(PieceSize, bytes.Length - start)));
        }

        Volatile.Write(ref _writingSince, NotWriting);
    }

    private string? ObstacleSince(long start, bool isFrozen)
    {
        if (freezer.ShuttingDown.IsCompleted)
        {
            return "the machine is shutting down";
        }

        if (Volatile.Read(ref _writingSince) is not NotWriting and var since && time.GetElapsedTime(since) >= MaxStall)
        {
            return $"{purpose} of {Volumes} gave up, because its receiver took nothing for {MaxStall.TotalSeconds} s";
        }

        var cause = isFrozen ? "it would freeze the containers" : "a container stayed in a system call, such as a slow write,";
        return time.GetElapsedTime(start) < limit
            ? null
            : $"{purpose} of {Volumes} gave up, because {cause} for more than {limit.TotalSeconds} s";
    }
}
