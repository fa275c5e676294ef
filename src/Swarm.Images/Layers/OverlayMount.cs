using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Images.Archives;
using Swarm.Linux;

namespace Swarm.Images.Layers;

/// <summary>
/// Mounts overlayfs through the mount API and the "lowerdir+" option of Linux 6.8, which are not limited to one page of
/// options. Older kernels get the same options through mount(2). Constants: fsopen(2), fsconfig(2), fsmount(2),
/// move_mount(2), mount(2), umount2(2), linux/mount.h.
/// </summary>
public static unsafe partial class OverlayMount
{
    private const long SYS_move_mount = 429;
    private const long SYS_fsopen = 430;
    private const long SYS_fsconfig = 431;
    private const long SYS_fsmount = 432;
    private const uint FSOPEN_CLOEXEC = 1;
    private const uint FSMOUNT_CLOEXEC = 1;
    private const uint FSCONFIG_SET_FLAG = 0;
    private const uint FSCONFIG_SET_STRING = 1;
    private const uint FSCONFIG_CMD_CREATE = 6;
    private const uint MOVE_MOUNT_F_EMPTY_PATH = 4;
    private const long AT_FDCWD = -100;
    private const int MNT_DETACH = 2;
    private const int UMOUNT_NOFOLLOW = 8;
    private const int ENOENT = 2;
    private const int EINVAL = 22;
    private const ulong STATX_ATTR_MOUNT_ROOT = 0x2000;
    private const int MaxLogLines = 8;

    /// <summary>Size limit of the options of mount(2): one page.</summary>
    private const int MaxMountOptions = 4096;

    private static readonly bool AppendsLayers = KnowsAppendedLayers();

    /// <param name="lowers">Topmost first, at least one.</param>
    /// <param name="isVolatile">
    /// Omits the sync of the whole underlying file system at the unmount. The directories cannot be mounted again.
    /// </param>
    public static void Mount(IReadOnlyList<string> lowers, string upper, string work, string target, bool isVolatile = false)
    {
        if (FuseMarks.AreUnavoidable || FuseMarks.AreIn(upper))
        {
            FuseOverlay.Mount(lowers, upper, work, target);
        }
        else if (AppendsLayers)
        {
            MountByDescriptor(lowers, upper, work, target, isVolatile);
        }
        else
        {
            MountByOptions(lowers, upper, work, target, isVolatile);
        }
    }

    /// <summary>Returns whether the path itself is a mount point.</summary>
    public static bool IsMountPoint(string path)
    {
        using var folder = DirectoryCalls.OpenRoot(path);
        return (DirectoryCalls.StatOf(folder).Attributes & STATX_ATTR_MOUNT_ROOT) != 0;
    }

    /// <summary>Does nothing if the path is not a mount point.</summary>
    public static void Unmount(string path)
    {
        if (umount2(path, MNT_DETACH | UMOUNT_NOFOLLOW) != 0 && Marshal.GetLastPInvokeError() is not (EINVAL or ENOENT))
        {
            throw Failure($"umount {path}");
        }
    }

    /// <summary>
    /// Before Linux 6.5, overlayfs accepts every option and refuses only the mount. So a kernel knows "lowerdir+" if it accepts
    /// this option and refuses an invented one. Any other answer leads to mount(2), which works everywhere.
    /// </summary>
    private static bool KnowsAppendedLayers()
    {
        var descriptor = fsopen(SYS_fsopen, "overlay", FSOPEN_CLOEXEC);
        if (descriptor < 0)
        {
            return false;
        }

        using var context = new SafeFileHandle((nint)descriptor, ownsHandle: true);
        return !TrySet(context, "invented", null) && TrySet(context, "lowerdir+", "/");
    }

    /// <summary>Returns the options besides the directories. The upper one must be self-contained for commit and diff.</summary>
    private static IEnumerable<string> Options(bool isVolatile)
    {
        yield return OwnUserNamespace.IsNested ? "redirect_dir=nofollow" : "redirect_dir=off";
        yield return "metacopy=off";
        yield return "index=off";
        if (OwnUserNamespace.IsNested)
        {
            yield return "userxattr";
        }

        if (isVolatile)
        {
            yield return "volatile";
        }
    }

