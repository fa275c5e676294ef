using System.Buffers.Binary;
using System.Collections.Concurrent;
using Swarm.Engine.Volumes;
using Swarm.Engine.Volumes.Transfer;
using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <summary>Sends the two rounds of a standby's pass, and keeps the freeze of the second short. Blocking.</summary>
public sealed class StandbyRounds(VolumeStore volumes, VolumeMoments moments, TimeProvider time)
{
    private const string Purpose = "the standby copy";

    /// <summary>The latest first round of each volume. It only saves time, so it does no harm if it was that of another pass.</summary>
    private readonly ConcurrentDictionary<string, FirstRound> _first = [];

    /// <inheritdoc cref="VolumeMoments.SendLive"/>
    public void SendFirst(string name, TimeSpan limit, Stream manifest, Stream changes, CancellationToken cancellation)
    {
        _first.TryRemove(name, out _);
        var round = new FirstRound(SettlingTime.Foresee(volumes.DataPath(name)), new BlockMemory());
        volumes.Send(name, manifest, changes, () => moments.TryAwaitWrites(name, limit, cancellation), cancellation, round.Memory);
        _first[name] = round;
    }

    /// <summary>Reads a manifest for each volume, and writes what it lacks. A last part confirms the freeze, with its length.</summary>
    /// <exception cref="EngineException">500: the freeze has reached its limit, or was not begun because it would.</exception>
    public void SendLast(IReadOnlyList<string> names, TimeSpan limit, Stream manifests, Stream changes, CancellationToken cancellation)
    {
        var rounds = names
            .Select(name => new LastRound(volumes.DataPath(name), _first.TryRemove(name, out var first) ? first : null))
            .ToList();
        try
        {
            volumes.Hold(names, () =>
            {
                Rehearse(names, rounds, limit, cancellation);
                var freeze = Send(names, rounds, limit, manifests, changes, cancellation);
                var ticks = new byte[sizeof(long)];
                BinaryPrimitives.WriteInt64LittleEndian(ticks, freeze.Ticks);
                StreamParts.Write(changes, part => part.Write(ticks));
            });
        }
        finally
        {
            rounds.ForEach(round => round.Dispose());
        }
    }

    private void Rehearse(IReadOnlyList<string> names, List<LastRound> rounds, TimeSpan limit, CancellationToken cancellation)
    {
        // A limit of months needs no rehearsal to be kept, and is too long for a timer.
        using var late = new CancellationTokenSource(limit < TimeSpan.FromDays(1) ? limit : Timeout.InfiniteTimeSpan, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        try
        {
            rounds.ForEach(round => round.Rehearse(either.Token));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new EngineException(
                500,
                $"reading the changed files of {string.Join(", ", names)} takes more than {limit.TotalSeconds} s, "
                    + "so its containers were not frozen. Keep the volumes on XFS, which clones large files, "
                    + "or allow more time with the label swarm.volume.freeze"
            );
        }

        rounds.FindAll(round => round.Clones).ForEach(round => round.Prepare(cancellation));
    }

    /// <summary>Returns the length of the freeze. With clones, it only fills a spool, and does not wait for the receiver.</summary>
    private TimeSpan Send(
        IReadOnlyList<string> names,
        List<LastRound> rounds,
        TimeSpan limit,
        Stream manifests,
        Stream changes,
        CancellationToken cancellation
    )
    {
        var cloning = rounds.Find(round => round.Clones);
        using var spool = cloning?.CreateSpool();
        var start = time.GetTimestamp();
        moments.Freeze(names, Purpose, limit, cloning?.Filling(spool!) ?? changes, Capture, cancellation);
        var freeze = time.GetElapsedTime(start);
        if (spool is not null)
        {
            spool.Position = 0;
            rounds.ForEach(round => Pass(spool, changes, (captured, part) => round.Complete(captured, part, cancellation)));
        }

        return freeze;

        void Capture(Stream frozen, CancellationToken stop) =>
            rounds.ForEach(round => Pass(manifests, frozen, (manifest, part) => round.Capture(manifest, part, stop)));
    }

    /// <summary>Turns the next part of the input into a part of the output.</summary>
    private static void Pass(Stream input, Stream output, Action<Stream, Stream> convert)
    {
        var source = StreamParts.Read(input);
        StreamParts.Write(output, part => convert(source, part));
        source.CopyTo(Stream.Null);
    }
}
