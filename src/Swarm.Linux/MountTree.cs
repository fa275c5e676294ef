using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Swarm.Linux;

/// <summary>
/// A copy of a mount and all below it, which can be attached in another mount namespace: open_tree(2), move_mount(2).
/// </summary>
public sealed partial class MountTree(int descriptor) : IDisposable
{
    // The numbers are the same on all architectures. glibc has functions for them only since 2.36.
    private const long OpenTree = 428,
        MoveMount = 429;

    private const int WorkingDirectory = -100; // AT_FDCWD
    private const uint RecursiveClone = 0x8001; // AT_RECURSIVE | OPEN_TREE_CLONE
    private const uint FromDescriptor = 4; // MOVE_MOUNT_F_EMPTY_PATH
    private const nuint Shared = 1 << 20; // MS_SHARED
    private const nuint RemountReadOnly = 0x1021; // MS_BIND | MS_REMOUNT | MS_RDONLY
    private const uint FollowTarget = 0x10; // MOVE_MOUNT_T_SYMLINKS
    private const int FileSystemState = 0x200, // CLONE_FS
        MountNamespaceKind = 0x20000, // CLONE_NEWNS
        Detach = 2; // MNT_DETACH

    /// <summary>Makes a mount shared and copies it. Later mounts below the one then appear below the other, too.</summary>
    public static MountTree PeerOf(string path)
    {
        if (mount(null, path, null, Shared, 0) != 0)
        {
            throw LinuxError.Last("share " + path);
        }

        return CopyOf(path);
    }

    /// <summary>Replaces a bind mount in the mount namespace of another process.</summary>
    /// <param name="target">A mount point as the process sees it.</param>
    /// <exception cref="IOException">The process has ended, or the target is no mount point.</exception>
    public static void Replace(int pid, string source, string target, bool isReadOnly)
    {
        using var space = new SafeFileHandle(FileDescriptors.Open($"/proc/{pid}/ns/mnt", FileDescriptors.ReadOnly), ownsHandle: true);
        using var tree = CopyOf(source);
        var remount = isReadOnly ? RemountReadOnly | MountFlags.Restrictions(source) : 0;
        var error = 0;
        var thread = new Thread(() => error = tree.Swap((int)space.DangerousGetHandle(), target, remount));
        thread.Start();
        thread.Join();
        if (error != 0)
        {
            throw LinuxError.Of("mount " + target, error);
        }
    }

    private static MountTree CopyOf(string path)
    {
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

    /// <summary>Returns an errno. The thread must end afterwards.</summary>
    private int Swap(int space, string target, nuint remount)
    {
        // The first call of a function may search for libraries, which must not happen among the container's files. These calls fail.
        _ = umount2("", 0) + move_mount(MoveMount, -1, "", -1, "", 0) + mount(null, "", null, 0, 0) + Marshal.GetLastPInvokeError();

        // Nothing can be mounted on a deleted file, so the old mount goes first.
        var isDone =
            unshare(FileSystemState) == 0
            && setns(space, MountNamespaceKind) == 0
            && umount2(target, Detach) == 0
            && move_mount(MoveMount, descriptor, "", WorkingDirectory, target, FromDescriptor | FollowTarget) == 0
            && (remount == 0 || mount(null, target, null, remount, 0) == 0);
        return isDone ? 0 : Marshal.GetLastPInvokeError();
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int unshare(int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int setns(int descriptor, int kind);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int umount2(string target, int flags);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int mount(string? source, string target, string? type, nuint flags, nint data);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial long open_tree(long number, long directory, string path, ulong flags);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial long move_mount(long number, long from, string fromPath, long toDirectory, string toPath, ulong flags);
}