    private static void MountByDescriptor(IReadOnlyList<string> lowers, string upper, string work, string target, bool isVolatile)
    {
        var descriptor = fsopen(SYS_fsopen, "overlay", FSOPEN_CLOEXEC);
        if (descriptor < 0)
        {
            throw Failure("fsopen overlay");
        }

        using var context = new SafeFileHandle((nint)descriptor, ownsHandle: true);
        string[] options =
        [
            .. lowers.Select(lower => "lowerdir+=" + lower),
            "upperdir=" + upper,
            "workdir=" + work,
            .. Options(isVolatile),
        ];
        foreach (var option in options)
        {
            var parts = option.Split('=', 2);
            if (!TrySet(context, parts[0], parts.ElementAtOrDefault(1)))
            {
                throw Explain(context, $"overlay option {option}");
            }
        }

        if (fsconfig(SYS_fsconfig, context, FSCONFIG_CMD_CREATE, null, null, 0) < 0)
        {
            throw Explain(context, $"overlay for {target}");
        }

        var mounted = fsmount(SYS_fsmount, context, FSMOUNT_CLOEXEC, 0);
        if (mounted < 0)
        {
            throw Explain(context, $"fsmount for {target}");
        }

        using var mount = new SafeFileHandle((nint)mounted, ownsHandle: true);
        if (move_mount(SYS_move_mount, mount, "", AT_FDCWD, target, MOVE_MOUNT_F_EMPTY_PATH) < 0)
        {
            throw Failure($"move_mount to {target}");
        }
    }

    /// <summary>Passes the paths as descriptors, so that about two hundred layers fit into one page.</summary>
    internal static void MountByOptions(IReadOnlyList<string> lowers, string upper, string work, string target, bool isVolatile)
    {
        var handles = new List<SafeFileHandle>();
        try
        {
            foreach (var path in (IEnumerable<string>)[upper, work, .. lowers])
            {
                handles.Add(DirectoryCalls.OpenRoot(path));
            }

            var paths = handles.ConvertAll(DirectoryCalls.DescriptorPath);
            var flags = string.Join(',', Options(isVolatile));
            var options = $"{flags},upperdir={paths[0]},workdir={paths[1]},lowerdir={string.Join(':', paths.Skip(2))}";
            if (options.Length >= MaxMountOptions)
            {
                throw new IOException($"{lowers.Count} layers are too many for mount(2) on this kernel: use Linux 6.8 or later");
            }

            if (mount("overlay", target, "overlay", 0, options) != 0)
            {
                throw Failure($"mount overlay on {target}");
            }
        }
        finally
        {
            handles.ForEach(handle => handle.Dispose());
        }
    }

    /// <param name="value">`null` for a flag.</param>
    private static bool TrySet(SafeFileHandle context, string key, string? value) =>
        fsconfig(SYS_fsconfig, context, value is null ? FSCONFIG_SET_FLAG : FSCONFIG_SET_STRING, key, value, 0) >= 0;

    /// <summary>Adds the kernel's messages about the mount context, one per read.</summary>
    private static IOException Explain(SafeFileHandle context, string what)
    {
        var error = Marshal.GetLastPInvokeError();
        var text = new StringBuilder();
        Span<byte> line = stackalloc byte[1024];
        fixed (byte* bytes = line)
        {
            for (var i = 0; i < MaxLogLines && read(context, bytes, line.Length) is > 0 and var length; i++)
            {
                text.Append("; ").Append(Encoding.UTF8.GetString(line[..(int)length]).Trim());
            }
        }

        return new IOException($"{what}: {Marshal.GetPInvokeErrorMessage(error)}{text}", error);
    }

    private static IOException Failure(string what) =>
        new($"{what}: {Marshal.GetLastPInvokeErrorMessage()}", Marshal.GetLastPInvokeError());

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial long fsopen(long number, string type, uint flags);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial long fsconfig(long number, SafeFileHandle context, uint command, string? key, string? value, long auxiliary);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial long fsmount(long number, SafeFileHandle context, uint flags, uint attributes);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial long move_mount(long number, SafeFileHandle from, string fromPath, long toFolder, string toPath, uint flags);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int mount(string source, string target, string type, ulong flags, string options);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int umount2(string target, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint read(SafeFileHandle file, byte* bytes, nint count);
}
