using System.Runtime.InteropServices;

namespace Swarm.Linux;

/// <summary>
/// Creates a private null device. A process that has the machine's /dev/null open could change its owner and mode for
/// all other programs: fsopen(2), fsconfig(2), fsmount(2), mknodat(2), null(4).
/// </summary>
public static partial class NullDevice
{
    private const nint SystemCallFsopen = 430,
        SystemCallFsconfig = 431,
        SystemCallFsmount = 432;
    private const int CloseOnExec = 1,
        CreateFileSystem = 6;
    private const uint CharacterDevice = 0x2000,
        ForAll = 0b110_110_110;
    private const ulong NullDeviceNumber = (1 << 8) | 3; // major 1, minor 3

    /// <summary>
    /// Opens a null device for reading and writing. It is the only file of an unattached file system, which disappears
    /// when the descriptor is closed. Kernels before Linux 5.2 do not support this; there, the machine's own device is
    /// opened.
    /// </summary>
    /// <exception cref="IOException">The device cannot be created.</exception>
    public static int Open()
    {
        // A user namespace can neither create a device nor change the machine's.
        if (OwnUserNamespace.IsNested)
        {
            return FileDescriptors.Open("/dev/null", FileDescriptors.ReadWrite);
        }

        var context = (int)syscall(SystemCallFsopen, "tmpfs", CloseOnExec);
        if (context < 0 && Marshal.GetLastPInvokeError() == LinuxError.NotImplemented)
        {
            return FileDescriptors.Open("/dev/null", FileDescriptors.ReadWrite);
        }

        Check("fsopen", context);
        var mount = -1;
        try
        {
            Check("fsconfig", (int)syscall(SystemCallFsconfig, context, CreateFileSystem, 0, 0, 0));
            mount = Check("fsmount", (int)syscall(SystemCallFsmount, context, CloseOnExec, 0, 0, 0));
            Check("mknodat", mknodat(mount, "null", CharacterDevice | ForAll, NullDeviceNumber));
            var device = Check("openat", openat(mount, "null", FileDescriptors.ReadWrite | FileDescriptors.CloseOnExec));

            // Restore the mode bits removed by the umask.
            Check("fchmod", fchmod(device, ForAll));
            return device;
        }
        finally
        {
            FileDescriptors.Close(context);
            FileDescriptors.Close(mount);
        }
    }

    private static int Check(string call, int result) => result >= 0 ? result : throw LinuxError.Last($"{call} for a null device");

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint syscall(nint number, string name, nint flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint syscall(nint number, nint a, nint b, nint c, nint d, nint e);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int mknodat(int folder, string name, uint mode, ulong device);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int openat(int folder, string name, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fchmod(int fd, uint mode);
}
