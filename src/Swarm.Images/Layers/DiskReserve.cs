using Swarm.Linux;

namespace Swarm.Images.Layers;

/// <summary>
/// Keeps an archive from filling the disk: a few megabytes of gzip can expand a thousandfold, and the final size is
/// unknown in advance. Leaves enough free space for the daemon itself.
/// </summary>
/// <param name="measure">Returns the disk space of the file system that contains a directory.</param>
/// <param name="what">What is being written, for the error message.</param>
public sealed class DiskReserve(string folder, Func<string, DiskSpace> measure, string what)
{
    private const long MaxReserve = 256L << 20;

    /// <summary>The disk is measured again after this fraction of the reserve, because a mirror has 32 writers at once.</summary>
    private const int MeasuresPerReserve = 64;

    private long _written;
    private long _granted;

    /// <summary>Tries to free as many bytes beside the reserve, by deleting what the node can do without.</summary>
    public Func<long, Task>? MakeRoomAsync { get; init; }

    /// <param name="bytes">Number of bytes about to be written.</param>
    /// <exception cref="IOException">The disk does not have enough free space.</exception>
    public void Take(long bytes)
    {
        if (_written + bytes > _granted)
        {
            var disk = Require(bytes);
            var reserve = Reserve(disk.Total);
            _granted = _written + bytes + Math.Min(reserve / MeasuresPerReserve, disk.Free - bytes - reserve);
        }

        _written += bytes;
    }

    public bool HasRoomFor(long bytes) => measure(folder) is var disk && disk.Free - bytes >= Reserve(disk.Total);

    /// <summary>Refuses early what cannot fit. The bytes must still be taken as they are written.</summary>
    /// <inheritdoc cref="Take"/>
    public DiskSpace Require(long bytes)
    {
        var disk = measure(folder);
        var reserve = Reserve(disk.Total);
        if (disk.Free - bytes < reserve && MakeRoomAsync is not null)
        {
            MakeRoomAsync(bytes).GetAwaiter().GetResult();
            disk = measure(folder);
        }

        if (disk.Free - bytes < reserve)
        {
            throw new IOException(
                $"no space left on device: {what} needs {(_written + bytes) >> 20} MiB or more in {folder}, which has "
                    + $"{disk.Free >> 20} MiB free; {reserve >> 20} MiB are reserved",
                LinuxError.NoSpace
            );
        }

        return disk;
    }

    /// <summary>Requires the size of a download, and returns a receiver of its progress that takes the bytes as they arrive.</summary>
    /// <param name="progress">Receives the number of bytes so far.</param>
    /// <exception cref="IOException">The disk does not have enough free space.</exception>
    public Action<long> ForDownload(long size, Action<long>? progress)
    {
        Require(size);
        long? last = null;
        return position =>
        {
            // The first position of a resumed download includes bytes that were on the disk before.
            Take(position - (last ?? position));
            last = position;
            progress?.Invoke(position);
        };
    }

    /// <summary>Returns the bytes that must stay free on a disk of the given size.</summary>
    public static long Reserve(long total) => Math.Min(MaxReserve, total / 16);
}

/// <summary>Disk space in bytes: available to this process, and in total.</summary>
public readonly record struct DiskSpace(long Free, long Total)
{
    public static DiskSpace Of(string folder)
    {
        var drive = new DriveInfo(folder);
        return new DiskSpace(drive.AvailableFreeSpace, drive.TotalSize);
    }
}
