using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Swarm.Linux;

/// <summary>Mounts file systems in a private mount namespace: mount(2), umount2(2), unshare(2).</summary>
public static partial class MountNamespace
{
    private const int NewMountNamespace = 0x20000,
        ShareNoFileSystem = 0x200,
        DetachLazily = 2;
    private const nuint ReadOnly = 1,
        Remount = 32,
        Bind = 4096,
        Recursive = 16384,
        NoSuid = 2,
        NoDevices = 4,
        NoExec = 8,
        Private = 1 << 18,
        Slave = 1 << 19,
        Shared = 1 << 20;

    /// <summary>
    /// Moves the calling thread to a copy of the mount namespace. It receives later mounts of the host where
    /// propagation is shared, but does not propagate its own. This cannot be undone, so the thread must not be used for
    /// anything else.
    /// </summary>
    public static void Enter()
    {
        if (unshare(ShareNoFileSystem) != 0 || unshare(NewMountNamespace) != 0)
        {
            throw LinuxError.Last("unshare(CLONE_NEWNS)");
        }

        Mount(null, "/", Recursive | Slave);
    }

    /// <summary>Like <see cref="Enter"/>, but without receiving later mounts and unmounts of the host.</summary>
    public static void EnterIsolated()
    {
        Enter();
        Mount(null, "/", Recursive | Private);
    }

    /// <summary>Recursively bind-mounts <paramref name="source"/> over an open file or directory.</summary>
    public static void BindOver(string source, SafeFileHandle target) => Mount(source, PathOf(target), Bind | Recursive);

    /// <summary>Recursively bind-mounts an open directory on an existing one.</summary>
    public static void BindDirectory(SafeFileHandle source, string target) => Mount(PathOf(source), target, Bind | Recursive);

    /// <summary>Bind-mounts a file on an existing one.</summary>
    public static void BindFile(string source, string target) => Mount(source, target, Bind);

    /// <summary>Mounts a virtual file system such as tmpfs, with options in the format of mount(8).</summary>
    public static void MountNew(string type, string source, string target, string options) =>
        MountNew(type, source, target, options, runsPrograms: false);

    public static void MountNew(string type, string source, string target, string options, bool runsPrograms)
    {
        var data = Marshal.StringToCoTaskMemUTF8(options);
        try
        {
            if (mount(source, target, type, NoSuid | NoDevices | (runsPrograms ? 0 : NoExec), data) != 0)
            {
                throw LinuxError.Last("mount " + target);
            }
        }
        finally
        {
            Marshal.FreeCoTaskMem(data);
        }
    }

    /// <summary>
    /// Mounts a file system with options of mount(8). Options that correspond to flags of mount(2) are converted; the
    /// others are passed to the file system.
    /// </summary>
    public static void MountWith(string type, string source, string target, IReadOnlyList<string> options)
    {
        nuint flags = 0;
        List<string> fileSystemOptions = [];
        foreach (var option in options)
        {
            switch (option)
            {
                case "defaults" or "rw" or "suid" or "dev" or "exec" or "async":
                    break;
                case "ro":
                    flags |= ReadOnly;
                    break;
                case "nosuid":
                    flags |= NoSuid;
                    break;
                case "nodev":
                    flags |= NoDevices;
                    break;
                case "noexec":
                    flags |= NoExec;
                    break;
                case "sync":
                    flags |= 16;
                    break;
                case "noatime":
                    flags |= 1024;
                    break;
                case "nodiratime":
                    flags |= 2048;
                    break;
                case "bind":
                    flags |= Bind;
                    break;
                case "rbind":
                    flags |= Bind | Recursive;
                    break;
                case "relatime":
                    flags |= 1 << 21;
                    break;
                default:
                    fileSystemOptions.Add(option);
                    break;
            }
        }

        var data = Marshal.StringToCoTaskMemUTF8(string.Join(',', fileSystemOptions));
        try
        {
            if (mount(source, target, type, flags, data) != 0)
            {
                throw LinuxError.Last("mount " + target);
            }

            // The kernel ignores these flags when it creates a bind mount; they take effect with a remount.
            const nuint remountable = ReadOnly | NoSuid | NoDevices | NoExec;
            if (
                (flags & Bind) != 0
                && (flags & remountable) != 0
                && mount(null, target, null, Bind | Remount | (flags & remountable) | MountFlags.Restrictions(target), 0) != 0
            )
            {
                throw LinuxError.Last("mount " + target);
            }
        }
        finally
        {
            Marshal.FreeCoTaskMem(data);
        }
    }

    /// <summary>Makes a mount read-only.</summary>
    /// <param name="top">The root of the mount, either a directory or a file.</param>
    public static void MakeReadOnly(SafeFileHandle top) =>
        Mount(null, PathOf(top), Bind | Remount | ReadOnly | MountFlags.Restrictions(PathOf(top)));

    /// <summary>
    /// Bind-mounts <paramref name="path"/> on itself with shared propagation, so that mounts below it appear in other
    /// namespaces.
    /// </summary>
    public static void MakeShared(string path)
    {
        Mount(path, path, Bind);
        Mount(null, path, Private);
        Mount(null, path, Shared);
    }

    /// <summary>
    /// Detaches a mount. It is no error if it does not exist: removing a directory also removes its mounts, in every
    /// namespace.
    /// </summary>
    public static void DetachLazy(string path)
    {
        if (umount2(path, DetachLazily) != 0 && Marshal.GetLastPInvokeError() is not (LinuxError.NoEntry or LinuxError.Invalid))
        {
            throw LinuxError.Last("umount " + path);
        }
    }

    private static string PathOf(SafeFileHandle handle) => $"/proc/self/fd/{handle.DangerousGetHandle()}";

    private static void Mount(string? source, string target, nuint flags)
    {
        if (mount(source, target, null, flags, 0) != 0)
        {
            throw LinuxError.Last(source is null ? $"mount {target} with flags {flags:x}" : $"mount {source} at {target}");
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int unshare(int flags);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int mount(string? source, string target, string? type, nuint flags, nint data);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int umount2(string target, int flags);
}
