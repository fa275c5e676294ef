using System.Runtime.InteropServices;
using Swarm.Linux;

namespace Swarm.Lab.Processes;

/// <summary>
/// A copy of a mount and all below it, which can be attached in another mount namespace: open_tree(2), move_mount(2).
/// </summary>
internal sealed partial class MountTree(int descriptor) : IDisposable
{
    // The numbers are the same on all architectures. glibc has functions for them only since 2.36.
    private const long OpenTree = 428,
        MoveMount = 429;

    private const int WorkingDirectory = -100; // AT_FDCWD
    private const uint RecursiveClone = 0x8001; // AT_RECURSIVE | OPEN_TREE_CLONE
    private const uint FromDescriptor = 4; // MOVE_MOUNT_F_EMPTY_PATH
    private const nuint Shared = 1 << 20; // MS_SHARED

    /// <summary>Makes a mount shared and copies it. Later mounts below the one then appear below the other, too.</summary>
    public static MountTree PeerOf(string path)
    {
        if (mount(null, path, null, Shared, 0) != 0)
        {
            throw LinuxError.Last("share " + path);
        }

        var descriptor = open_tree(OpenTree, WorkingDirectory, path, RecursiveClone | FileDescriptors.CloseOnExec);
        if (descriptor < 0)
        {
            throw LinuxError.Last("open_tree " + path);
        }

        return new MountTree((int)descriptor);
    }

    public void Attach(string path)
    {
        if (move_mount(MoveMount, descriptor, "", WorkingDirectory, path, FromDescriptor) < 0)
        {
            throw LinuxError.Last("move_mount to " + path);
        }
    }

    public void Dispose() => FileDescriptors.Close(descriptor);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int mount(string? source, string target, string? type, nuint flags, nint data);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial long open_tree(long number, long directory, string path, ulong flags);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial long move_mount(long number, long from, string fromPath, long toDirectory, string toPath, ulong flags);
}
