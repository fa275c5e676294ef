using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Linux;

namespace Swarm.Images.Archives;

/// <summary>xattr(7), setxattr(2), getxattr(2), listxattr(2). Never follows a symbolic link.</summary>
public static unsafe partial class ExtendedAttributeCalls
{
    /// <summary>Prefix of overlayfs's own attributes. In a user namespace, it is mounted with the option userxattr.</summary>
    public static readonly string OverlayPrefix = OwnUserNamespace.IsNested ? "user.overlay." : "trusted.overlay.";
    public static readonly string OverlayOpaque = OverlayPrefix + "opaque";

    /// <summary>Kernel limit for a value and for a list of names.</summary>
    private const int MaxSize = 64 * 1024;

    /// <summary>Layers must not control an overlay (redirects, hidden directories), and a user namespace cannot set trusted.*.</summary>
    public static bool IsReserved(string name) =>
        name.StartsWith(OverlayPrefix, StringComparison.Ordinal)
        || (FuseMarks.AreUnavoidable && FuseMarks.IsAttribute(name))
        || (OwnUserNamespace.IsNested && name.StartsWith("trusted.", StringComparison.Ordinal));

    /// <summary>Returns 0, or EOPNOTSUPP if the file system does not support the attribute.</summary>
    public static int Set(SafeFileHandle file, string name, ReadOnlySpan<byte> value, ReadOnlySpan<byte> fileName)
    {
        fixed (byte* bytes = value)
        {
            return Expect(fsetxattr(file, name, bytes, value.Length, 0), name, fileName);
        }
    }

    /// <inheritdoc cref="Set"/>
    public static int SetAt(SafeFileHandle folder, ReadOnlySpan<byte> fileName, string name, ReadOnlySpan<byte> value)
    {
        var path = Path(folder, fileName);
        fixed (
            byte* bytes = value,
                pathBytes = path
        )
        {
            return Expect(lsetxattr(pathBytes, name, bytes, value.Length, 0), name, fileName);
        }
    }

    public static void RemoveAt(SafeFileHandle folder, ReadOnlySpan<byte> fileName, string name) =>
        DirectoryCalls.Check(lremovexattr(Path(folder, fileName), name), $"removexattr {name}", fileName);

    public static List<string> NamesAt(SafeFileHandle folder, ReadOnlySpan<byte> fileName)
    {
        var path = Path(folder, fileName);
        return Split(Read((bytes, size) => llistxattr(path, bytes, size), "listxattr", fileName));
    }

    /// <summary>Returns the names of the attributes of an open file.</summary>
    public static List<string> NamesOf(SafeFileHandle file, ReadOnlySpan<byte> fileName) =>
        Split(Read((bytes, size) => flistxattr(file, bytes, size), "listxattr", fileName));

    /// <summary>Returns an attribute of an open file; <c>null</c> if it is not set.</summary>
    public static byte[]? GetOf(SafeFileHandle file, string name) =>
        Read((bytes, size) => fgetxattr(file, name, bytes, size), $"getxattr {name} of", default);

    /// <summary>Returns <c>null</c> if the attribute is not set.</summary>
    public static byte[]? GetAt(SafeFileHandle folder, ReadOnlySpan<byte> fileName, string name)
    {
        var path = Path(folder, fileName);
        return Read((bytes, size) => lgetxattr(path, name, bytes, size), $"getxattr {name}", fileName);
    }

    /// <summary>
    /// Returns a value or a list of names; <c>null</c> if there is none. It asks for the size first, because most files have
    /// no attributes, and the kernel allocates as much as the caller offers.
    /// </summary>
    private static byte[]? Read(Func<byte[]?, nint, nint> call, string what, ReadOnlySpan<byte> fileName)
    {
        var length = call(null, 0);
        if (length == 0)
        {
            return [];
        }

        if (length > 0)
        {
            // The attribute may have grown since.
            var buffer = GC.AllocateUninitializedArray<byte>(MaxSize);
            if ((length = call(buffer, MaxSize)) >= 0)
            {
                return buffer[..(int)length];
            }
        }

        return Marshal.GetLastPInvokeError() is DirectoryCalls.ENODATA or DirectoryCalls.EOPNOTSUPP
            ? null
            : throw DirectoryCalls.Failure(what, fileName);
    }

    private static List<string> Split(byte[]? names) =>
        names is null or [] ? [] : [.. Encoding.UTF8.GetString(names).Split('\0', StringSplitOptions.RemoveEmptyEntries)];

    private static byte[] Path(SafeFileHandle folder, ReadOnlySpan<byte> fileName) =>
        [.. Encoding.ASCII.GetBytes(DirectoryCalls.DescriptorPath(folder)), (byte)'/', .. fileName, 0];

    private static int Expect(int result, string name, ReadOnlySpan<byte> fileName)
    {
        if (result == 0)
        {
            return 0;
        }

        return Marshal.GetLastPInvokeError() == DirectoryCalls.EOPNOTSUPP
            ? DirectoryCalls.EOPNOTSUPP
            : throw DirectoryCalls.Failure($"setxattr {name}", fileName);
    }

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int fsetxattr(SafeFileHandle file, string name, byte* value, nint size, int flags);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int lsetxattr(byte* path, string name, byte* value, nint size, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint llistxattr(byte[] path, [Out] byte[]? list, nint size);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint flistxattr(SafeFileHandle file, [Out] byte[]? list, nint size);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint lgetxattr(byte[] path, string name, [Out] byte[]? value, nint size);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint fgetxattr(SafeFileHandle file, string name, [Out] byte[]? value, nint size);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int lremovexattr(byte[] path, string name);
}
