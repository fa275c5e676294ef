using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using Swarm.Linux;

namespace Swarm.Lab.Disks;

/// <summary>
/// Attaches files as loop devices (loop(4)). LO_FLAGS_AUTOCLEAR is always set, so the kernel removes a device with its
/// last user. Neither a crash nor a lazy unmount leaves a device behind, and a device that still exists means that its
/// file system is in use.
/// </summary>
internal static partial class LoopDevice
{
    // linux/loop.h
    private const nuint GetFree = 0x4C82,
        Configure = 0x4C0A,
        GetStatus = 0x4C05;
    private const uint AutoClear = 4;

    /// <summary>
    /// Layout of struct loop_config: descriptor and block size, struct loop_info64 (232 bytes) and eight reserved
    /// words. The offsets are those of the fields that are set.
    /// </summary>
    private const int ConfigSize = 8 + 232 + 64,
        FlagsAt = 8 + 52,
        NameAt = 8 + 56,
        NameSize = 64;

    /// <summary>Size of struct loop_info64, which begins with the file's device and inode.</summary>
    private const int StatusSize = 232;

    private const int Busy = 16,
        Exists = 17;

    private const uint PrivateBlockDevice = 0x6180; // S_IFBLK | 0600

    /// <summary>Maximum number of attempts to claim a free device. Other processes may claim it first.</summary>
    private const int MaxAttempts = 64;

    private const string ControlPath = "/dev/loop-control";
    private const string BlockFolder = "/sys/block";

    /// <summary>
    /// Attaches a file to a free loop device. The device disappears when the descriptor is closed, unless it is mounted
    /// by then.
    /// </summary>
    /// <exception cref="IOException">The kernel does not support loop devices, or attaching the file fails.</exception>
    public static (string Path, int Descriptor) Attach(string file)
    {
        var control = FileDescriptors.Open(ControlPath, FileDescriptors.ReadWrite);
        var backing = -1;
        try
        {
            backing = FileDescriptors.Open(file, FileDescriptors.ReadWrite);
            for (var attempt = 0; attempt < MaxAttempts; attempt++)
            {
                var number = ioctl(control, GetFree, 0);
                if (number < 0)
                {
                    throw LinuxError.Last("find a free loop device");
                }

                var path = $"/dev/loop{number}";
                CreateIfMissing(path);
                var device = FileDescriptors.Open(path, FileDescriptors.ReadWrite);
                if (ioctl(device, Configure, ref MemoryMarshal.GetArrayDataReference(Config(backing, file))) == 0)
                {
                    return (path, device);
                }

                var error = Marshal.GetLastPInvokeError();
                FileDescriptors.Close(device);
                if (error != Busy)
                {
                    throw LinuxError.Of($"attach {file} to {path}", error);
                }
            }

            throw new IOException($"cannot attach {file} to a loop device: other processes claimed the free device {MaxAttempts} times");
        }
        finally
        {
            FileDescriptors.Close(control);
            if (backing >= 0)
            {
                FileDescriptors.Close(backing);
            }
        }
    }

    /// <summary>
    /// Returns the paths of the devices that a file is attached to. They are found by the file's inode, because the kernel no
    /// longer knows the path of a file below a detached mount.
    /// </summary>
    public static IReadOnlyList<string> Over(string file) =>
        FileIdentity.Of(file) is { } identity && Directory.Exists(BlockFolder)
            ?
            [
                .. Directory
                    .EnumerateDirectories(BlockFolder, "loop*")
                    .Where(folder => File.Exists(Path.Combine(folder, "loop", "backing_file")))
                    .Select(folder => "/dev/" + Path.GetFileName(folder))
                    .Where(device => File.Exists(device) && IsAttached(device, identity)),
            ]
            : [];

    /// <summary>The /dev of a container has only the devices that existed at its start.</summary>
    private static void CreateIfMissing(string device)
    {
        if (File.Exists(device))
        {
            return;
        }

        var text = File.ReadAllText(Path.Combine(BlockFolder, Path.GetFileName(device), "dev"));
        var numbers = Array.ConvertAll(text.Split(':'), uint.Parse);
        if (mknod(device, PrivateBlockDevice, EncodeDevice(numbers[0], numbers[1])) != 0 && Marshal.GetLastPInvokeError() != Exists)
        {
            throw LinuxError.Last("create " + device);
        }
    }

    private static bool IsAttached(string device, FileIdentity file)
    {
        var descriptor = FileDescriptors.Open(device, FileDescriptors.ReadOnly);
        try
        {
            Span<ulong> status = stackalloc ulong[StatusSize / sizeof(ulong)];
            return ioctl(descriptor, GetStatus, ref MemoryMarshal.AsBytes(status)[0]) == 0
                && status[0] == EncodeDevice(file.DeviceMajor, file.DeviceMinor)
                && status[1] == file.Inode;
        }
        finally
        {
            FileDescriptors.Close(descriptor);
        }
    }

    /// <summary>Encodes a device number as the kernel does in struct loop_info64 (linux/kdev_t.h).</summary>
    private static ulong EncodeDevice(uint major, uint minor) => (minor & 0xff) | (major << 8) | ((minor & ~0xffu) << 12);

    private static byte[] Config(int backing, string file)
    {
        var config = new byte[ConfigSize];
        BinaryPrimitives.WriteInt32LittleEndian(config, backing);
        BinaryPrimitives.WriteUInt32LittleEndian(config.AsSpan(FlagsAt), AutoClear);
        var name = Encoding.UTF8.GetBytes(file);
        name.AsSpan(0, Math.Min(name.Length, NameSize - 1)).CopyTo(config.AsSpan(NameAt));
        return config;
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int ioctl(int descriptor, nuint request, nint argument);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int ioctl(int descriptor, nuint request, ref byte argument);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int mknod(string path, uint mode, ulong device);
}
