using Swarm.Linux;

namespace Swarm.Engine.Layers;

/// <summary>
/// Keeps an archive from filling the disk: a few megabytes of gzip can expand a thousandfold, and the final size is
/// unknown in advance. Leaves enough free space for the daemon itself.
/// </summary>
/// <param name="measure">Returns the disk space of the file system that contains a directory.</param>
/// <param name="what">What is being written, for the error message.</param>
public sealed class DiskReserve(string folder, Func<string, DiskSpace> measure, string what)
{
    private const long MaxReserve = 256L << 20;

    /// <summary>Bytes between two measurements of the disk, which other processes write to as well.</summary>
    private const long MeasureInterval = 64L << 20;

    private long _written;
    private long _granted;

    /// <param name="bytes">Number of bytes about to be written.</param>
    /// <exception cref="IOException">The disk does not have enough free space.</exception>
    public void Take(long bytes)
    {
        _written += bytes;
        if (_written <= _granted)
        {
            return;
        }

        var disk = measure(folder);
        var reserve = Reserve(disk.Total);
        if (disk.Free - bytes < reserve)
        {
            throw new IOException(
                $"no space left on device: {what} needs {_written >> 20} MiB or more in {folder}, which has "
                    + $"{disk.Free >> 20} MiB free; {reserve >> 20} MiB are reserved",
                LinuxError.NoSpace
            );
        }

        _granted = _written + Math.Min(MeasureInterval, disk.Free - bytes - reserve);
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
