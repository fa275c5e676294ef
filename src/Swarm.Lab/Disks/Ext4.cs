using System.Runtime.InteropServices;
using Swarm.Linux;

namespace Swarm.Lab.Disks;

/// <summary>Creates, mounts, fills and shuts down the ext4 file system of a node's disk.</summary>
internal static partial class Ext4
{
    public const int NoSpace = 28,
        InputOutput = 5;

    /// <summary>
    /// EXT4_IOC_SHUTDOWN, defined as _IOR('X', 125, __u32). Its flag EXT4_GOING_FLAGS_NOLOGFLUSH also discards journal
    /// entries that have not been written.
    /// </summary>
    private const nuint ShutdownRequest = 0x8004587d;
    private const uint NoLogFlush = 2;

    /// <summary>FITHAW of linux/fs.h.</summary>
    private const nuint ThawRequest = 0xc0045878;

    /// <summary>MS_NOATIME, so that reads cause no writes.</summary>
    private const nuint NoAccessTime = 1024;

    /// <summary>
    /// Creates a sparse file with an empty file system. Inode tables and journal are not initialized, because holes in
    /// the file read as zeros. No blocks are reserved for root, because the daemons run as root.
    /// </summary>
    /// <exception cref="LabException">mkfs.ext4 is not installed or fails.</exception>
    public static void Make(string image, long bytes)
    {
        using (var file = new FileStream(image, FileMode.Create, FileAccess.Write))
        {
            file.SetLength(bytes);
        }

        string[] arguments =
        [
            "-q",
            "-F",
            "-b",
            "4096",
            "-m",
            "0",
            "-J",
            "size=8",
            "-O",
            "^resize_inode",
            "-E",
            "lazy_itable_init=1,lazy_journal_init=1,nodiscard",
            image,
        ];
        try
        {
            if (new ProgramCall("mkfs.ext4", arguments).Run().Failure is { } error)
            {
                throw new LabException($"mkfs.ext4 failed for {image}: {error}");
            }
        }
        catch (System.ComponentModel.Win32Exception missing)
        {
            throw new LabException("mkfs.ext4 is not installed: install e2fsprogs, or create the lab without --disk", missing);
        }
    }

    /// <summary>
    /// Mounts the file system. The kernel replays the journal if the file system was not unmounted cleanly.
    /// </summary>
    /// <exception cref="IOException">The system call fails.</exception>
    public static void Mount(string device, string folder)
    {
        // noinit_itable keeps the kernel from writing the inode tables in the background.
        if (mount(device, folder, "ext4", NoAccessTime, "noinit_itable") != 0)
        {
            throw LinuxError.Last($"mount {device} at {folder}");
        }
    }

    /// <summary>
    /// Opens the root directory for <see cref="ShutDown"/>. Close it soon, because it keeps the file system busy.
    /// </summary>
    public static int OpenRoot(string folder) => FileDescriptors.Open(folder, FileDescriptors.ReadOnly | FileDescriptors.Directory);

    /// <summary>
    /// Shuts the file system down. Unwritten data is lost, and every write and sync fails with EIO until the file
    /// system is mounted again.
    /// </summary>
    /// <exception cref="IOException">The system call fails.</exception>
    public static void ShutDown(int root)
    {
        var flags = NoLogFlush;
        if (ioctl(root, ShutdownRequest, ref flags) != 0)
        {
            throw LinuxError.Last("shut down the file system");
        }
    }

    /// <summary>
    /// Syncs the root directory and the journal. Returns false if the file system was shut down or its device fails.
    /// </summary>
    public static bool Syncs(string folder)
    {
        int root;
        try
        {
            root = OpenRoot(folder);
        }
        catch (IOException e) when (e.HResult == InputOutput)
        {
            return false;
        }

        try
        {
            return FileDescriptors.Sync(root);
        }
        finally
        {
            FileDescriptors.Close(root);
        }
    }

    /// <summary>Undoes fsfreeze(8). The request fails on a file system that is not frozen, which is as good.</summary>
    public static void Thaw(int root)
    {
        var unused = 0u;
        _ = ioctl(root, ThawRequest, ref unused);
    }

    /// <summary>Writes all files to the disk: syncfs(2).</summary>
    /// <exception cref="IOException">The system call fails.</exception>
    public static void Flush(int root)
    {
        if (syncfs(root) != 0)
        {
            throw LinuxError.Last("sync the file system");
        }
    }

    /// <summary>
    /// Allocates space for a file until the kernel returns ENOSPC for a single block, then syncs the file.
    /// </summary>
    /// <exception cref="IOException">
    /// Allocating fails for a reason other than a full disk, or the sync fails.
    /// </exception>
    public static void FillWith(string path, long largest)
    {
        const int Block = 4096;
        var file = FileDescriptors.Open(path, FileDescriptors.ReadWrite | FileDescriptors.Create, 0x180); // 0600
        try
        {
            var offset = 0L;
            for (var step = Math.Max(largest / Block * Block, Block); step >= Block; )
            {
                if (fallocate(file, 0, offset, step) == 0)
                {
                    offset += step;
                    continue;
                }

                var error = Marshal.GetLastPInvokeError();
                if (error is not (NoSpace or LinuxError.Interrupted))
                {
                    throw LinuxError.Of("fill " + path, error);
                }

                step = error == NoSpace ? step / 2 / Block * Block : step;
            }

            if (!FileDescriptors.Sync(file))
            {
                throw LinuxError.Last("sync " + path);
            }
        }
        finally
        {
            FileDescriptors.Close(file);
        }
    }

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int mount(string source, string target, string type, nuint flags, string data);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int ioctl(int descriptor, nuint request, ref uint argument);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fallocate(int descriptor, int mode, long offset, long length);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int syncfs(int descriptor);
}
