using Swarm.Engine.Volumes;
using Swarm.Images.Archives;

namespace Swarm.Engine.Containers;

/// <summary>What an export of volumes is asked for.</summary>
/// <param name="Names">Volumes, and paths of the machine. Several give a stream with a part for each.</param>
/// <param name="ListsChanges">Whether the block of <see cref="ChangedFiles"/> follows each archive.</param>
public sealed record ExportRequest(IReadOnlyList<string> Names, bool Pause, TimeSpan? PauseLimit, bool IsSparse, bool ListsChanges)
{
    /// <summary>Whether an export with a freeze begins with a <see cref="FreezeReport"/>.</summary>
    public bool ReportsFreeze { get; init; }

    public IReadOnlyList<string> Volumes => [.. Names.Where(name => !HostPath.IsPath(name))];
}

/// <summary>
/// Writes volumes as archives, for backups. If they must be of one moment, it reads copies, so that the freeze depends neither on the
/// receiver nor on the files that do not change. Blocking.
/// </summary>
public sealed class VolumeExporter(
    VolumeStore volumes,
    VolumeArchives archives,
    VolumeMoments moments,
    DataWriters writers,
    TimeProvider time
)
{
    /// <summary>Each write wakes threads here and in the receiver, which costs more than copying its bytes.</summary>
    public const int WriteSize = 1 << 20;

    private const string Purpose = "a backup";

    private static readonly TimeSpan DefaultPauseLimit = TimeSpan.FromHours(1);
    private static readonly TimeSpan OldCopiesInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RoomCheck = TimeSpan.FromMilliseconds(250);

    public void Export(ExportRequest request, Stream output, CancellationToken cancellation)
    {
        // An error can have a status only before the first byte.
        foreach (var name in request.Volumes)
        {
            volumes.RequireData(name);
            volumes.Get(name);
        }

        foreach (var path in request.Names.Except(request.Volumes))
        {
            writers.PathOf(path).Require();
        }

        if (request.Pause)
        {
            ExportMoment(request, output, cancellation);
        }
        else
        {
            WriteAll(request, output, copies: null);
        }
    }

    /// <summary>Deletes old copies at the daemon's start, and later too, because a volume's disk may be mounted afterwards.</summary>
    public async Task DeleteOldCopiesAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Run(volumes.DeleteOldBackupCopies, cancellation);
            await Task.Delay(OldCopiesInterval, time, cancellation);
        }
    }

    private static TimeSpan LimitOf(ExportRequest request) => request.PauseLimit ?? DefaultPauseLimit;

    private void ExportMoment(ExportRequest request, Stream output, CancellationToken cancellation)
    {
        using var copies = new TemporaryCopies(volumes);
        FreezeReport report = null!;
        volumes.Hold(request.Volumes, CopyOrSendFrozen);
        if (report.Duration is null)
        {
            return;
        }

        using var checks = new PeriodicTimer(RoomCheck, time);
        var watching = WatchRoomAsync(copies, checks);
        try
        {
            Write(new WriteOnlyStream(WriteIfWhole), copies);
        }
        finally
        {
            checks.Dispose();
            watching.GetAwaiter().GetResult();
        }

        void CopyOrSendFrozen()
        {
            report = TryCopy(request, copies, cancellation);
            if (report.Duration is null)
            {
                moments.Freeze(request.Names, Purpose, LimitOf(request), output, (frozen, _) => Write(frozen, null), cancellation);
            }
        }

        void Write(Stream stream, TemporaryCopies? from)
        {
            if (request.ReportsFreeze)
            {
                report.WriteTo(stream);
            }

            WriteAll(request, stream, from);
        }

        void WriteIfWhole(ReadOnlySpan<byte> bytes)
        {
            copies.RequireWhole();
            output.Write(bytes);
        }
    }

    /// <summary>This runs beside the export, whose thread may be waiting for a receiver that takes nothing.</summary>
    private static async Task WatchRoomAsync(TemporaryCopies copies, PeriodicTimer checks)
    {
        while (await checks.WaitForNextTickAsync())
        {
            copies.YieldRoom();
        }
    }

    private FreezeReport TryCopy(ExportRequest request, TemporaryCopies copies, CancellationToken cancellation)
    {
        var frozen = TimeSpan.Zero;
        try
        {
            foreach (var name in request.Names.Distinct())
            {
                if (HostPath.IsPath(name))
                {
                    copies.Add(name, writers.PathOf(name), request.IsSparse, () => TryAwaitWrites(name), cancellation);
                }
                else
                {
                    copies.Add(name, () => TryAwaitWrites(name), cancellation);
                }
            }

            var start = time.GetTimestamp();
            moments.Freeze(request.Names, Purpose, LimitOf(request), Stream.Null, (_, stop) => copies.Complete(stop), cancellation);
            return new FreezeReport(frozen + time.GetElapsedTime(start), "");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            copies.Dispose();
            return new FreezeReport(null, e.Message);
        }

        bool TryAwaitWrites(string name)
        {
            var start = time.GetTimestamp();
            var haveEnded = moments.TryAwaitWrites(name, LimitOf(request), cancellation);
            frozen += time.GetElapsedTime(start);
            return haveEnded;
        }
    }

    /// <param name="copies">Is <c>null</c> to read the volumes themselves.</param>
    private void WriteAll(ExportRequest request, Stream output, TemporaryCopies? copies)
    {
        if (request.Names is [var only])
        {
            Write(only, output);
            return;
        }

        foreach (var name in request.Names)
        {
            StreamParts.Write(output, part => Write(name, part));
        }

        void Write(string name, Stream stream)
        {
            var (buffered, changed) = (new BufferedStream(stream, WriteSize), copies?.Of(name).Changed ?? new ChangedFiles());
            if (copies?.Of(name).Path is not { } copy)
            {
                WriteOriginal(name, buffered, changed, request.IsSparse);
            }
            else if (File.Exists(copy))
            {
                using var archive = File.OpenRead(copy);
                archive.CopyTo(buffered);
            }
            else
            {
                archives.WriteTree(copy, buffered, changed, request.IsSparse, HostPath.IsPath(name));
            }

            if (request.ListsChanges)
            {
                changed.WriteTo(buffered);
            }

            buffered.Flush();
        }
    }

    private void WriteOriginal(string name, Stream output, ChangedFiles changed, bool isSparse)
    {
        if (HostPath.IsPath(name))
        {
            writers.PathOf(name).Write(output, changed, isSparse);
        }
        else
        {
            archives.Write(name, output, changed, isSparse);
        }
    }
}
