using Swarm.Engine.Archives;
using Swarm.Engine.Volumes;

namespace Swarm.Engine.Containers;

/// <summary>What an export of volumes is asked for.</summary>
/// <param name="Names">Several give a stream with a part for each.</param>
/// <param name="ListsChanges">Whether the block of <see cref="ChangedFiles"/> follows each archive.</param>
internal sealed record ExportRequest(IReadOnlyList<string> Names, bool Pause, TimeSpan? PauseLimit, bool IsSparse, bool ListsChanges);

/// <summary>Reads several volumes as they are at one moment, for backups and standby copies. Blocking.</summary>
internal sealed class VolumeMoments(VolumeStore volumes, VolumeArchives archives, ContainerFreezer freezer, TimeProvider time)
{
    /// <summary>Each write wakes threads here and in the receiver, which costs more than copying its bytes.</summary>
    internal const int WriteSize = 1 << 20;

    private static readonly TimeSpan DefaultPauseLimit = TimeSpan.FromHours(1);

    /// <inheritdoc cref="VolumeFreeze.Began"/>
    internal event Action<VolumeFreeze>? Began;

    /// <inheritdoc cref="VolumeFreeze.Ended"/>
    internal event Action<VolumeFreeze, string?>? Ended;

    internal void Export(ExportRequest request, Stream output, CancellationToken cancellation)
    {
        // An error can have a status only before the first byte.
        foreach (var name in request.Names)
        {
            volumes.RequireData(name);
            volumes.Get(name);
        }

        if (request.Pause)
        {
            Freeze(
                request.Names,
                "a backup",
                request.PauseLimit ?? DefaultPauseLimit,
                output,
                (frozen, _) => WriteAll(request, frozen),
                cancellation
            );
        }
        else
        {
            WriteAll(request, output);
        }
    }

    /// <summary>Reads a manifest for each volume, and writes what it lacks. An empty part at the end confirms the freeze.</summary>
    internal void Send(IReadOnlyList<string> names, TimeSpan limit, Stream manifests, Stream changes, CancellationToken cancellation)
    {
        Freeze(names, "the standby copy", limit, changes, SendAll, cancellation);
        StreamParts.Write(changes, static _ => { });

        void SendAll(Stream frozen, CancellationToken stop)
        {
            foreach (var name in names)
            {
                var manifest = StreamParts.Read(manifests);
                StreamParts.Write(frozen, part => volumes.Send(name, manifest, part, isFinal: true, stop));
                manifest.CopyTo(Stream.Null);
            }
        }
    }

    /// <summary>Reads a manifest, and writes what it lacks of a volume whose containers keep running.</summary>
    /// <param name="limit">The time for which they may be frozen, so that their writes in progress can end.</param>
    internal void SendLive(string name, TimeSpan limit, Stream manifest, Stream changes, CancellationToken cancellation) =>
        volumes.Send(name, manifest, changes, () => TryAwaitWrites(name, limit, cancellation), cancellation);

    private bool TryAwaitWrites(string name, TimeSpan limit, CancellationToken cancellation)
    {
        var freeze = new VolumeFreeze(freezer, [name], "a copy", limit, time) { Began = _ => { }, Ended = (_, _) => { } };
        try
        {
            freeze.RunAsync(Stream.Null, static (_, _) => { }, cancellation).GetAwaiter().GetResult();
            return true;
        }
        catch (EngineException)
        {
            // The copy is still right, because the next pass reads these files again. A move must also work without a freezer.
            return false;
        }
    }

    private void WriteAll(ExportRequest request, Stream output)
    {
        if (request.Names is [var only])
        {
            Write(only, request, output);
            return;
        }

        foreach (var name in request.Names)
        {
            StreamParts.Write(output, part => Write(name, request, part));
        }
    }

    private void Write(string name, ExportRequest request, Stream stream)
    {
        var (output, changed) = (new BufferedStream(stream, WriteSize), new ChangedFiles());
        archives.Write(name, output, changed, request.IsSparse);
        if (request.ListsChanges)
        {
            changed.WriteTo(output);
        }

        output.Flush();
    }

    private void Freeze(
        IReadOnlyList<string> names,
        string purpose,
        TimeSpan limit,
        Stream output,
        Action<Stream, CancellationToken> write,
        CancellationToken cancellation
    )
    {
        var freeze = new VolumeFreeze(freezer, names, purpose, limit, time)
        {
            Began = one => Began?.Invoke(one),
            Ended = (one, failure) => Ended?.Invoke(one, failure),
        };
        freeze.RunAsync(output, write, cancellation).GetAwaiter().GetResult();
    }
}
